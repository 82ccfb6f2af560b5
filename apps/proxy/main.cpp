// SPDX-License-Identifier: BSL-1.0
// synod-proxy: a load balancer for HTTP/1.1 and TCP.
#include <CLI/CLI.hpp>
#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <exception>
#include <iostream>

#include "apps/proxy/demo.hpp"
#include "apps/proxy/proxy.hpp"
#include "apps/proxy/status.hpp"
#include "apps/tool/command_line.hpp"
#include "synod/version.hpp"

namespace {

using namespace synod_proxy;

peer_address address_of(std::string const& option, std::string const& text) {
  auto const read = synod::adapters::parse_peer_address(text);
  if (!read) throw CLI::ValidationError(option + ": '" + text + "': " + read.error().what);
  return *read;
}

void describe(CLI::App& line, proxy_options& o) {
  line.add_option_function<std::vector<std::string>>(
          "--backend",
          [&o](std::vector<std::string> const& all) {
            for (auto const& one : all) {
              o.backends.push_back(address_of("--backend", one));
              if (o.backends.back().port == 0) throw CLI::ValidationError("--backend: port 0");
            }
          },
          "a server behind the proxy; once for each")
      ->type_name("HOST:PORT");
  line.add_option_function<std::string>(
          "--listen", [&o](std::string const& text) { o.listen = address_of("--listen", text); },
          "where clients connect")
      ->type_name("HOST:PORT")
      ->default_str(to_text(o.listen));
  line.add_option_function<std::string>(
          "--status", [&o](std::string const& text) { o.status = address_of("--status", text); },
          "where / shows what the proxy does, and /metrics says it to Prometheus")
      ->type_name("HOST:PORT");
  line.add_flag("--tcp", o.tcp, "any protocol: a connection of a client is one to a backend");
  tool::add_choice(line, "--policy", o.by, "who gets the next request",
                   {std::begin(policies), std::end(policies)});
  auto const number = [&](std::string const& name, std::uint32_t& value, std::uint32_t least,
                          std::uint32_t most, std::string const& help) {
    line.add_option(name, value, help)
        ->check(CLI::Number.description(""))
        ->check(CLI::Range(least, most))
        ->capture_default_str();
  };
  number("--attempts", o.attempts, 1, 10, "for one request, the first one included");
  number("--attempt-timeout-ms", o.attempt_timeout_ms, 1, 3'600'000, "for one attempt");
  number("--timeout-ms", o.timeout_ms, 1, 3'600'000, "for all attempts together");
  number("--retry-percent", o.retry_percent, 0, 100,
         "retries in a hundred requests, besides 10 a second");
  number("--hedge-after-ms", o.hedge_after_ms, 0, 60'000,
         "when a request that may be executed twice goes to a second backend as well; 0: never");
  number("--eject-after", o.eject_after, 0, 1000,
         "failures in a row, after which a backend gets nothing for a while; 0: never");
  number("--eject-for-ms", o.eject_for_ms, 1, 3'600'000, "the first time; longer each time");
  number("--max-ejected-percent", o.max_ejected_percent, 0, 100, "of all backends at a time");
  number("--max-clients", o.max_clients, 1, 1'000'000, "connections of clients");
  number("--max-requests", o.max_requests, 1, 1'000'000,
         "under way at the backends; beyond, clients get status 503");
  number("--max-body-kib", o.max_body_kib, 0, 1 << 20, "of a request, which is kept for retries");
  number("--idle-timeout-ms", o.idle_timeout_ms, 1, 3'600'000,
         "of clients that say nothing, and of responses that stand still");
}

int serve(proxy_options const& options) {
  shared_policies policies{options};
  asio::io_context loop{1};
  proxy all{loop, options, policies};
  all.behind.on_change = [](backend const& one) {
    std::cerr << "synod-proxy: backend " << one.name
              << (one.is_down ? " is ejected\n" : " is back\n");
  };
  auto const status = options.status ? serve_status(all, *options.status) : nullptr;
  std::cout << "synod-proxy: listens on " << options.listen.host << ':' << all.port();
  if (status) std::cout << ", status on http://" << options.status->host << ':' << status->port();
  std::cout << std::endl;
  asio::signal_set signals{loop, SIGTERM, SIGINT};
  signals.async_wait([&](error_code, int) {
    all.stop();
    if (status) status->stop();
  });
  loop.run();
  return 0;
}

}  // namespace

int main(int count, char** words) {
  proxy_options options;
  bool is_demo = false;
  std::uint32_t demo_seconds = 2;
  CLI::App line{"A load balancer for HTTP/1.1 and TCP.", "synod-proxy"};
  describe(line, options);
  line.add_flag("--demo", is_demo, "three servers and some clients: latency by policy");
  line.add_option("--demo-seconds", demo_seconds, "for each policy")
      ->check(CLI::Range(1, 600))
      ->capture_default_str();
  line.set_version_flag("--version", std::string{"synod-proxy "} + synod::version_string);
  line.footer(
      "Exit: 0 a clean stop (SIGTERM, SIGINT), 1 an address cannot be used, 2 the command line is "
      "wrong.");
  try {
    line.parse(count, words);
    if (line.count("--attempt-timeout-ms") == 0) {  // or no time might be left for a retry
      options.attempt_timeout_ms = std::clamp(options.timeout_ms / std::min(options.attempts, 3u),
                                              1u, options.attempt_timeout_ms);
    }
    if (options.hedge_after_ms != 0 && (options.tcp || options.attempts == 1)) {
      throw CLI::ValidationError("--hedge-after-ms: no second copy with --tcp or --attempts 1");
    }
    if (!is_demo && options.backends.empty()) {
      throw CLI::ValidationError("--backend: at least one, or --demo");
    }
  } catch (CLI::ParseError const& wrong) {
    return line.exit(wrong) == 0 ? 0 : 2;
  }
  try {
    return is_demo ? run_demo(demo_seconds) : serve(options);
  } catch (std::exception const& wrong) {
    std::cerr << "synod-proxy: " << wrong.what() << '\n';
    return 1;
  }
}
