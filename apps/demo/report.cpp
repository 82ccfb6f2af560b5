// SPDX-License-Identifier: BSL-1.0
#include "apps/demo/report.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdio>

#include "apps/demo/page.hpp"
#include "apps/demo/screen.hpp"

namespace demo {
namespace {

constexpr double width = 860;

std::string percent(double share, int decimals = 2) {
  return fixed(100 * share, decimals) + "\u00a0%";
}
double in_seconds(synod::instant at) { return static_cast<double>(at.ns) / 1e9; }
std::string in_milliseconds(synod::duration span) {
  return fixed(static_cast<double>(span.ns) / 1e6, 0) + " ms";
}

/// The least of 1, 2, 5, 10, 20 ... that divides `span` into at most `parts`.
double step_of(double span, int parts) {
  for (double step = 1;; step *= 10) {
    for (double const factor : {1.0, 2.0, 5.0}) {
      if (span <= step * factor * parts) return step * factor;
    }
  }
}

// --- place ---

struct share_row {
  placed_node const* node;
  double target;
  double exact;
  double observed;
};

std::vector<share_row> rows_of(place_result const& placed, bool after) {
  std::vector<share_row> rows;
  double weights = 0;
  for (placed_node const& n : placed.nodes) {
    if (!after && &n == &placed.nodes.back()) continue;
    weights += n.weight;
    auto const keys = static_cast<double>(after ? n.keys_after : n.keys_before);
    rows.push_back({&n, n.weight, after ? n.share_after : n.share_before,
                    keys / static_cast<double>(placed.keys)});
  }
  for (share_row& row : rows) row.target /= weights;
  return rows;
}

/// Two bars a node, exact share and keys, and a mark where its weight puts it.
std::string shares(std::vector<share_row> const& rows, std::string_view title) {
  constexpr double left = 150, right = 150, top = 26, pitch = 40, bar = 12;
  double most = 0;
  for (share_row const& r : rows) most = std::max({most, r.target, r.exact, r.observed});
  double const step = step_of(100 * most, 6);
  double const end = 100 * most + step / 2;
  double const scale = (width - left - right) / end;
  double const bottom = top + pitch * static_cast<double>(rows.size());
  drawing d(width, bottom + 4, title);
  for (double at = 0; at <= end; at += step) {
    d.line(left + at * scale, top - 6, left + at * scale, bottom, "rule");
    d.text(left + at * scale, top - 11, fixed(at, 0) + " %", "soft middle");
  }
  double y = top + 4;
  for (share_row const& r : rows) {
    d.text(left - 14, y + 12, r.node->name, "end");
    d.text(left - 14, y + 27, "weight " + fixed(r.node->weight, 2), "soft end");
    d.rect(left, y, 100 * r.exact * scale, bar, "main", "exact share " + percent(r.exact));
    d.rect(left, y + bar + 2, 100 * r.observed * scale, bar, "light",
           "share of the keys " + percent(r.observed));
    double const target = left + 100 * r.target * scale;
    d.line(target, y - 4, target, y + 2 * bar + 6, "target");
    d.text(width - right + 10, y + 11, percent(r.exact) + " exact", "soft");
    d.text(width - right + 10, y + 26, percent(r.observed) + " of the keys", "soft");
    y += pitch;
  }
  return d.svg();
}

/// Where the keys of the new node come from.
std::string sources(place_result const& placed) {
  constexpr double left = 150, right = 260, pitch = 30, bar = 18;
  std::size_t const old_nodes = placed.nodes.size() - 1;
  std::size_t most = 1;
  for (std::size_t i = 0; i < old_nodes; ++i) most = std::max(most, placed.nodes[i].keys_lost);
  double const scale = (width - left - right) / static_cast<double>(most);
  drawing d(width, pitch * static_cast<double>(old_nodes) + 4, "keys that moved, by node");
  double y = 4;
  for (std::size_t i = 0; i < old_nodes; ++i) {
    placed_node const& n = placed.nodes[i];
    double const part = static_cast<double>(n.keys_lost) /
                        static_cast<double>(std::max<std::size_t>(n.keys_before, 1));
    double const length = static_cast<double>(n.keys_lost) * scale;
    d.text(left - 14, y + 14, "from " + n.name, "end");
    d.rect(left, y, length, bar, "main", n.name);
    d.text(left + length + 10, y + 14,
           grouped(n.keys_lost) + " keys, " + percent(part, 1) + " of its own", "soft");
    y += pitch;
  }
  return d.svg();
}

std::string place_part(place_result const& placed) {
  std::string const newest = placed.nodes.back().name;
  double const part = static_cast<double>(placed.keys_moved) / static_cast<double>(placed.keys);
  std::string out = element("h2", "Place") + "\n";
  out += element("p", grouped(placed.keys) + " keys (" + placed.keys_from + ") on " +
                          std::to_string(placed.nodes.size() - 1) +
                          " weighted nodes of a hash ring; then one node is added.");
  out += "<div class=\"figures\">\n";
  out += figure(grouped(placed.keys), "keys placed");
  out += figure(grouped(placed.keys_moved), "keys moved to " + newest + ", " + percent(part));
  out += figure(percent(placed.share_moved), "of the hash space moved, exactly");
  out += figure(grouped(placed.strays), "keys or intervals moved elsewhere",
                placed.strays == 0 ? "good" : "bad");
  out += "</div>\n";
  std::string const key =
      "<p class=\"key\"><i class=\"swatch-main\"></i>exact share of the ring"
      "<i class=\"swatch-light\"></i>share of the keys<i class=\"tick\"></i>share of the "
      "weight</p>\n";
  out += card("Shares before", key + shares(rows_of(placed, false), "shares before"));
  out += card("Shares with " + newest, key + shares(rows_of(placed, true), "shares after"));
  out += card("What moved to " + newest, sources(placed));
  return out;
}

// --- agree ---

/// Time from left to right, something else from bottom to top, the kills marked.
class over_time {
 public:
  over_time(timeline const& of, double most, std::string_view title)
      : of_(of), seconds_(1e-9 * static_cast<double>(of.took.ns)), most_(most), title_(title) {}

