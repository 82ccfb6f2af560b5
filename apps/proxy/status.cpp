// SPDX-License-Identifier: BSL-1.0
#include "apps/proxy/status.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <sstream>
#include <stdexcept>
#include <string>
#include <vector>

namespace synod_proxy {

namespace {

double seconds_of(synod::duration span) { return static_cast<double>(span.ns) / 1e9; }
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

/// The command line rejects control characters.
std::string backend_label(std::string const& name) {
  std::string label;
  for (char const c : name) {
    if (c == '\\' || c == '"') label += '\\';
    label += c;
  }
  return label;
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
  std::ostringstream out;
  auto const begin = [&](char const* name, char const* type, char const* help) {
    out << "# HELP synod_proxy_" << name << ' ' << help << "\n# TYPE synod_proxy_" << name << ' '
        << type << '\n';
  };
  auto const one = [&](char const* name, char const* help, std::uint64_t value) {
    begin(name, "counter", help);
    out << "synod_proxy_" << name << ' ' << value << '\n';
  };
  one("requests_total", "Requests of clients; over TCP: connections.", told.requests);
  one("retries_total", "Attempts beyond the first of a request.", told.retries);
  one("retries_denied_total", "Retries and copies beyond --retry-percent, which were not made.",
      about.policies.budget.denied);
  one("refused_total", "Requests and clients beyond a limit.", told.refused);
  one("timed_out_total", "Requests that timed out.", told.timed_out);
  one("failed_total", "Requests that no backend answered.", told.failed);
  begin("responses_total", "counter", "Responses by the class of their status.");
  for (std::size_t i = 1; i < told.responses.size(); ++i) {
    out << "synod_proxy_responses_total{class=\"" << i << "xx\"} " << told.responses[i] << '\n';
  }
  begin("latency_seconds", "summary", "From a request to the beginning of its response.");
  for (char const* const q : {"0.5", "0.9", "0.99", "0.999"}) {
    out << "synod_proxy_latency_seconds{quantile=\"" << q << "\"} "
        << seconds_of(told.latencies.quantile(std::stod(q))) << '\n';
  }
  begin("clients", "gauge", "Open client connections.");
  out << "synod_proxy_clients " << about.clients << '\n';

  // A backend that is listed repeatedly still has one series: Prometheus rejects duplicates.
  auto const& all = about.behind.all;
  using entries = std::vector<std::uint32_t>;
  std::map<std::string, entries> by_label;
  for (std::uint32_t i = 0; i < all.size(); ++i) by_label[backend_label(all[i].name)].push_back(i);
  auto const each = [&](char const* name, char const* type, char const* help, auto value) {
    begin(name, type, help);
    for (auto const& [label, listed] : by_label) {
      out << "synod_proxy_" << name << "{backend=\"" << label << "\"} " << value(listed) << '\n';
    }
  };
  auto const sum_of = [&all](auto member) {
    return [&all, member](entries const& listed) {
      std::uint64_t sum = 0;
      for (std::uint32_t const i : listed) sum += all[i].*member;
      return sum;
    };
  };
  each("backend_attempts_total", "counter", "Requests sent to a backend.",
       sum_of(&backend::attempts));
  each("backend_failures_total", "counter", "Those that failed, or were too slow.",
       sum_of(&backend::failures));
  each("backend_ejections_total", "counter", "How often it was ejected.",
       sum_of(&backend::ejections));
  each("backend_active", "gauge", "Requests in flight.", sum_of(&backend::active));
  each("backend_ejected", "gauge", "1 while it is ejected.", [&](entries const& listed) {
    return std::all_of(listed.begin(), listed.end(),
                       [&](std::uint32_t i) { return about.behind.is_ejected(i); });
  });
  return out.str();
}

}  // namespace

std::shared_ptr<status_pages> serve_status(proxy const& about, peer_address const& where) {
  auto pages = std::make_shared<status_pages>(
      about.behind.loop, status_pages::host{.metrics = [&about] { return metrics(about); },
                                            .unready = [] { return std::string{}; },
                                            .page = [&about] { return status_page(about); }});
  if (auto const wrong = pages->listen(where)) throw std::runtime_error{*wrong};
  pages->begin();
  return pages;
}

}  // namespace synod_proxy
