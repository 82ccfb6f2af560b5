// SPDX-License-Identifier: BSL-1.0
// A CASPaxos register as a program uses it: the core over a transport and a store.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <source_location>
#include <utility>
#include <vector>

#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/reply.hpp"
#include "synod/base/result.hpp"
#include "synod/caspaxos/core.hpp"
#include "synod/consensus/detail/record_store.hpp"
#include "synod/replica/detail/record_host.hpp"

namespace synod::inline SYNOD_ABI::caspaxos {

/// One node of a register that a group of nodes shares. It has no thread and no clock: the program
/// passes in messages and the time. The store (`record_store`) and what it is told to send by must
/// live as long.
///
/// Changes made at one node take effect in their order; those that come while others are under way
/// go together, with the next round trip. Those of different nodes get in each other's way: it is
/// fastest where one node makes most of them. The value travels whole with every round trip.
template <std::regular Value, class Store, class Transport, class Quorum = majority>
class replicated_register {
 public:
  using message = caspaxos::message<Value>;
  /// From the value to the next one. May be called several times and takes effect once at most; it
  /// must not throw, and changes nothing else.
  using change_function = std::function<Value(Value const&)>;
  /// Called once, with the value after the change, or with why there is none. It may ask again.
  using answer_function = std::function<void(reply<Value> const&)>;

  /// Starts a founder of a new register, once, on an empty store. Never call it because `start`
  /// has failed. Errors: those of the store, and of `core::bootstrap`.
  static result<replicated_register> bootstrap(options const& o, Store& store, Transport net,
                                               instant now) {
    auto made = host::start(o, store, std::move(net), now, &core::bootstrap);
    if (!made) return made.error();
    replicated_register founder{std::move(made).value()};
    founder.host_.step(bootstrapped{}, now, sink{founder});
    if (founder.stopped().code != errc::ok) return founder.stopped();
    return founder;
  }
  /// Restarts a node, or starts one that `joins`. Errors: those of the store, and of `core::start`.
  static result<replicated_register> start(options const& o, Store& store, Transport net,
                                           instant now) {
    auto made = host::start(o, store, std::move(net), now);
    if (!made) return made.error();
    return replicated_register{std::move(made).value()};
  }

  /// Changes the register, after the changes that wait already. `timeout` is how long the client
  /// waits, longer only where changes that go with it have more; then the answer is `timed_out` (it
  /// never takes effect) or `unknown`. At a node that is no acceptor it waits until that is one.
  void change(change_function by, answer_function told, duration timeout, instant now) {
    add({std::move(by), std::move(told), now + timeout}, now);
  }
  /// The value: as changed by nothing, and like every change in one order with all others.
  void read(answer_function told, duration timeout, instant now) {
    change([](Value const& value) { return value; }, std::move(told), timeout, now);
  }

  /// Makes `who`, 1 to 7 voters, the acceptors; at any node, and in four round trips. Newcomers run
  /// with `options::joins`. Nothing changes unless a quorum of each list and every newcomer
  /// answer. Done, with the value: the others may be switched off. `unknown`: ask again before
  /// that.
  void change_members(membership const& who, answer_function told, duration timeout, instant now,
                      std::source_location by = std::source_location::current()) {
    SYNOD_EXPECTS_OF(by, who.all_vote(),
                     "change_members: there must be at least one node, and all must be voters");
    add({{}, std::move(told), now + timeout, who}, now);
  }
  /// Ends the register for good, which takes a quorum: later changes are `not_running`. Done, with
  /// `Value{}`, only once every acceptor has the tombstone: then the stores may be removed. After
  /// any other answer, ask again. Four round trips. To use the name again, see `options::age`.
  void erase(answer_function told, duration timeout, instant now) {
    add({{}, std::move(told), now + timeout, membership{}}, now);
  }
  /// The acceptors, and whether the register is erased, as far as this node has heard.
  configuration const& config() const& noexcept { return host_.core().config(); }
  configuration config() const&& { return host_.core().config(); }

