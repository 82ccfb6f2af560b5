// SPDX-License-Identifier: BSL-1.0
// A map of records for the simulated machines. In their second version, the records have another
// member, which a migration fills, and the machine reads the calendar.
#pragma once

#include <cstdint>
#include <map>
#include <stdexcept>

#include "synod/machine/calendar.hpp"
#include "synod/machine/detail/logged_date.hpp"

// Outside of `synod`, whose own types neither grow nor have names.
namespace sim_records {

using synod::calendar, synod::calendar_time, synod::detail::date_use;

struct first_record {
  static constexpr std::uint32_t version = 0;
  static constexpr date_use dates = date_use::none;

  std::uint64_t token = 0;
};
struct grown_record {
  static constexpr std::uint32_t version = 1;
  static constexpr date_use dates = date_use::queries;
  static constexpr std::uint64_t unset = 7;

  std::uint64_t token = 0;
  std::uint64_t complement = unset;
  calendar_time written{};
};
template <class Record>
using record_map = std::map<std::uint8_t, Record>;

inline void write_record(record_map<first_record>& all, std::uint32_t /*version*/,
                         std::uint64_t token, bool /*is_restored*/ = false) {
  all[static_cast<std::uint8_t>(token % 4)] = {token};
}
/// It also fills the new members before they are in force; the upgrade must reset those.
inline void write_record(record_map<grown_record>& all, std::uint32_t version, std::uint64_t token,
                         bool is_restored = false) {
  calendar_time const now = calendar{}.now();
  for (auto const& [key, each] : all) {
    if (version != 0 && each.complement != ~each.token) throw std::logic_error("no migration");
    if (version != 0 && !is_restored && now < each.written)
      throw std::logic_error("the date has gone back");
  }
  all[static_cast<std::uint8_t>(token % 4)] = {token, version != 0 ? ~token : token, now};
}

inline void migrate_records(record_map<first_record>& /*all*/) {}
inline void migrate_records(record_map<grown_record>& all) {
  for (auto& [key, each] : all) {
    if (each.complement != grown_record::unset) throw std::logic_error("a member was not reset");
    each.complement = ~each.token;
  }
}

}  // namespace sim_records
