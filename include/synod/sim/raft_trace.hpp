// SPDX-License-Identifier: BSL-1.0
// What a Raft core was told and what it did, a line each, and the same once more: `traced_core`
// writes the lines, `replay` steps cores through them and finds the first one that differs.
//
// A line begins with the id of its node, such as `2 appends 0: index 89 of term 8`. What a replay
// reads of it stands at its end, encoded (reflect/encode.hpp). The answers of the storage are
// lines, too: a replay needs none.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <array>
#include <charconv>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/detail/sealed.hpp"
#include "synod/consensus/log.hpp"
#include "synod/raft/core.hpp"
#include "synod/raft/description.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/reflect/encode.hpp"
#include "synod/reflect/print.hpp"
#include "synod/replica/detail/description.hpp"
#include "synod/runtime/plain/wide_log.hpp"
#include "synod/sim/detail/trace_records.hpp"

namespace synod::inline SYNOD_ABI::raft_trace {

// --- lines ---

inline constexpr char const* commit_veto = "may not commit";
inline constexpr char const* campaign_veto = "may not campaign";

template <class T>
std::string encoded(T const& value) {
  std::vector<std::byte> bytes(encoded_size(value));
  (void)encode(value, bytes);
  return ' ' + to_text(bytes);
}
/// What stands at the end of a line; empty where that is no such value.
template <class T>
std::optional<T> decoded(std::string_view line) {
  std::size_t const begin = line.rfind("0x");
  if (begin == std::string_view::npos || line.size() % 2 != begin % 2) return std::nullopt;
  std::vector<std::byte> bytes;
  for (std::size_t i = begin + 2; i < line.size(); i += 2) {
    std::uint8_t value = 0;
    auto const [end, wrong] = std::from_chars(&line[i], &line[i] + 2, value, 16);
    if (wrong != std::errc{} || end != &line[i] + 2) return std::nullopt;
    bytes.push_back(std::byte{value});
  }
  auto const read = decode<T>(bytes);
  return read ? std::optional<T>{*read} : std::nullopt;
}

inline std::string asked(char const* what, std::uint64_t a = 0, std::uint64_t b = 0,
                         std::uint64_t c = 0) {
  return std::string("asks ") + what + ' ' + std::to_string(a) + ' ' + std::to_string(b) + ' ' +
         std::to_string(c);
}

/// What a core asks of its storage: of a real one, or of a trace.
template <std::size_t N>
class basic_storage {
 public:
  static constexpr std::size_t member_capacity = N;

  virtual std::optional<entry_run> run_at(log_index) const noexcept = 0;
  virtual log_position base() const noexcept = 0;
  virtual log_index fits(log_index, log_index, std::uint64_t) const noexcept = 0;
  virtual std::uint64_t bytes_of(log_index, log_index) const noexcept = 0;
  virtual std::optional<basic_configuration<N>> configuration_before(log_index) const noexcept = 0;
  virtual std::optional<basic_snapshot_info<N>> snapshot() const noexcept = 0;

 protected:
  ~basic_storage() = default;
};
using storage = basic_storage<max_group_size>;
template <class Config>
struct traced : Config {
  using storage = basic_storage<member_capacity_of<Config>>;
};

/// Opens messages to look at them, whatever is on disk: they are not sent.
class opener : completes_writes {
 public:
  opener() = default;
  explicit opener(life of) noexcept : writes_(of) {}

  template <class Message>
  Message const& open(sealed<Message> const& m) noexcept {
    while (writes_.latest().sequence < m.needs().sequence) {
      writes_.persisted(complete(writes_.issue()));
    }
    return *m.open(writes_.upto());
  }
  static persisted as_persisted(write_id id) noexcept { return {complete(id)}; }

 private:
  write_ledger writes_;
};

/// A host whose core's effects become lines, `say(text)`, before they go on to the `Next` host.
template <class Say, class Next, std::size_t N = max_group_size>
struct telling_host {
  basic_storage<N> const& log;
  opener& messages;
  Say say;
  Next& next;
  bool tells;