  /// One value for each bucket; what is below zero interrupts the curve.
  void curve(std::vector<double> const& values, bool filled, std::string_view look) {
    std::string line;
    double first = 0;
    double last = 0;
    bool is_down = false;
    for (std::size_t i = 0; i < values.size() && bucket_end(i) <= seconds_; ++i) {
      if (values[i] < 0) {
        is_down = false;
        continue;
      }
      if (line.empty()) first = bucket_end(i);
      last = bucket_end(i);
      line += (is_down ? " L" : " M") + coordinate(x(last)) + " " + coordinate(y(values[i]));
      is_down = true;
    }
    if (line.empty()) return;
    if (filled) {
      curves_.path(line + " L" + coordinate(x(last)) + " " + coordinate(bottom) + " L" +
                       coordinate(x(first)) + " " + coordinate(bottom) + " Z",
                   "area");
    }
    curves_.path(line, look);
  }

  std::string svg(std::string_view unit = {}) {
    grid(unit);
    for (leader_kill const& k : of_.kills) gap(k);
    d_.add(curves_);
    for (leader_kill const& k : of_.kills) marks(k);
    return d_.svg();
  }

 private:
  static constexpr double left = 64, right = 16, top = 40, bottom = 270;

  double x(double seconds) const { return left + seconds / seconds_ * (width - left - right); }
  double y(double value) const {
    return bottom - std::min(value, 1.08 * most_) / (1.08 * most_) * (bottom - top);
  }
  double bucket_end(std::size_t i) const {
    return static_cast<double>((i + 1) * of_.bucket.ns) / 1e9;
  }

