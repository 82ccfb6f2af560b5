// SPDX-License-Identifier: BSL-1.0
#include "apps/demo/sharded/report.hpp"

#include "apps/demo/page.hpp"
#include "apps/demo/screen.hpp"
#include "apps/plot/plot.hpp"

namespace demo::sharded {
namespace {

constexpr double page_width = 860;

/// As an image, so that the style sheets of chart and page do not affect each other.
std::string chart(history const& seen, std::string const& title, std::string const& unit,
                  std::vector<plot::series> const& curves) {
  plot::frame const frame{.title = {},
                          .x = {.label = "seconds", .from = 0, .to = seen.samples.back().at},
                          .y = {.label = unit, .from = 0},
                          .width = page_width,
                          .height = 280};
  std::string uri = "data:image/svg+xml,";
  for (char const c : plot::line_chart(frame, curves)) {
    uri += c == '#' ? "%23" : c == '%' ? "%25" : c == '\n' ? "%0A" : std::string{c};
  }
  return card(title, "<img alt=\"" + escaped(title) + "\" src=\"" + escaped(uri) + "\">\n");
}

std::string replica_chart(history const& seen) {
  std::vector<plot::series> curves(node_count);
  for (std::size_t i = 0; i < node_count; ++i) {
    curves[i].name = "node " + grouped(i + 1);
    for (sample const& each : seen.samples)
      curves[i].points.push_back({each.at, static_cast<double>(each.map.replicas_on(i + 1))});
  }
  return chart(seen, "Replicas on each node", "replicas", curves);
}

std::string transfer_chart(history const& seen) {
  constexpr double window_seconds = 0.5;
  plot::series rate{"transfers", {}};
  sample const* from = &seen.samples.front();
  for (sample const& to : seen.samples) {
    if (to.at - from->at < window_seconds) continue;
    auto const transfers = static_cast<double>(to.calls.transfers - from->calls.transfers);
    rate.points.push_back({to.at, transfers / (to.at - from->at)});
    from = &to;
  }
  return chart(seen, "Committed transfers, which wait during each audit", "per second", {rate});
}

char const* cell_look(phase const& shown, std::uint64_t node, std::size_t shard) {
  bool const held = shown.first.map.holds(node, shard);
  if (!shown.last.map.holds(node, shard)) return held ? "departed" : "empty";
  if (node == shown.dead_node) return "dead";
  return held ? "light" : "arrived";
}

/// A row per node and a column per shard.
std::string shard_grid(phase const& shown) {
  constexpr double left = 58, column = 12, line = 17;
  std::string const title = fixed(shown.first.at, 1) + " s: " + shown.name;
  drawing grid(page_width, line * node_count, title);
  for (std::uint64_t node = 1; node <= node_count; ++node) {
    double const y = line * static_cast<double>(node - 1) + 1;
    grid.text(0, y + 12, "node " + grouped(node), node == shown.dead_node ? "kill" : "soft");
    for (std::size_t shard = 0; shard < shown.last.map.shards.size(); ++shard) {
      grid.rect(left + column * static_cast<double>(shard), y, column - 2, line - 3,
                cell_look(shown, node, shard), "shard " + grouped(shard));
    }
    grid.text(page_width, y + 12, grouped(shown.last.map.replicas_on(node)), "soft end");
  }
  return element("h3", title) + grid.svg();
}

std::string shard_grids(history const& seen) {
  std::string out =
      R"(<p class="key"><i class="swatch-light"></i>stayed<i class="swatch-arrived"></i>moved here)"
      R"(<i class="swatch-departed"></i>moved away<i class="swatch-dead"></i>unreachable</p>)";
  for (phase const& each : seen.phases) out += shard_grid(each);
  return card("The replicas after each phase, one column per shard", out);
}

std::string phase_table(history const& seen) {
  std::string rows = row({"phase", "from", "transfers", "audits", "replicas moved"}, "th");
  for (phase const& each : seen.phases) {
    rows += row({each.name, fixed(each.first.at, 1) + " s", grouped(each.transfers()),
                 grouped(each.audits()), grouped(each.moved())});
  }
  return card("Phases", "<div class=\"scroll\"><table>\n" + rows + "</table></div>\n");
}

std::string summary(history const& seen) {
  std::string out = element(
      "p", grouped(account_count) + " accounts on " + grouped(shard_count) + " shards hold " +
               grouped(expected_total) + " in total. " + grouped(teller_count) +
               " tellers transfer money while an auditor sums all shards. Each node is a process "
               "that syncs its log to disk. Two nodes join; then one gets SIGKILL, and draining "
               "it rebuilds its replicas on the others.");
  if (!seen.failure.empty())
    out += "<h2 class=\"bad\">Failed: " + escaped(seen.failure) + "</h2>\n";
  out += "<div class=\"figures\">\n" + figure(grouped(seen.calls.transfers), "transfers committed");
  out += figure(grouped(seen.calls.audits), "totals audited");
  out += figure(grouped(seen.calls.wrong_audits), "totals wrong",
                seen.calls.wrong_audits == 0 ? "good" : "bad");
  out += figure(grouped(seen.moved()), "replicas moved");
  return out + figure(grouped(seen.balances_verified), "balances verified") + "</div>\n";
}

}  // namespace

std::string report_of(history const& seen) {
  std::string out = summary(seen);
  if (!seen.phases.empty()) {
    out += shard_grids(seen) + replica_chart(seen) + transfer_chart(seen) + phase_table(seen);
  }
  return page("synod: a sharded bank", out);
}

}  // namespace demo::sharded
