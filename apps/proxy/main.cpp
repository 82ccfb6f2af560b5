// SPDX-License-Identifier: BSL-1.0
// synod-proxy: a load balancer for HTTP/1.1 and TCP.
#include <CLI/CLI.hpp>
#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <exception>
#include <iostream>

#include "apps/daemon/process.hpp"
#include "apps/proxy/demo.hpp"
#include "apps/proxy/proxy.hpp"
#include "apps/proxy/status.hpp"
#include "apps/text/escape.hpp"
#include "apps/tool/command_line.hpp"
#include "apps/tool/decimal_options.hpp"
#include "apps/tool/out_of_memory.hpp"
#include "synod/version.hpp"

namespace {

using namespace synod_proxy;

void log_line(std::string const& line) {
  std::cerr.clear();  // an earlier write may have met a full disk
  std::cerr << "synod-proxy: " + text::escaped(line) + "\n";
}

peer_address address_of(std::string const& option, std::string const& value) {
  std::string const prefix = option + ": " + text::excerpt(value) + ": ";
  if (text::escaped(value) != value) throw CLI::ValidationError(prefix + "unprintable character");
  auto const read = synod::adapters::parse_peer_address(value);
  if (!read) throw CLI::ValidationError(prefix + read.error().what);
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
          "backend address; repeat for each backend")
      ->type_name("HOST:PORT");
  line.add_option_function<std::string>(
          "--listen", [&o](std::string const& text) { o.listen = address_of("--listen", text); },
          "address for clients")
      ->type_name("HOST:PORT")
      ->default_str(to_text(o.listen));
  line.add_option_function<std::string>(
          "--status", [&o](std::string const& text) { o.status = address_of("--status", text); },
          "address for the status page and Prometheus metrics")
      ->type_name("HOST:PORT");
  line.add_flag("--trusted-network", o.trusts_network, "allow a --status that is not on loopback");
  line.add_flag("--tcp", o.tcp, "relay TCP connections instead of HTTP requests");
  tool::add_choice(line, "--policy", o.by, "load balancing policy",
                   {std::begin(policies), std::end(policies)});
  auto const number = [&](std::string const& name, std::uint32_t& value, std::uint32_t least,
                          std::uint32_t most, std::string const& help) {
    line.add_option(name, value, help)->check(CLI::Range(least, most))->capture_default_str();
  };
  number("--attempts", o.attempts, 1, 10, "maximum attempts per request, including the first");
  number("--attempt-timeout-ms", o.attempt_timeout_ms, 1, 3'600'000, "timeout of one attempt");
  number("--timeout-ms", o.timeout_ms, 1, 3'600'000, "timeout of all attempts together");
  number("--retry-percent", o.retry_percent, 0, 100,
         "retry budget per 100 requests, in addition to 10 per second");
  number("--hedge-after-ms", o.hedge_after_ms, 0, 60'000,
         "delay before an idempotent request is also sent to a second backend; 0: never");
  number("--eject-after", o.eject_after, 0, 1000,
         "consecutive failures that eject a backend; 0: never");
  number("--eject-for-ms", o.eject_for_ms, 1, 3'600'000,
         "duration of the first ejection; later ones are longer");
  number("--max-ejected-percent", o.max_ejected_percent, 0, 100,
         "maximum share of ejected backends");
  number("--max-clients", o.max_clients, 1, 1'000'000, "maximum client connections");
  number("--max-requests", o.max_requests, 1, 1'000'000,
         "maximum requests in flight; further requests get status 503");
  number("--max-body-kib", o.max_body_kib, 0, 1 << 20,
         "maximum request body, which is buffered for retries");
  number("--idle-timeout-ms", o.idle_timeout_ms, 1, 3'600'000,
         "timeout for idle clients and stalled responses");
}