  basic_storage<N> const& storage() noexcept { return log; }
  void write(basic_log_batch<N> const& b, write_id id) noexcept {
    if (tells)
      say("writes " + to_text(basic_written<N>{id, b.hard, b.truncate_from, b.entries, b.skip,
                                               b.who, b.chunk}));
    next.write(b, id);
  }
  void send(node_id to, sealed<raft::basic_message<N>> const& m) noexcept {
    if (tells) {
      basic_sent<N> const what{to, m.needs(), messages.open(m)};
      say("sends " + to_text(what) + encoded(what));  // the text does not show every field
    }
    next.send(to, m);
  }
  void decided(log_index upto) noexcept {
    if (tells) say("decides " + std::to_string(upto.value));
    next.decided(upto);
  }
  void stopped(error why) noexcept {
    if (tells) say("stops: " + to_text(why));
    next.stopped(why);
  }
  void appended(ticket id, log_position first) noexcept {
    if (tells) say("appends " + to_text(std::pair{id, first}));
    next.appended(id, first);
  }
  void refused(ticket id, refusal reason, std::optional<node_id> leader,
               error const& why) noexcept {
    if (tells) say("refuses " + to_text(raft_trace::refused{id, reason, leader}));
    detail::refuse(next, id, {reason, why}, leader);
  }
  void read_ready(ticket id, log_index at) noexcept {
    if (tells) say("reads " + to_text(std::pair{id, at}));
    next.read_ready(id, at);
  }
  void read_failed(ticket id, refusal reason, std::optional<node_id> leader,
                   error const& why) noexcept {
    if (tells) say("refuses to read " + to_text(raft_trace::refused{id, reason, leader}));
    detail::refuse_read(next, id, {reason, why}, leader);
  }
  void leader_changed([[maybe_unused]] leadership const& now) noexcept {
    if constexpr (detail::hears_leader_changes<Next>) next.leader_changed(now);
  }
  void members_changed([[maybe_unused]] basic_configuration<N> const& now,
                       [[maybe_unused]] bool is_committed) noexcept {
    if constexpr (detail::hears_members<Next, N>) next.members_changed(now, is_committed);
  }
  void message_dropped(node_id from, error const& why) noexcept {
    detail::report_drop(next, from, why);
  }
  bool may_commit() noexcept { return told(raft::may_commit(next), commit_veto); }
  bool may_campaign() noexcept {
    if constexpr (requires { next.may_campaign(); })
      return told(next.may_campaign(), campaign_veto);
    return true;
  }

 private:
  bool told(bool is_allowed, char const* veto) noexcept {
    if (tells && !is_allowed) say(veto);
    return is_allowed;
  }
};

template <class Say, class Next, std::size_t N>
telling_host(basic_storage<N> const&, opener&, Say, Next&, bool) -> telling_host<Say, Next, N>;

/// Hears everything, and does nothing.
struct nobody {
  void write(auto const&...) noexcept {}
  void send(auto const&...) noexcept {}
  void decided(auto const&...) noexcept {}
  void stopped(auto const&...) noexcept {}
  void appended(auto const&...) noexcept {}
  void refused(auto const&...) noexcept {}
  void read_ready(auto const&...) noexcept {}
  void read_failed(auto const&...) noexcept {}
};

/// Of an event that not every protocol has.
template <class Core, class Event>
concept takes = requires(Core core, Event const& event, instant now, host_archetype<Core>& host) {
  core.step(event, now, host);
};

/// Steps cores through a trace. After a difference the rest of the step gets empty answers.
template <class Config, std::size_t N = member_capacity_of<Config>>
class player final : public basic_storage<N> {
  using core = raft::core<traced<Config>>;

 public:
  explicit player(std::span<std::string const> lines) : lines_(lines) {}

  /// The number of the first line that differs, from 1 on; 0 where none does.
  std::size_t play() {
    while (at_ < lines_.size() && wrong_ == 0) {
      std::string_view const line = lines_[at_++];
      node_ = line.substr(0, line.find(' ') + 1);
      std::string_view const rest = line.substr(node_.size());
      auto const told = decoded<basic_event<N>>(line);
      if (!told || !rest.starts_with("at ")) return at_;
      instant const now{std::strtoull(rest.data() + 3, nullptr, 10)};
      std::visit([&](auto const& e) { play(e, now); }, *told);
    }
    return wrong_;
  }

