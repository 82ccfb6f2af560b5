// SPDX-License-Identifier: BSL-1.0
// What a node of a CASPaxos register keeps on its disk.
// Its names are public; its path is not.
#pragma once

#include <array>
#include <concepts>
#include <optional>
#include <variant>

#include "synod/base/detail/abi.hpp"
#include "synod/caspaxos/configuration.hpp"
#include "synod/paxos/acceptor.hpp"
#include "synod/paxos/proposal.hpp"

namespace synod::inline SYNOD_ABI::caspaxos {

/// An acceptor and its configuration. The number of the alternative in `held` is the version of the
/// format. 0 and 1 are encoded like an optional proposal, as programs without epochs write and read
/// it; these refuse 2.
template <std::regular Value>
struct record {
  struct without_epoch {
    proposal_number number;
    Value value{};
    std::array<proposal_number, max_group_size> changed_in{};

    friend constexpr bool operator==(without_epoch const&, without_epoch const&) = default;
  };
  struct with_epoch {
    std::optional<paxos::proposal<versioned<Value>>> accepted;
    configuration config;

    friend constexpr bool operator==(with_epoch const&, with_epoch const&) = default;
  };

  proposal_number promised{};
  std::variant<std::monostate, without_epoch, with_epoch> held{};

  /// In the oldest format that holds it. `is_implied`: the node has founded `config`, at age 0.
  static constexpr record of(paxos::acceptor<versioned<Value>> const& state,
                             configuration const& config, bool is_implied) noexcept {
    auto const& last = state.accepted;
    if (!is_implied || state.promised == proposal_number{} || (last && last->value.successors)) {
      return {state.promised, with_epoch{last, config}};
    }
    if (!last) return {state.promised};
    return {state.promised, without_epoch{last->number, last->value.value, last->value.changed_in}};
  }

  constexpr paxos::acceptor<versioned<Value>> acceptor() const noexcept {
    if (auto const* const all = std::get_if<with_epoch>(&held)) return {promised, all->accepted};
    auto const* const last = std::get_if<without_epoch>(&held);
    if (last == nullptr) return {promised, std::nullopt};
    return {promised,
            paxos::proposal<versioned<Value>>{last->number, {last->value, last->changed_in}}};
  }
  /// Whether it leaves the list of the acceptors to the options of a founder.
  constexpr bool implies_founders() const noexcept {
    return !std::holds_alternative<with_epoch>(held) && *this != record{};
  }
  /// Of epoch 0 where nothing was written yet.
  constexpr configuration config(membership const& founders) const noexcept {
    if (auto const* const all = std::get_if<with_epoch>(&held)) return all->config;
    return implies_founders() ? configuration{0, 1, founders} : configuration{};
  }

  friend constexpr bool operator==(record const&, record const&) = default;
};

}  // namespace synod::inline SYNOD_ABI::caspaxos
