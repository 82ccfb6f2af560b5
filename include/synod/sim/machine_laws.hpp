// SPDX-License-Identifier: BSL-1.0
// The laws that every machine must keep, checked without a cluster.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/text_stream.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/reflect/print.hpp"
#include "synod/runtime/shard/machine/transaction_hooks.hpp"
#include "synod/sim/detail/caught_machine.hpp"

namespace synod::inline SYNOD_ABI {

/// What `check_laws` found: true where all laws held.
struct [[nodiscard]] law_report {
  std::string broken;  ///< the law, and what was seen; empty: none
  std::string steps;   ///< that led to it from the initial state, a line each

  explicit operator bool() const noexcept { return broken.empty(); }

  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, law_report const& one) {
    return out << one.steps.c_str() << (one ? "all laws hold" : one.broken.c_str()), out;
  }
};

namespace detail {

/// A value as another node gets it.
template <class T>
result<T> through_bytes(T const& value) {
  std::vector<std::byte> bytes(open_size(value));
  byte_writer to{bytes.data()};
  put_open(to, value);
  return decode_open<T>(bytes);
}

/// Four machines that take the same steps. The third is restored from a snapshot before each. The
/// fourth first prepares and aborts each command that can be part of a transaction.
template <class Machine>
class law_run {
 public:
  explicit law_run(Machine const& initial)
      : one_{initial}, twin_{initial}, restored_{initial}, aborted_{initial} {
    if constexpr (has_version<Machine>) in_.version = Machine::version;
    broken_law.clear();
  }

  law_report report;

  /// Other entries of the log go by, and between no time and a minute.
  void pass(splitmix64& random) {
    in_.index.value += 1 + random.below(3);
    in_.session = {1 + random.below(3)};
    in_.now = in_.now + milliseconds(random.below(std::uint64_t{1} << random.below(17)));
    if constexpr (expires<typed_machine<Machine>>) {
      if (is_expired(one_)) note("expire");
      step([&](caught& m) {
        if (is_expired(m)) m.expire(context{in_.index, in_.now, {}, in_.version});
        return m.next_deadline().value_or(instant{}).ns;
      });
    }
  }

  template <class... Calls>
  void call(std::variant<Calls...> const& any) {
    std::visit([this](auto const& one) { this->call(one); }, any);
  }
  template <class Call>
  void call(Call const& asked) {
    static_assert(
        call_of<Call, Machine>,
        "check_laws: the generator must return a call of the machine, or a std::variant of them");
    static_assert(expect_call<Machine, Call>());
    note(std::string{type_name<Call>()} + to_text(asked));
    auto const sent = through_bytes(asked);
    if (!sent) return unreadable("a call", sent.error());
    auto const ask = [&](caught& m) { return answer_to(m, &m == &restored_ ? *sent : asked); };
    if constexpr (question_of<Call, Machine>) {
      Machine const before = one_.machine;
      step(ask);
      expect_equal("a query changes the state", before, one_.machine);
    } else {
      if constexpr (runtime::sharding::transactional<Call, Machine>) prepare_and_abort(asked);
      step(ask);
    }
  }

 private:
  using caught = caught_machine<Machine>;

  template <class Call>
  void prepare_and_abort(Call const& call) {
    namespace sharding = runtime::sharding;
    has_aborted_ = true;
    auto const vote_of = [&](Machine& machine) {
      lease_scope const scope{machine};
      if constexpr (has_leases<Machine> && names_lease<Call>) {
        if (!in_.has_lease(call.lease)) return std::string{};
      }
      transaction const id{1, in_.index.value};
      auto const vote = sharding::call_prepare(machine, in_, id, call);
      if (vote.done()) sharding::call_hook<sharding::abort_hook>(machine, in_, id, call);
      return std::string{name_of(vote.status())};
    };
    auto const run = [&] {
      Machine untouched = one_.machine;
      expect_equal("a vote shows a `prepare` that was rejected or aborted", vote_of(untouched),
                   vote_of(aborted_.machine));
    };
    caught::template guard<void>(run, [] { return std::string{"`prepare` or `abort`"}; });
  }
  template <class Call>
  auto answer_to(caught& m, Call const& asked) const {
    if constexpr (command_of<Call, Machine>) {
      if constexpr (std::is_void_v<decltype(m.apply(in_, asked))>) {
        return m.apply(in_, asked), true;
      } else {
        return comparable(m.apply(in_, asked));
      }
    } else if constexpr (std::is_void_v<decltype(m.query(asked))>) {
      return m.query(asked), true;
    } else {
      return comparable(m.query(asked));
    }
  }
  /// Unwraps `blocking` and `fallible` into values that can be compared, printed and encoded.
  template <class Response>
  static auto comparable(Response const& response) {
    if constexpr (waits<Response>) {
      std::optional<decltype(comparable(*response.answer()))> value;
      if (response.answer()) value.emplace(comparable(*response.answer()));
      return value;
    } else if constexpr (std::is_same_v<Response, fallible<>>) {
      return std::string{name_of(response.status())};
    } else if constexpr (may_reject<Response>) {
      std::optional<typename without_rejection<Response>::type> value;
      if (response.status() == call_status::done) value.emplace(*response);
      return std::pair{std::string{name_of(response.status())}, value};
    } else {
      return response;
    }
  }
  bool is_expired(caught const& m) const {
    std::optional<instant> const due = m.next_deadline();
    return due && *due <= in_.now;
  }

