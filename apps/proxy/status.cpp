// SPDX-License-Identifier: BSL-1.0
#include "apps/proxy/status.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <sstream>
#include <stdexcept>
#include <string>
#include <vector>

#include "synod/runtime/asio/loopback_check.hpp"
#include "synod/service/detail/metrics_writer.hpp"

namespace synod_proxy {

namespace {

using synod::detail::metrics_writer;

std::string ms_text(synod::duration span) {
  std::ostringstream out;
  out.precision(3);
  out << static_cast<double>(span.ns) / 1e6 << " ms";
  return out.str();
}

/// Names come from the command line.
std::string escaped(std::string const& text) {
  std::string safe;
  for (char const c : text) {
    if (c == '<' || c == '&' || c == '"') {
      safe += "&#" + std::to_string(static_cast<int>(c)) + ";";
    } else {
      safe += c;
    }
  }
  return safe;
}

constexpr char head[] =
    "<!doctype html><html lang=en><meta charset=utf-8><meta http-equiv=refresh content=1>"
    "<title>synod-proxy</title><style>"
    "body{font:16px/1.5 system-ui,sans-serif;margin:2em;color-scheme:light dark}"
    "table{border-collapse:collapse;margin:1em 0}"
    "th,td{padding:.3em .9em;text-align:right;border-bottom:1px solid #8885}"
    "th:first-child,td:first-child{text-align:left}.out{color:#c33}"
    "</style><h1>synod-proxy</h1>";

std::string status_page(proxy const& about) {
  counters const& told = about.told;
  std::ostringstream out;
  out << head << "<p>" << told.requests << (about.options.tcp ? " connections, " : " requests, ")
      << about.clients << " clients now, " << told.retries << " retries, "
      << about.policies.budget.denied << " more denied by the budget, " << told.refused
      << " refused, " << told.timed_out << " timed out, " << told.failed
      << " without an answer.</p><p>Median " << ms_text(told.latencies.quantile(0.5))
      << ", 99 % within " << ms_text(told.latencies.quantile(0.99))
      << ".</p><table><tr><th>backend<th>attempts<th>under way<th>failures<th>median<th>99 %"
         "<th>connections made<th>ejections<th>";
  for (std::uint32_t i = 0; i < about.behind.all.size(); ++i) {
    backend const& one = about.behind.all[i];
    out << "<tr><td>" << escaped(one.name) << "<td>" << one.attempts << "<td>" << one.active
        << "<td>" << one.failures << "<td>" << ms_text(one.latencies.quantile(0.5)) << "<td>"
        << ms_text(one.latencies.quantile(0.99)) << "<td>" << one.connects << "<td>"
        << one.ejections << (about.behind.is_ejected(i) ? "<td class=out>ejected" : "<td>");
  }
  out << "</table><p><a href=/metrics>metrics</a></p></html>\n";
  return out.str();
}

std::string metrics(proxy const& about) {
  counters const& told = about.told;
  metrics_writer out{"synod_proxy_"};
  out.add("requests_total", "Requests of clients; over TCP: connections.", told.requests);
  out.add("retries_total", "Attempts beyond the first of a request.", told.retries);
  out.add("retries_denied_total", "Retries and copies beyond --retry-percent, which were not made.",
          about.policies.budget.denied);
  out.add("refused_total", "Requests and clients beyond a limit.", told.refused);
  out.add("timed_out_total", "Requests that timed out.", told.timed_out);
  out.add("failed_total", "Requests that no backend answered.", told.failed);
  out.family("responses_total", "Responses by the class of their status.");
  for (std::size_t i = 1; i < told.responses.size(); ++i)
    out.sample(told.responses[i], metrics_writer::label("class", std::to_string(i) + "xx"));
  out.family("latency_seconds", "From a request to the beginning of its response.", "summary");
  for (char const* const q : {"0.5", "0.9", "0.99", "0.999"})
    out.sample(told.latencies.quantile(std::stod(q)), metrics_writer::label("quantile", q));
  out.add("clients", "Open client connections.", about.clients);

  // A backend that is listed repeatedly still has one series: Prometheus rejects duplicates.
  auto const& all = about.behind.all;
  using entries = std::vector<std::uint32_t>;
  std::map<std::string, entries> by_label;
  for (std::uint32_t i = 0; i < all.size(); ++i)
    by_label[metrics_writer::label("backend", all[i].name)].push_back(i);
  auto const each = [&](char const* name, char const* help, auto value) {
    out.family(name, help);
    for (auto const& [label, listed] : by_label) out.sample(value(listed), label);
  };
  auto const sum_of = [&all](auto member) {
    return [&all, member](entries const& listed) {
      std::uint64_t sum = 0;
      for (std::uint32_t const i : listed) sum += all[i].*member;
      return sum;
    };
  };
  each("backend_attempts_total", "Requests sent to a backend.", sum_of(&backend::attempts));
  each("backend_failures_total", "Those that failed, or were too slow.",
       sum_of(&backend::failures));
  each("backend_ejections_total", "How often it was ejected.", sum_of(&backend::ejections));
  each("backend_active", "Requests in flight.", sum_of(&backend::active));
  each("backend_ejected", "1 while it is ejected.", [&](entries const& listed) {
    return std::all_of(listed.begin(), listed.end(),
                       [&](std::uint32_t i) { return about.behind.is_ejected(i); });
  });
  return out.take();
}

}  // namespace

std::shared_ptr<status_pages> serve_status(proxy const& about, peer_address const& where,
                                           bool trusts_network) {
  auto pages = std::make_shared<status_pages>(
      about.behind.loop, status_pages::host{.metrics = [&about] { return metrics(about); },
                                            .unready = [] { return std::string{}; },
                                            .page = [&about] { return status_page(about); }});
  if (!trusts_network && !synod::runtime::is_loopback(where)) {
    throw std::runtime_error{"--status: " + to_text(where) +
                             " is not a loopback address, and would show the backends to anyone "
                             "who reaches it. Use loopback, or pass --trusted-network"};
  }
  if (!trusts_network) pages->require_host(where.host);
  if (auto const wrong = pages->listen(where)) throw std::runtime_error{*wrong};
  pages->begin();
  return pages;
}

}  // namespace synod_proxy