  /// A message of another node.
  void receive(node_id from, message const& what, instant now) {
    host_.step(received<message>{from, what}, now, sink{*this});
    settle(now);
  }
  /// At `next_deadline()`, and when the store has written.
  void poll(instant now) {
    host_.poll(now, sink{*this});
    settle(now);
  }
  std::optional<instant> next_deadline() const noexcept {
    std::optional<instant> const of_core = host_.core().next_deadline();
    return waiting_.empty() ? of_core : std::min(first_due_, of_core.value_or(first_due_));
  }

  /// Why it has stopped; errc::ok while it runs. It stops when its store fails or was lost,
  /// or when epochs end.
  error const& stopped() const& noexcept { return host_.stopped(); }
  error stopped() const&& { return host_.stopped(); }

 private:
  struct waiting {
    change_function by;
    answer_function told;
    instant until;
    std::optional<membership> members{};  // in place of `by`
  };
  // The changes that are made together, and what each made of the value when they were last tried.
  struct batch {
    std::vector<waiting> changes;
    std::vector<Value> values;
  };
  struct all_of {
    batch* what = nullptr;

    Value operator()(Value const& value) const {
      what->values.clear();
      for (waiting const& one : what->changes) {
        what->values.push_back(one.by(what->values.empty() ? value : what->values.back()));
      }
      return what->values.back();
    }
    friend bool operator==(all_of, all_of) = default;
  };
  using core = caspaxos::core<Value, all_of, Quorum>;
  static_assert(
      sizeof(typename synod::detail::record_host_finding<core, Store, Transport>::report) != 0);
  using host = record_host<core, Store, Transport>;
  struct sink {
    replicated_register& self;
    void decided(changed<Value> const& what) noexcept { self.answer_ = what.answer; }
  };

  explicit replicated_register(host made) : host_(std::move(made)) {}

  void add(waiting one, instant now) {
    if (waiting_.empty() || one.until < first_due_) first_due_ = one.until;
    waiting_.push_back(std::move(one));
    settle(now);
  }

  // Answers, and goes on with the changes that wait, also with those that an answer adds.
  void settle(instant now) {
    if (std::exchange(is_settling_, true)) return;
    struct finally {
      bool& flag;
      ~finally() { flag = false; }
    } const end{is_settling_};
    while (true) {
      if (answer_) {
        tell();
      } else if (!waiting_.empty() && first_due_ <= now) {
        expire(now);
      } else if (!waiting_.empty() && !host_.core().is_busy()) {
        begin_next(now);
      } else {
        return;
      }
    }
  }
  void tell() {
    reply<Value> const last = *std::exchange(answer_, std::nullopt);
    batch const made = std::exchange(*under_way_, {});
    for (std::size_t i = 0; i < made.changes.size(); ++i) {
      waiting const& one = made.changes[i];
      one.told(last.done() && !one.members ? reply<Value>{made.values[i]} : last);
    }
  }
  void expire(instant now) {
    std::vector<answer_function> late;
    for (waiting& one : std::exchange(waiting_, {})) {
      one.until <= now ? late.push_back(std::move(one.told)) : add(std::move(one), now);
    }
    for (answer_function const& told : late) told(call_status::timed_out);
  }
  // A change of the members goes alone.
  void begin_next(instant now) {
    std::optional<membership> const members = waiting_.front().members;
    auto end = waiting_.begin() + 1;
    while (!members && end != waiting_.end() && !end->members) ++end;
    under_way_->changes.assign(std::move_iterator{waiting_.begin()}, std::move_iterator{end});
    waiting_.erase(waiting_.begin(), end);
    instant until;
    for (waiting const& one : under_way_->changes) until = std::max(until, one.until);
    host_.step(typename core::request{{++asked_}, {under_way_.get()}, until, members}, now,
               sink{*this});
  }

  host host_;
  std::vector<waiting> waiting_;
  instant first_due_;                                             // none of them is due before
  std::unique_ptr<batch> under_way_ = std::make_unique<batch>();  // the core points to it
  std::optional<reply<Value>> answer_;                            // to what is under way
  std::uint64_t asked_ = 0;
  bool is_settling_ = false;
};

}  // namespace synod::inline SYNOD_ABI::caspaxos
