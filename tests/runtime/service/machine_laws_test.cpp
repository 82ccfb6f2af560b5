// SPDX-License-Identifier: BSL-1.0
#include "synod/sim/machine_laws.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <unordered_set>
#include <variant>
#include <vector>

#include "tests/support/catch.hpp"

namespace {

enum class mistake {
  none,
  global_in_answer,
  global_in_state,
  hidden_member,
  bad_call,
  bad_answer,
  bad_state,
  question_writes,
  never_expires,
  takes_any_first,
  throws
};
mistake made = mistake::none;
std::uint64_t global = 0;

enum class color : std::uint8_t { red, green, added_later };
constexpr color last_value(color) { return color::green; }

/// Only its elements become bytes.
struct counted_colors : std::vector<color> {
  counted_colors() = default;
  int hidden = 0;
  friend auto synod_unstored(counted_colors const&) {
    return synod::unstored<&counted_colors::hidden>{};
  }
};

struct paint {
  color with = color::red;
};
struct look {};

struct wall {
  using calls = synod::calls<paint, look>;
  counted_colors coats;
  std::uint64_t number = 0;
  std::optional<synod::instant> dries;
  std::unordered_set<std::uint64_t> painters;

  color apply(synod::context const& in, paint const& p) {
    coats.push_back(made == mistake::bad_state ? color::added_later : p.with);
    dries = in.now + synod::seconds(1);
    painters.insert(in.session.value);
    if (made == mistake::takes_any_first) number = *painters.begin();
    if (made == mistake::global_in_state) number = ++global;
    if (made == mistake::hidden_member && ++coats.hidden == 3) ++number;
    if (made == mistake::throws && coats.size() == 2) throw std::length_error("too thick");
    return made == mistake::bad_answer ? color::added_later : p.with;
  }
  synod::blocking<std::uint64_t> query(look const&) const {
    if (dries) return synod::not_yet;
    if (made == mistake::question_writes) ++const_cast<wall*>(this)->number;
    return made == mistake::global_in_answer ? ++global : number;
  }
  std::optional<synod::instant> next_deadline() const { return dries; }
  void expire(synod::instant) {
    if (made != mistake::never_expires) dries.reset();
  }
};

std::variant<paint, look> any(synod::splitmix64& random) {
  if (random.below(2) == 0) return look{};
  return paint{made == mistake::bad_call ? color::added_later : color::green};
}

}  // namespace

TEST_CASE("each broken law is named, with the calls that led to it") {
  auto const finds = [](mistake one, char const* law, char const* step) {
    made = one;
    auto const found = synod::check_laws<wall>(any);
    INFO(found);
    CHECK_FALSE(found);
    CHECK(found.broken.starts_with(law));
    CHECK(found.steps.find(step) != std::string::npos);
  };
  finds(mistake::global_in_answer, "the same calls give different responses", "look{}");
  finds(mistake::global_in_state, "the same calls give different states", "paint{1}");
  finds(mistake::hidden_member, "something is missing in the bytes", "paint{1}");
  finds(mistake::takes_any_first,
        "something is missing in the bytes of a snapshot or a call, or the order", "paint{1}");
  finds(mistake::bad_call, "a call cannot be read back", "paint{2}");
  finds(mistake::bad_answer, "an answer cannot be read back", "paint{1}");
  finds(mistake::bad_state, "a snapshot cannot be read back", "paint{1}");
  finds(mistake::question_writes, "a query changes the state", "look{}");
  finds(mistake::never_expires, "expire removed nothing", "expire");
  finds(mistake::throws, "an exception leaves the machine: paint{1} throws too thick", "paint{1}");
  made = mistake::none;
  CHECK(synod::check_laws<wall>(any));
}

namespace transaction_laws_test {

enum class flaw : std::uint8_t { none, abort_forgets, rejection_changes, abort_throws, hold_stays };
struct reserve {
  int count = 0;
};
template <flaw Flaw>
struct stock {
  using calls = synod::calls<reserve>;
  std::map<int, int> reserved;
  bool is_held = false;  // only `prepare` reads it

  int apply(reserve const& call) { return reserved[call.count] += call.count; }
  bool prepare(synod::transaction /*id*/, reserve const& call) {
    if (is_held) return false;
    is_held = call.count % 2 == 0;
    if (call.count % 2 == 0 || Flaw == flaw::rejection_changes) apply(call);
    return call.count % 2 == 0;
  }
  void commit(synod::transaction /*id*/, reserve const& /*call*/) { is_held = false; }
  void abort(synod::transaction /*id*/, reserve const& call) {
    if (Flaw == flaw::abort_throws) throw std::runtime_error("no way back");
    if (Flaw != flaw::abort_forgets) reserved[call.count] -= call.count;
    is_held = Flaw == flaw::hold_stays;
  }
};
template <flaw Flaw>
std::string broken_law() {
  auto const draw = [](synod::splitmix64& random) {
    return reserve{static_cast<int>(random.below(6))};
  };
  return synod::check_laws<stock<Flaw>>(draw, 20).broken;
}

TEST_CASE("the laws include that a transaction leaves no trace unless it commits") {
  CHECK(broken_law<flaw::none>().empty());
  CHECK(broken_law<flaw::abort_forgets>().starts_with("a response shows a `prepare`"));
  CHECK(broken_law<flaw::rejection_changes>().starts_with("a response shows a `prepare`"));
  CHECK(broken_law<flaw::hold_stays>().starts_with("a vote shows a `prepare`"));
  CHECK(broken_law<flaw::abort_throws>().find("`abort` throws no way back") != std::string::npos);
}

}  // namespace transaction_laws_test
