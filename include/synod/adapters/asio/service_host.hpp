// SPDX-License-Identifier: BSL-1.0
// A node of a service: a protocol, its log, the other nodes and the clients, driven by one loop.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/adapters/asio/checked_options.hpp"
#include "synod/adapters/asio/client_calls.hpp"
#include "synod/adapters/asio/client_connections.hpp"
#include "synod/adapters/asio/detail/any_handler.hpp"
#include "synod/adapters/asio/detail/peer_acceptor.hpp"
#include "synod/adapters/asio/detail/single_line.hpp"
#include "synod/adapters/asio/encryption.hpp"
#include "synod/adapters/asio/replica_host.hpp"
#include "synod/adapters/asio/service_node.hpp"
#include "synod/adapters/asio/status_pages.hpp"
#include "synod/adapters/files/data_log.hpp"
#include "synod/adapters/random_bits.hpp"
#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/service/memory_disk.hpp"
#include "synod/service/metrics.hpp"
#include "synod/service/service_options.hpp"
#include "synod/service/version_announcer.hpp"

namespace synod::inline SYNOD_ABI::adapters {

namespace detail {

/// What the replica and its connections tell the service.
template <class Host>
struct service_events {
  Host& host;

  void on_answer(ticket id, answer const& what) noexcept { host.answered(id, what); }
  void happened() noexcept { host.turn(); }
  void on_final_refusal(peer_refusal const& why) noexcept { host.refused(why); }
};

}  // namespace detail

/// `Machine` works on bytes; `Core` is any log protocol on `any_log`.
template <class Machine, class Core>
class service_host final : public service_node<Machine> {
  using call_host::calls_;
  using call_host::loop_;

 public:
  service_host(boost::asio::io_context& loop, std::span<synod::detail::call_type const> types,
               service_options const& options, service_tuning const& tuning)
      : service_node<Machine>(loop, types,
                              {options.call_timeout, options.max_calls, tuning.max_call_bytes,
                               tuning.max_waiting_bytes, tuning.sessions},
                              options.events),
        options_(options),
        tuning_(tuning),
        nodes_(detail::check(options)),
        tls_(detail::open(options.tls, true, [this](std::string_view event) { warn(event); })),
        node_(loop, node_options(), told_) {}

  /// Opens the log and takes part. Throws `service_error`.
  void start(Machine initial) {
    auto made = sessions::make(tuning_.limits, std::move(initial));
    if (!made) detail::refuse("limits", made.error().what);
    check_tuning();
    if (SYNOD_MUTANT(founds_before_listening, true, false)) check_own_address();
    open_log();
    if (auto const held = node_.log().snapshot(); held && held->bytes >> 20 != 0) {
      inform("loads a snapshot of " + std::to_string(held->bytes >> 20) + " MiB");
    }
    if (error const wrong = node_.start(std::move(made).value()); wrong.code != errc::ok) {
      detail::refuse(log_option(), node_.in_words(wrong), failure_kind::data);
    }
    drop_retired_commands();
    announce_version(call_host::now());
    if (auto const wrong = node_.listen()) detail::refuse("peers", *wrong, failure_kind::address);
    if (!options_.clients.empty()) listen_for_clients();
    if (!options_.status.empty()) show_status();
    detail::post_to(loop_, [weak = this->weak_from_this()] {
      if (auto const self = weak.lock()) self->turn();
    });
  }

  void prepare_to_stop(std::function<void()> const& ready) override {
    node_.hand_over();
    if (!node_.hands_over()) return ready();
    ready_to_stop_ = ready;
    this->turn();
  }

