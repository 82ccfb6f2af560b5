// SPDX-License-Identifier: BSL-1.0
// What the nodes of a CASPaxos register tell each other.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/caspaxos/configuration.hpp"
#include "synod/paxos/proposal.hpp"

namespace synod::inline SYNOD_ABI::caspaxos {

enum class phase : std::uint8_t { prepare, promise, accept, accepted, reject, epoch };

constexpr phase last_value(phase) noexcept { return phase::epoch; }
constexpr char const* name_of(phase which) noexcept {
  constexpr char const* names[] = {"prepare", "promise", "accept", "accepted", "reject", "epoch"};
  return names[static_cast<int>(which)];
}

/// | phase    | number                   | next                 | proposal                 |
/// |----------|--------------------------|----------------------|--------------------------|
/// | prepare  | of the new proposal      |                      | the one accepted, if any |
/// | promise  | the same                 |                      | the one accepted, if any |
/// | accept   | the same                 | prepared for as well | the one to accept        |
/// | accepted | the same                 | promised as well     |                          |
/// | reject   | the higher one, promised |                      |                          |
/// | epoch    |                          |                      | the one accepted, if any |
///
/// With the proposal of a `prepare`, an `accept` or an `epoch`, a node that is behind enters the
/// sender's epoch. One that is ahead answers every message with `epoch`.
template <std::regular Value>
struct message {
  caspaxos::phase phase = caspaxos::phase::prepare;
  proposal_number number;
  proposal_number next{};
  std::optional<paxos::proposal<versioned<Value>>> proposal{};
  configuration config{};  ///< the sender's

  friend constexpr bool operator==(message const&, message const&) = default;
};

/// Whether a node can be in this configuration with this proposal.
template <class Value>
constexpr bool is_possible(configuration const& config,
                           std::optional<paxos::proposal<versioned<Value>>> const& held) noexcept {
  if (!config.who.all_vote() || config.epoch > max_epoch) return false;
  if (!held) return config.epoch <= 1;
  auto const& successors = held->value.successors;
  return held->number.round >> 63 == 0 && (!successors || are_successors(*successors));
}

/// Whether a node can have sent it. Others are dropped, as if lost.
template <class Value>
constexpr bool is_possible(message<Value> const& m) noexcept {
  if (m.phase == phase::epoch) return is_possible(m.config, m.proposal);
  if (!m.number.is_possible() || m.config.epoch == 0) return false;
  if (m.phase == phase::accepted || m.phase == phase::reject) return true;
  if (!is_possible(m.config, m.proposal)) return false;
  if (m.phase == phase::prepare) return !m.proposal || m.proposal->number < m.number;
  if (m.phase != phase::accept) return m.phase == phase::promise;
  return m.proposal && m.proposal->number == m.number && m.next.is_possible() && m.next > m.number;
}

}  // namespace synod::inline SYNOD_ABI::caspaxos