  template <class Step>
  void step(Step const& take) {
    auto read = through_bytes(one_.machine);
    if (!read) return unreadable("a snapshot", read.error());
    restored_.machine = *std::move(read);

    auto const said = take(one_);
    auto const again = take(twin_);
    auto const after_snapshot = take(restored_);
    auto const after_aborts = take(aborted_);
    if (!broken_law.empty())
      return fail(std::exchange(broken_law, {}) + ": " + to_text(one_.machine));
    expect_equal("the same calls give different responses", said, again);
    expect_equal("the same calls give different states", one_.machine, twin_.machine);
    char const* const lost =
        "something is missing in the bytes of a snapshot or a call, or the order of an unordered "
        "container matters";
    expect_equal(lost, said, after_snapshot);
    expect_equal(lost, one_.machine, restored_.machine);
    // The states may differ, as by an entry that has its default value again.
    if (has_aborted_)
      expect_equal("a response shows a `prepare` that was rejected or aborted", said, after_aborts);
    if (auto const heard = through_bytes(said); !heard) unreadable("an answer", heard.error());
  }

  template <class T>
  void expect_equal(char const* law, T const& a, T const& b) {
    if (!synod::equal(a, b)) fail(std::string{law} + ": " + to_text(a) + " and " + to_text(b));
  }
  void unreadable(char const* what, error const& why) {
    fail(std::string{what} + " cannot be read back: " + why.what);
  }
  void fail(std::string law) {
    if (report) report.broken = std::move(law);
  }
  void note(std::string const& what) {
    report.steps += "index " + std::to_string(in_.index.value) + ", session " +
                    std::to_string(in_.session.value) + ", " +
                    std::to_string(in_.now.ns / 1'000'000) + " ms: " + what + "\n";
  }

  caught one_, twin_, restored_, aborted_;
  bool has_aborted_ = false;
  context in_{{3}, {}, {}};  // behind the entries that opened the sessions
};

}  // namespace detail

/// Checks what replication asks of a machine (machine/typed_machine.hpp):
/// - the same calls give the same answers and the same state;
/// - a machine that is restored from a snapshot goes on like the one that was saved;
/// - calls, answers and snapshots can be read back from their bytes;
/// - a question changes nothing;
/// - `abort` undoes `prepare`, and a `prepare` that rejects changes nothing, as far as responses
/// show;
/// - `expire` ends something when the deadline has come;
/// - no exception leaves it.
///
/// `commands(splitmix64&)` draws a call, as for `simulate`. Run n has n calls, so what is found
/// first is short. The runs are the same each time.
///
///     CHECK(synod::check_laws<accounts>(any_call));
template <class Machine, class Commands>
law_report check_laws(Commands commands, std::uint64_t runs = 100, Machine const& initial = {}) {
  static_assert(sizeof(detail::machine_report<Machine>) != 0);
  static_assert(sizeof(typed_machine<Machine>) != 0);  // says what is wrong with it
  splitmix64 random{1};
  for (std::uint64_t length = 1; length <= runs; ++length) {
    detail::law_run<Machine> run{initial};
    for (std::uint64_t i = 0; i < length; ++i) {
      run.pass(random);
      if (run.report) run.call(commands(random));
      if (!run.report) return run.report;
    }
  }
  return {};
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