void fit_descriptor_limit(proxy_options& options) {
  std::uint64_t const limit = synod_daemon::raise_descriptor_limit();
  // For the listeners, the event loop, name lookups and the status pages.
  std::uint64_t const reserved = std::clamp<std::uint64_t>(limit / 32, 16, 128);
  std::string const cause = "the descriptor limit (ulimit -n) of " + std::to_string(limit);
  if (limit < reserved + 2) throw std::runtime_error{cause + " is too low"};
  options.max_sockets = std::min(options.max_sockets, limit - reserved);
  if (client_capacity(options) >= options.max_clients) return;
  log_line(cause + " allows " + std::to_string(client_capacity(options)) +
           " clients, fewer than --max-clients");
}

/// Handles SIGHUP, SIGTERM and SIGINT for as long as it exists.
class signal_handlers {
 public:
  signal_handlers(proxy& all, status_pages* status)
      : all_(all), status_(status), signals_(all.behind.loop, SIGHUP, SIGTERM, SIGINT) {
    synod_daemon::block_reload_signal(false);
    wait();
  }
  ~signal_handlers() { synod_daemon::block_reload_signal(true); }

 private:
  void wait() {
    signals_.async_wait([this](error_code, int number) {
      if (number == SIGHUP) {
        log_line("SIGHUP: resolving backend names");
        all_.names().refresh();
        return wait();
      }
      all_.stop();
      if (status_ != nullptr) status_->stop();
    });
  }

  proxy& all_;
  status_pages* status_;
  asio::signal_set signals_;
};

int serve(proxy_options options) {
  if (!synod_daemon::prepare_process()) throw std::runtime_error{"cannot open /dev/null"};
  synod_daemon::block_reload_signal(true);
  fit_descriptor_limit(options);
  shared_policies policies{options};
  asio::io_context loop{1};
  proxy all{loop, options, policies};
  all.behind.on_change = [](backend const& one) {
    log_line("backend " + one.name + (one.is_down ? " is ejected" : " is back"));
  };
  all.names().log = log_line;
  auto const status =
      options.status ? serve_status(all, *options.status, options.trusts_network) : nullptr;
  signal_handlers signals{all, status.get()};
  std::cout << "synod-proxy: listens on " << to_text(peer_address{options.listen.host, all.port()});
  if (status) {
    std::cout << ", status on http://"
              << to_text(peer_address{options.status->host, status->port()});
  }
  std::cout << std::endl;
  loop.run();
  return 0;
}

}  // namespace

int main(int count, char** words) {
  tool::exit_when_out_of_memory();
  proxy_options options;
  bool is_demo = false;
  std::uint32_t demo_seconds = 2;
  CLI::App line{"A load balancer for HTTP/1.1 and TCP.", "synod-proxy"};
  describe(line, options);
  line.add_flag("--demo", is_demo, "compare the policies on three built-in backends");
  line.add_option("--demo-seconds", demo_seconds, "demo duration per policy")
      ->check(CLI::Range(1, 600))
      ->capture_default_str();
  line.set_version_flag("--version", std::string{"synod-proxy "} + synod::version_string);
  line.footer(
      "SIGHUP resolves backend names again. SIGTERM and SIGINT stop the proxy.\n"
      "Exit: 0 clean stop, 1 startup failed, 2 invalid command line.");
  tool::require_decimal_numbers(line);
  line.failure_message([](CLI::App const*, CLI::Error const& error) {
    return text::escaped(error.what()) + "\nRun with --help for more information.\n";
  });
  try {
    line.parse(count, words);
    if (line.count("--attempt-timeout-ms") == 0) {  // or no time might be left for a retry
      options.attempt_timeout_ms = std::clamp(options.timeout_ms / std::min(options.attempts, 3u),
                                              1u, options.attempt_timeout_ms);
    }
    if (options.hedge_after_ms != 0 && (options.tcp || options.attempts == 1)) {
      throw CLI::ValidationError("--hedge-after-ms cannot be combined with --tcp or --attempts 1");
    }
    if (!is_demo && options.backends.empty()) {
      throw CLI::ValidationError("--backend is required unless --demo is given");
    }
  } catch (CLI::ParseError const& wrong) {
    return line.exit(wrong) == 0 ? 0 : 2;
  }
  try {
    return is_demo ? run_demo(demo_seconds) : serve(options);
  } catch (std::exception const& wrong) {
    log_line(wrong.what());
    return 1;
  }
}