 private:
  struct node {
    core raft;
    opener messages;
  };

  void play(basic_start<N> const& e, instant now) {
    auto const made =
        core::start(e.options, {e.life, e.hard, e.base, e.runs, e.configurations, e.commit}, now);
    if (!made) return differ();
    nodes_[std::string(node_)] = {*made, opener{e.life}};
  }
  void play(write_done const& e, instant now) { step(opener::as_persisted(e.id), now); }
  void play(basic_message_came<N> const& e, instant now) {
    step(received<raft::basic_message<N>>{e.from, e.message, e.entries, e.bytes}, now);
  }
  void play(propose const& e, instant now) { e.count != 0 ? step(e, now) : differ(); }
  void play(commit_noticed const& e, instant now) { step(typename core::commit_notice{e.at}, now); }
  void play(commits_allowed, instant now) { step(typename core::commit_allowed{}, now); }
  void play(auto const& e, instant now) { step(e, now); }

  struct recorded_host : nobody {
    player const& of;
    bool may_commit() const noexcept { return !is_next(commit_veto); }
    bool may_campaign() const noexcept { return !is_next(campaign_veto); }
    bool is_next(char const* text) const noexcept {
      return of.at_ < of.lines_.size() && of.lines_[of.at_].ends_with(text);
    }
  };

  void step(auto const& e, instant now) {
    auto const found = nodes_.find(std::string(node_));
    if (found == nodes_.end()) return differ();
    recorded_host next{{}, *this};
    telling_host host{*this, found->second.messages,
                      [this](std::string const& text) { expect(text); }, next, true};
    if constexpr (takes<core, std::remove_cvref_t<decltype(e)>>) {
      found->second.raft.step(e, now, host);
    } else {
      differ();
    }
  }

  void differ() const noexcept {
    if (wrong_ == 0) wrong_ = at_;
  }
  std::string_view next_line() const noexcept {
    return ++at_ <= lines_.size() ? std::string_view(lines_[at_ - 1]) : std::string_view{};
  }
  void expect(std::string const& text) const noexcept {
    if (next_line() != std::string(node_) + text) differ();
  }
  template <class Answer, class... Numbers>
  Answer answer(char const* what, Numbers... numbers) const noexcept {
    std::string_view const line = next_line();
    auto const read = decoded<Answer>(line);
    if (!read || !line.starts_with(std::string(node_) + asked(what, numbers...) + ' ')) differ();
    return read.value_or(Answer{});
  }
  std::optional<entry_run> run_at(log_index i) const noexcept override {
    return answer<std::optional<entry_run>>("run_at", i.value);
  }
  log_position base() const noexcept override { return answer<log_position>("base"); }
  log_index fits(log_index first, log_index last, std::uint64_t bytes) const noexcept override {
    return answer<log_index>("fits", first.value, last.value, bytes);
  }
  std::uint64_t bytes_of(log_index first, log_index last) const noexcept override {
    return answer<std::uint64_t>("bytes_of", first.value, last.value);
  }
  std::optional<basic_configuration<N>> configuration_before(log_index i) const noexcept override {
    auto const held =
        answer<std::optional<basic_configuration<N>>>("configuration_before", i.value);
    return held ? held : basic_configuration<N>{};
  }
  std::optional<basic_snapshot_info<N>> snapshot() const noexcept override {
    return answer<std::optional<basic_snapshot_info<N>>>("snapshot");
  }

  std::span<std::string const> lines_;
  std::map<std::string, node> nodes_;
  std::string_view node_;          // whose turn it is, with a space behind it
  mutable std::size_t at_ = 0;     // the next line
  mutable std::size_t wrong_ = 0;  // the first that differs
};

}  // namespace synod::inline SYNOD_ABI::raft_trace

namespace synod::inline SYNOD_ABI {

/// `raft::core<Config>`, with synod's own messages, which hands every line of its trace to
/// `Sink::line(std::string const&)`. For hosts it is the core itself. It allocates, and is made for
/// looking, not for speed. So are the cores of Paxos and Zab. Where the sink has `is_open()`, and
/// that is false from the start on, no line is made.
template <class Config, class Sink>
class traced_core : public raft::core<raft_trace::traced<Config>> {
  using core = raft::core<raft_trace::traced<Config>>;
  static constexpr std::size_t N = member_capacity_of<Config>;
  using any_event = raft_trace::basic_event<N>;