  service_metrics current_metrics() const override { return node_.metrics(this->waiting_calls()); }
  machine::sessions<Machine> const& state() const noexcept override { return node_->machine(); }
  any_log const& log() const noexcept override { return node_.log(); }
  bool take_snapshot() noexcept override { return node_.take_snapshot(); }
  std::vector<peer_location> const& nodes() const noexcept override { return node_.nodes(); }
  bool is_connected(node_id node) const override { return node_.is_connected(node); }
  std::string about(node_id node) const override { return node_.about(node); }
  bool campaigns() const noexcept override { return node_.campaigns(); }
  void hand_over(node_id to) noexcept override { node_.hand_over(to); }
  bool hands_over() const noexcept override { return node_.hands_over(); }
  bool reload_certificates() override { return !tls_ || tls_->reload_certificates(); }

  void propose(ticket id, payload entries) noexcept override {
    if (client_connections::owns(id) && !has_version()) {  // at the very beginning of a service
      return answered(id, synod::refused(refusal::full));
    }
    node_.propose(id, entries);
  }
  void query(ticket id, std::span<std::byte const> question) noexcept override {
    node_.query(id, question);
  }

 private:
  using events = detail::service_events<service_host>;
  friend events;
  using sessions = machine::sessions<Machine>;

  /// A typed machine, whose nodes agree on its version.
  static constexpr bool is_versioned = requires(Machine const& state) { state.has_agreed(); };

  void report(report_level level, std::string_view what) const {
    tuning_.reports ? tuning_.reports(level, detail::single_line(what)) : this->say(what);
  }
  void inform(std::string_view what) const { report(report_level::info, what); }
  void warn(std::string_view what) const { report(report_level::warning, what); }

  node_id self() const noexcept { return {options_.id}; }
  replica_host_options node_options() const {
    replica_host_options chosen;
    chosen.cluster = options_.cluster;
    chosen.self = self();
    chosen.nodes = nodes_;
    chosen.joins = detail::joins(options_);
    chosen.replaces = {options_.replaces};
    chosen.election_timeout = options_.election_timeout;
    chosen.heartbeat = tuning_.heartbeat;
    if (chosen.heartbeat == duration{}) chosen.heartbeat = {options_.election_timeout.ns / 10};
    if (tuning_.about.size() <= max_peer_text) chosen.about = tuning_.about;
    chosen.tls = tls_;
    chosen.replica.max_batch_bytes =
        std::max(tuning_.max_call_bytes, outstanding_calls::batch_bytes) + service_tuning::overhead;
    chosen.replica.answer_timeout = tuning_.answer_timeout;
    chosen.replica.keep_entries = tuning_.keep_entries;
    chosen.replica.snapshot_entries = options_.snapshot_entries;
    chosen.replica.batching = !options_.data.empty() || options_.open_log;  // memory needs no time
    chosen.reports = [this](report_level level, std::string_view what) { report(level, what); };
    return chosen;
  }

  // --- start ---