  void grid(std::string_view unit) {
    double const step = step_of(most_, 5);
    for (double value = 0; value <= 1.08 * most_; value += step) {
      d_.line(left, y(value), width - right, y(value), value == 0 ? "axis" : "rule");
      d_.text(left - 8, y(value) + 4,
              grouped(static_cast<std::uint64_t>(value)) + std::string{unit}, "soft end");
    }
    for (double at = 0; at <= seconds_; at += step_of(seconds_, 12)) {
      d_.line(x(at), bottom, x(at), bottom + 5, "axis");
      d_.text(x(at), bottom + 20, fixed(at, 0) + " s", "soft middle");
    }
  }
  void gap(leader_kill const& k) {
    double const from = x(in_seconds(k.last_answer_before));
    d_.rect(from, top, x(in_seconds(k.first_answer_after)) - from, bottom - top, "gap",
            "no response for " + in_milliseconds(k.without_leader()));
  }
  void marks(leader_kill const& k) {
    double const killed = x(in_seconds(k.at));
    double const restarted = x(in_seconds(k.restarted));
    std::string const name = "node " + std::to_string(k.node);
    d_.line(killed, top - 6, killed, bottom, "kill");
    d_.text(killed, top - 26, name + " killed", "kill");
    d_.text(killed, top - 11, in_milliseconds(k.without_leader()) + " without a leader", "kill");
    d_.line(restarted, top + 14, restarted, bottom, "start");
    d_.text(restarted + 5, top + 10, name + " is back", "start");
  }

