// SPDX-License-Identifier: BSL-1.0
// The check of message policies names a field that is lost or narrowed.
#include "synod/raft/check_messages.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "synod/raft/message_fields.hpp"
#include "synod/text.hpp"
#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
using namespace synod;

namespace {

/// Keeps only the bits of `mask` in one of the numbers of `write_fields`.
struct lossy_policy {
  using message = std::vector<std::uint64_t>;
  static inline std::size_t field = 0;
  static inline std::uint64_t mask = 0;

  static message make(raft::message const& from) noexcept {
    message all;
    raft::write_fields(
        from, [&](std::uint64_t one) { all.push_back(all.size() == field ? one & mask : one); });
    return all;
  }
  static std::optional<raft::message> read(message const& all) noexcept {
    return raft::read_fields(all);
  }
};

std::string loss(std::size_t field, std::uint64_t mask) {
  lossy_policy::field = field;
  lossy_policy::mask = mask;
  return to_text(raft::check_messages<lossy_policy>());
}

struct raft_only_policy : raft::own_messages {
  static message make(message from) noexcept {
    if (from.type == raft::message_type::vote) from.who.reset();
    return from;
  }
};

}  // namespace

TEST_CASE("check_messages accepts policies that keep everything") {
  CHECK(raft::check_messages<raft::own_messages>());
  CHECK(raft::check_messages<raft::basic_own_messages<32>, 32>());
  CHECK(loss(0, ~std::uint64_t{0}) == "the message policy keeps every field");
}

TEST_CASE("check_messages names what is lost") {
  std::size_t field = 0;
  for (std::string const name : {"type", "yes", "kind", "count", "term", "position.index",
                                 "position.ballot", "entry_term", "commit", "number", "total"}) {
    CHECK(loss(field, 0).starts_with("the message policy loses `" + name + "` of "));
    if (field >= 3)
      CHECK(loss(field, field == 3 ? 0xffff : 0xffffffff).find(name) != std::string::npos);
    ++field;
  }
  CHECK(loss(11, 0) == "the message policy loses all of vote");
  CHECK(loss(12, 0xffffffff) == "the message policy loses `who` of vote");
  for (std::uint64_t flag = 1; flag < 128; flag *= 2) {
    bool is_noticed = false;
    for (std::size_t const member : {13U, 15U, 17U})
      is_noticed |= loss(member, ~flag).find("`who`") != std::string::npos;
    CHECK(is_noticed);
  }
}

TEST_CASE("a policy for Raft alone may omit what only Paxos and Zab use") {
  CHECK(raft::check_messages<raft_only_policy>(raft::used_by::raft));
  CHECK_FALSE(raft::check_messages<raft_only_policy>());
}
// NOLINTEND(bugprone-chained-comparison)