  void check_tuning() const {
    constexpr std::uint32_t widest = machine::session_client::max_window;
    std::uint32_t const window = std::min(tuning_.limits.max_outstanding, widest);
    if (tuning_.sessions.window == 0 || tuning_.sessions.window > window)
      detail::refuse("sessions", "a window of 0, or of more than 64 or `max_outstanding`");
    if (tuning_.sessions.max_sessions == 0) detail::refuse("sessions", "`max_sessions` is zero");
    if (tuning_.limits.max_timeout < call_host::session_timeout)
      detail::refuse("limits", "`max_timeout` is less than a minute");
    if (tuning_.max_call_bytes > peer_options{}.max_frame_bytes / 2)
      detail::refuse("max_call_bytes", "is more than 2 MiB");
    if (!options_.clients.empty() &&
        (window < widest || tuning_.max_call_bytes < call_limits{}.max_call_bytes)) {
      detail::refuse("clients",
                     "they need a `max_outstanding` of 64, and `max_call_bytes` of 1 MiB");
    }
  }
  /// Before a log is founded: a wrong `id` shows as another node's address, and the log would keep
  /// it.
  void check_own_address() const {
    detail::peer_acceptor trial{loop_};
    if (auto const wrong = trial.listen(find_node(nodes_, self())->at))
      detail::refuse("peers", *wrong, failure_kind::address);
  }
  char const* log_option() const noexcept { return options_.open_log ? "open_log" : "data"; }
  void open_log() {
    log_opening const by{options_.cluster, self(), random_bits(), [this] { node_.wake(); }};
    std::string why;
    any_log log;
    if (options_.open_log) {
      log = options_.open_log(by, why);
    } else if (options_.data.empty()) {
      log = any_log{std::make_shared<memory_disk>(by.entropy)};
    } else {
      log = open_data(options_.data, by, why);
    }
    if (!log) detail::refuse(log_option(), why, failure_kind::data);
    auto const founded = node_.open(std::move(log));
    if (!founded) detail::refuse(log_option(), node_.in_words(founded.error()), failure_kind::data);
    if (options_.data.empty() && !options_.open_log) {
      inform("keeps everything in memory: when this node ends, what it knows is gone");
    } else if (*founded) {
      inform("founded a new, empty log" +
             (options_.data.empty() ? "" : " in " + full(options_.data)));
    } else if (members_in(node_.log()).empty()) {
      inform("asks the other nodes to take it in");
    }
    std::string const held = members_in(node_.log());
    if (tells_nodes(node_.log()) || held == list_of(nodes_)) return;
    if (SYNOD_MUTANT(newcomers_start_once, is_catching_up(), false)) return;
    detail::refuse(
        "peers",
        "they name nodes " + list_of(nodes_) + "; the log of this node is of nodes " + held +
            (is_unused(node_.log()) ? ". It holds nothing yet: remove its directory"
                                    : ". To change them, call `change_nodes` while it runs"));
  }
  /// Whether this node joins, and has not come to the entry that names it.
  bool is_catching_up() const {
    auto const last = node_.log().configuration_before({max_index});
    return detail::joins(options_) && last && last->who.find(self()) == nullptr;
  }
  /// The path from the root on: what it is may depend on where the program was started.
  static std::string full(std::string const& path) {
    std::unique_ptr<char, decltype(&std::free)> const found{::realpath(path.c_str(), nullptr),
                                                            &std::free};
    return found ? found.get() : path;
  }
  /// A new node with another list than a service that runs, or with a number that is taken, stops:
  /// with its majority it might found a second one. So does one on an old copy of its directory.
  void refused(peer_refusal const& why) {
    if (std::exchange(has_failed_, true)) return;
    if (is_for_a_copy(why.why)) {
      return this->fail(std::string("data: ") + old_copy_advice, failure_kind::data);
    }
    if (why.why == hello_refusal::another_incarnation) {
      return this->fail("data: " + to_text(why) + ", an empty directory, and `replaces`",
                        failure_kind::data);
    }
    this->fail("peers: another list of nodes: this node was given the nodes " + why.found +
                   "; the service was founded by " + why.expected +
                   ". Remove the directory of this node, which holds nothing yet, and start it "
                   "with the same list, or, where it is to join a service that runs, with `joins`",
               failure_kind::option);
  }

  /// Before anything is called, so that the log tells from its beginning by which version.
  void announce_version([[maybe_unused]] instant at) {
    if constexpr (is_versioned) {
      if (!node_.is_running()) return;
      node_.propose_here(announcer_.due(node_->core(), state().inner(), node_.nodes(), calls_, at));
    }
  }
  bool has_version() const noexcept {
    if constexpr (is_versioned) return state().inner().has_agreed();
    return true;
  }
  client_calls known_calls() const {
    if constexpr (is_versioned) return calls_in(state().inner().known_versions());
    return {};
  }
  /// A newcomer that has this program could not execute them. Only at the first start after a call
  /// was retired: followers that are behind get a snapshot then.
  void drop_retired_commands() {
    std::size_t retired = 0;
    for (auto const& list : known_calls()) {
      for (struct_layout const& call : list) retired += call.is_retired;
    }
    if (SYNOD_MUTANT(newcomers_get_retired_calls, true, false)) node_.compact_for(retired);
  }
  void listen_for_clients() {
    clients_ = std::make_shared<client_connections>(
        loop_, *this, options_.cluster, known_calls(), tls_.get(),
        [this](std::string const& who, std::string const& why) {
          warn("no connection with " + who + ": " + why);
        });
    auto const at = detail::read_address("clients", options_.clients);
    if (auto const wrong = clients_->listen(at))
      detail::refuse("clients", *wrong, failure_kind::address);
    clients_->begin();
  }