  timeline const& of_;
  double seconds_;
  double most_;
  std::string title_;
  drawing d_{width, bottom + 30, title_};
  drawing curves_{width, bottom + 30, title_};
};

std::string throughput(timeline const& of) {
  std::vector<double> rates;
  double most = 1;
  for (std::uint64_t const n : of.answers) {
    rates.push_back(static_cast<double>(n) * 1e9 / static_cast<double>(of.bucket.ns));
    most = std::max(most, rates.back());
  }
  over_time chart(of, most, "responses per second");
  chart.curve(rates, true, "curve");
  return chart.svg();
}

std::string kills(timeline const& of, bool with_disks) {
  std::vector<std::string> heads{"killed", "at", "requests in flight"};
  if (with_disks) heads.push_back("writes not on its disk");
  heads.insert(heads.end(), {"without a leader", "back at"});
  std::string out = "<div class=\"scroll\"><table>\n" + row(heads, "th");
  for (leader_kill const& k : of.kills) {
    std::vector<std::string> cells{"node " + std::to_string(k.node),
                                   fixed(in_seconds(k.at), 2) + " s", std::to_string(k.in_flight)};
    if (with_disks) cells.push_back(std::to_string(k.unsynced_writes));
    cells.push_back(in_milliseconds(k.without_leader()));
    cells.push_back(fixed(in_seconds(k.restarted), 2) + " s");
    out += row(cells);
  }
  return out + "</table></div>\n";
}

std::string agree_part(agree_result const& r) {
  auto const zero = [](std::uint64_t n) { return n == 0 ? "good" : "bad"; };
  std::string out = element("h2", "Agree") + "\n";
  out += element("p", std::to_string(r.sessions) +
                          " clients increment a counter on three nodes, each with one request in "
                          "flight. The leader loses power twice, and with it all unsynced writes. "
                          "A second later it restarts from its disk.");
  out += "<div class=\"figures\">\n";
  out += figure(grouped(r.acknowledged), "acknowledged");
  out += figure(grouped(r.found), "found on all nodes", r.found == r.acknowledged ? "good" : "bad");
  out += figure(grouped(r.lost), "lost", zero(r.lost));
  out += figure(grouped(r.duplicated), "duplicated", zero(r.duplicated));
  out += "</div>\n";
  out += card("Responses per second, every " + in_milliseconds(r.bucket), throughput(r));
  out += card("The kills", kills(r, true));
  out += element(
      "p", "A sync of a disk takes " + in_milliseconds(r.sync_delay) +
               " here. All nodes share one process and one thread: while one is slow, for instance "
               "because its log grows into new memory or it catches up, all are. " +
               grouped(r.repeated) +
               " requests appear in the log more than once, because their clients retried them. "
               "They were counted once.");
  return out;
}

// --- serve ---

std::string waits(serve_result const& r) {
  std::vector<double> median;
  std::vector<double> slow;
  std::vector<double> all;
  auto const in_ms = [](synod::duration span) {
    return span.ns == 0 ? -1.0 : static_cast<double>(span.ns) / 1e6;
  };
  for (synod::duration const each : r.median_wait) median.push_back(in_ms(each));
  for (synod::duration const each : r.slow_wait) {
    slow.push_back(in_ms(each));
    if (slow.back() >= 0) all.push_back(slow.back());
  }
  // Who waits through an election waits long: the axis ends where most of the time is below it.
  std::sort(all.begin(), all.end());
  double const most = all.empty() ? 1 : std::max(1.0, 2 * all[all.size() * 8 / 10]);
  over_time chart(r, most, "response time");
  chart.curve(slow, false, "curve thin");
  chart.curve(median, false, "curve");
  return chart.svg(" ms");
}

std::string plain_clients(serve_result const& r) {
  std::string out =
      "<div class=\"scroll\"><table>\n" + row({"program", "rounds", "aborted", "commands",
                                               "acknowledged", "unknown", "certainly not executed"},
                                              "th");
  auto const line = [](std::string const& name, plain_counts const& c) {
    return row({name, grouped(c.rounds), grouped(c.broken_rounds), grouped(c.commands),
                grouped(c.acknowledged), grouped(c.unknown), grouped(c.refused)});
  };
  out += line("redis-benchmark", r.benchmark) + line("redis-cli", r.cli) + line("both", r.plain);
  return out + "</table></div>\n";
}

std::string serve_part(serve_result const& r) {
  std::string out = element("h2", "Serve") + "\n";
  out += element("p",
                 "Three processes of synod-server on loopback, each with its log on the disk, "
                 "where every write is synced before it counts. " +
                     std::to_string(r.sessions) +
                     " clients increment a counter through sessions, each with one request in "
                     "flight; redis-benchmark and redis-cli increment two more. The leader is "
                     "killed twice with SIGKILL. A second later it restarts from its disk.");
  out += "<div class=\"figures\">\n";
  out += figure(grouped(r.acknowledged), "acknowledged to sessions");
  out += figure(grouped(r.found), "found of them", r.found == r.acknowledged ? "good" : "bad");
  bool const plain_agrees = r.plain.acknowledged <= r.plain_found &&
                            r.plain_found <= r.plain.acknowledged + r.plain.unknown;
  out += figure(grouped(r.plain.acknowledged), "acknowledged to plain clients");
  out += figure(grouped(r.plain_found), "found of them", plain_agrees ? "good" : "bad");
  out += figure(grouped(r.plain.unknown), "may or may not have been executed");
  out += "</div>\n";
  out +=
      card("Responses per second to sessions, every " + in_milliseconds(r.bucket), throughput(r));
  std::string const key =
      "<p class=\"key\"><i class=\"swatch-main\"></i>half of them waited less"
      "<i class=\"swatch-light\"></i>99 of 100 waited less; cut off at the top</p>\n";
  out += card("Response time, including retries", key + waits(r));
  out += card("The kills", kills(r, false));
  out += card("Plain clients", plain_clients(r));
  out += element("p", "A session client repeats a request until it is answered, " +
                          grouped(r.retries) +
                          " times here, and its number makes the cluster count it once. A plain "
                          "client cannot know whether a request without an answer was executed. "
                          "redis-benchmark ends at the first error and does not tell how far it "
                          "was; redis-cli repeats a command when its connection breaks: so a round "
                          "that was broken off counts as unknown as a whole.");
  return out;
}

std::string page_of(place_result const& placed, std::string const& second) {
  return page("synod: the demo", place_part(placed) + second);
}

}  // namespace

std::string page_of(place_result const& placed, agree_result const& agreed) {
  return page_of(placed, agree_part(agreed));
}

std::string page_of(place_result const& placed, serve_result const& served) {
  return page_of(placed, serve_part(served));
}

}  // namespace demo
