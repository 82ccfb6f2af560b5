// SPDX-License-Identifier: BSL-1.0
// Finds a keyed call that touches the state of another key.
//
// Such a call gives different responses on two models: one state machine that executes all
// commands, and one for each key that executes only that key's. Neither depends on where keys are
// placed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/shard/transactions/call_observer.hpp"
#include "synod/runtime/wire/single_line.hpp"
#include "synod/service/detail/service_options.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class key_check final : public call_observer {
 public:
  explicit key_check(any_machine const& initial) : initial_(initial), all_(initial) {}

  /// Throws `service_error`.
  void on_call(keyed_bytes const& one) override {
    history_.push_back(
        {std::string{one.key}, one.type, one.is_query, {one.call.begin(), one.call.end()}});
    std::size_t const last = history_.size() - 1;
    any_machine& own = by_key_.try_emplace(history_.back().key, initial_).first->second;
    std::vector<std::byte> const alone = run(own, last);
    // The keys of synod's own machines share revisions, versions and IDs by design.
    if (run(all_, last) != alone && !one.type.starts_with("synod::")) {
      throw service_error{text_of(history_[first_influence(alone)]) + " changes the response to " +
                          text_of(history_.back()) +
                          ", so one of them touches another key's state. Use transact, with one "
                          "participant for each key"};
    }
    if (one.is_query) history_.pop_back();
  }

 private:
  struct issued_call {
    std::string key;
    std::string_view type;
    bool is_query;
    std::vector<std::byte> bytes;
  };

  static std::string text_of(issued_call const& one) {
    return std::string{one.type} + " with the key '" + runtime::single_line(one.key) + "'";
  }
  std::vector<std::byte> run(any_machine& model, std::size_t place) {
    issued_call const& one = history_[place];
    std::size_t const size = one.is_query ? model.query(one.bytes, response_)
                                          : model.apply(log_index{place + 1}, one.bytes, response_);
    if (size > response_.size()) return {};  // also if a query blocks
    return {response_.data(), response_.data() + size};
  }
  /// Bisects for a command of another key from which on the last call's response is not `alone`.
  std::size_t first_influence(std::vector<std::byte> const& alone) {
    std::size_t const last = history_.size() - 1;
    std::size_t harmless = 0;
    for (std::size_t harmful = last; harmless + 1 < harmful;) {
      std::size_t const middle = (harmless + harmful) / 2;
      any_machine model = initial_;
      for (std::size_t place = 0; place < last; ++place) {
        if (place < middle || history_[place].key == history_[last].key) run(model, place);
      }
      (run(model, last) == alone ? harmless : harmful) = middle;
    }
    return harmless;
  }

  any_machine initial_;
  any_machine all_;
  std::map<std::string, any_machine> by_key_;
  std::vector<issued_call> history_;
  std::vector<std::byte> response_ = std::vector<std::byte>(std::size_t{1} << 20);
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