  void show_status() {
    auto const metrics = [this] {
      return to_text(current_metrics()) + (tuning_.more_metrics ? tuning_.more_metrics() : "");
    };
    status_ = std::make_shared<status_pages>(
        loop_, status_pages::host{.metrics = metrics,
                                  .unready = [this] { return unready(); },
                                  .warn = [this](std::string_view event) { warn(event); }});
    auto const at = detail::read_address("status", options_.status);
    if (auto const wrong = status_->listen(at))
      detail::refuse("status", *wrong, failure_kind::address);
    status_->begin();
  }
  std::string unready() const {
    std::string const why = node_.unready();
    return why.empty() && is_versioned && !announcer_.is_announced() ? "announces its version"
                                                                     : why;
  }

  // --- the loop ---

  void serve(instant at) noexcept override {
    node_.begin_turn();
    auto const leader = node_->core().leadership().leader;
    if (std::exchange(leader_, leader) != leader && leader) calls_.resume();
    do {
      announce_version(at);
      calls_.send(*this, at);
    } while (node_.complete_writes());
    node_.end_turn();
    this->note_metrics();
    if (!node_.is_running() && !std::exchange(has_failed_, true)) {
      this->fail(node_.in_words(node_->stopped()), kind_of(node_->stopped().code));
    }
    if (ready_to_stop_ && !node_.hands_over()) may_stop();
  }
  static failure_kind kind_of(errc why) noexcept {
    if (why == errc::write_failed || why == errc::corrupt) return failure_kind::disk;
    return why == errc::removed ? failure_kind::removed : failure_kind::internal;
  }
  void may_stop() {
    if (ready_to_stop_) detail::post_to(loop_, std::exchange(ready_to_stop_, nullptr));
  }
  void end() noexcept override {
    may_stop();
    if (clients_) clients_->stop();
    if (status_) status_->stop();
    node_.end();
    this->note_end();
  }
  /// The next start has less to do, and may be of a program that has retired calls in the log.
  void close() noexcept override {
    if (!has_failed_ && !options_.data.empty() && node_.take_snapshot())
      inform("stops: writes a snapshot");
    node_.close();
  }
  /// Who waits is the program itself, or a client.
  void answered(ticket id, answer const& what) noexcept {
    if (!client_connections::owns(id)) return calls_.on_answer(id, what);
    if (clients_) clients_->on_answer(id, what);
  }

  service_options options_;
  service_tuning tuning_;
  std::vector<peer_location> nodes_;
  std::shared_ptr<encryption> tls_;
  std::shared_ptr<client_connections> clients_;
  std::shared_ptr<status_pages> status_;
  events told_{*this};
  replica_host<sessions, events, Core> node_;
  version_announcer announcer_{self(), seconds(1)};
  std::optional<node_id> leader_;  // in the last turn
  std::function<void()> ready_to_stop_;
  bool has_failed_ = false;
};

template <class Machine, class Core>
std::shared_ptr<service_node<Machine>> start_node(boost::asio::io_context& loop,
                                                  std::span<synod::detail::call_type const> types,
                                                  service_options const& options,
                                                  service_tuning const& tuning, Machine initial) {
  auto host = std::make_shared<service_host<Machine, Core>>(loop, types, options, tuning);
  host->start(std::move(initial));
  return host;
}

}  // namespace synod::inline SYNOD_ABI::adapters

#include "synod/base/detail/restore_macros.inc"