 public:
  using storage = typename Config::storage;

  static result<traced_core> start(raft::options const& chosen, basic_recovered_log<N> const& held,
                                   instant now) noexcept {
    result<core> const started = core::start(chosen, held, now);
    if (!started) return started.error();
    traced_core made;
    static_cast<core&>(made) = *started;
    made.messages_ = raft_trace::opener{held.life};
    if (!is_traced()) return made;
    made.tell(now,
              raft_trace::basic_start<N>{chosen,
                                         held.life,
                                         held.hard,
                                         held.base,
                                         {held.runs.begin(), held.runs.end()},
                                         {held.configurations.begin(), held.configurations.end()},
                                         held.commit});
    return made;
  }

  template <class Event, class Host>
    requires raft_trace::takes<core, Event>
  void step(Event const& event, instant now, Host& host) noexcept {
    if (is_traced()) tell(now, as_event(event));
    reads const log{*this, host.storage()};
    raft_trace::telling_host outer{log, messages_, [this](std::string const& text) { line(text); },
                                   host, is_traced()};
    core::step(event, now, outer);
  }

 private:
  static any_event as_event(auto const& e) { return raft_trace::as_event<N>(e); }
  static any_event as_event(typename core::commit_notice const& e) {
    return raft_trace::commit_noticed{e.at};
  }
  static any_event as_event(typename core::commit_allowed) { return raft_trace::commits_allowed{}; }
  static bool is_traced() noexcept {
    if constexpr (requires { Sink::is_open(); }) return Sink::is_open();
    return true;
  }
  void line(std::string const& text) const {
    Sink::line(std::to_string(this->observe().options.self.value) + ' ' + text);
  }
  void tell(instant now, any_event const& event) const {
    line("at " + std::to_string(now.ns) + ' ' + raft_trace::event_names[event.index()] + ' ' +
         to_text(event) + raft_trace::encoded(event));
  }

  struct reads final : raft_trace::basic_storage<N> {
    reads(traced_core const& teller, typename Config::storage const& asked)
        : by(teller), log(asked) {}

    template <class Answer, class... Numbers>
    Answer say(char const* what, Answer const& answer, Numbers... asked) const {
      if (!is_traced()) return answer;
      by.line(raft_trace::asked(what, asked...) + ' ' + to_text(answer) +
              raft_trace::encoded(answer));
      return answer;
    }
    std::optional<entry_run> run_at(log_index i) const noexcept override {
      return say("run_at", log.run_at(i), i.value);
    }
    log_position base() const noexcept override { return say("base", log.base()); }
    log_index fits(log_index first, log_index last, std::uint64_t bytes) const noexcept override {
      return say("fits", log.fits(first, last, bytes), first.value, last.value, bytes);
    }
    std::uint64_t bytes_of(log_index first, log_index last) const noexcept override {
      return say("bytes_of", log.bytes_of(first, last), first.value, last.value);
    }
    std::optional<basic_configuration<N>> configuration_before(
        log_index i) const noexcept override {
      return say("configuration_before", log.configuration_before(i), i.value);
    }
    std::optional<basic_snapshot_info<N>> snapshot() const noexcept override {
      return say("snapshot", log.snapshot());
    }

    traced_core const& by;
    typename Config::storage const& log;
  };

  raft_trace::opener messages_;
};

namespace runtime {
template <class Config, class Sink>
struct widened<traced_core<Config, Sink>> : widened<raft::core<Config>> {
  using type = traced_core<wide_options<Config>, Sink>;
};
}  // namespace runtime

/// Steps cores of `Config` through a trace, of one node or of several. The number of the first line
/// that is not what a core does, from 1 on; 0 where there is none. Where it was told something
/// else, that is the first line that follows otherwise.
template <class Config>
std::size_t replay(std::span<std::string const> lines) {
  return raft_trace::player<Config>{lines}.play();
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
