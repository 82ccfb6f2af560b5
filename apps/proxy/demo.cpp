// SPDX-License-Identifier: BSL-1.0
#include "apps/proxy/demo.hpp"

#include <chrono>
#include <iostream>
#include <optional>
#include <string>

#include "apps/proxy/load.hpp"
#include "apps/proxy/proxy.hpp"
#include "apps/table/table.hpp"

namespace synod_proxy {

namespace {

std::string percent(std::uint64_t part, std::uint64_t all) {
  return std::to_string(all == 0 ? 0 : (100 * part + all / 2) / all) + " %";
}
double ms(synod::duration span) { return static_cast<double>(span.ns) / 1e6; }

}  // namespace

int run_demo(std::uint32_t seconds_each) {
  using namespace std::chrono_literals;
  constexpr std::uint32_t connections = 20;
  std::cout << "Three backends: `good` takes 4 ms, `slow` 40 ms, `sick` 4 ms, but every fifth of "
               "its\nrequests fails. "
            << connections << " clients send one request after the other, " << seconds_each
            << " s for each row.\n"
            << std::flush;
  table::writer rows{std::cout,
                     table::format::text,
                     {{"policy"},
                      {"requests"},
                      {"errors"},
                      {"median ms", 1},
                      {"99 % ms", 1},
                      {"retries"},
                      {"good"},
                      {"slow"},
                      {"sick"}}};
  auto const run = [&](std::string const& name, policy by, std::uint32_t attempts,
                       std::uint32_t hedge_after_ms) {
    proxy_options options;
    options.listen.port = 0;
    options.by = by;
    options.attempts = attempts;
    options.hedge_after_ms = hedge_after_ms;
    if (hedge_after_ms != 0) options.retry_percent = 100;  // a third of the requests needs a copy
    options.eject_after = 0;  // or after a while `sick` would be out of the comparison
    std::optional<shared_policies> shared;
    asio::io_context loop{1};
    demo_server const good{loop, "good", {4ms}};
    demo_server const slow{loop, "slow", {40ms}};
    demo_server const sick{loop, "sick", {4ms, 20}};
    for (auto const* one : {&good, &slow, &sick}) {
      options.backends.push_back({"127.0.0.1", one->port()});
    }
    shared.emplace(options);
    load_report report;
    {
      proxy all{loop, options, *shared};
      auto const until = std::chrono::steady_clock::now() + std::chrono::seconds(seconds_each);
      send_load(loop, all.port(), connections, until, report);
      loop.run_until(until + 200ms);  // for the last answers
      auto const& behind = all.behind.all;
      std::uint64_t const attempts_made =
          behind[0].attempts + behind[1].attempts + behind[2].attempts;
      rows.row({name, report.requests, report.errors, ms(report.latencies.quantile(0.5)),
                ms(report.latencies.quantile(0.99)), all.told.retries,
                percent(behind[0].attempts, attempts_made),
                percent(behind[1].attempts, attempts_made),
                percent(behind[2].attempts, attempts_made)});
      all.stop();
      loop.run_for(200ms);
    }
  };
  run("round-robin, no retries", policy::round_robin, 1, 0);
  for (auto const& [name, by] : policies) run(name, by, 3, 0);
  run("round-robin, second copy after 10 ms", policy::round_robin, 3, 10);
  rows.end();
  return 0;
}

}  // namespace synod_proxy
