// SPDX-License-Identifier: BSL-1.0
#include "synod/runtime/wire/shared_checksum.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "tests/support/catch.hpp"

namespace shared_checksum_test {

TEST_CASE("a shared checksum is reused only for the same fields and the same tail") {
  namespace wire = synod::adapters;
  synod::runtime::shared_checksum shared;
  auto const is_valid = [&](std::uint64_t field, std::span<std::byte const> tail) {
    wire::byte_buffer out;
    shared.seal(
        synod::runtime::append_unsealed(out, synod::runtime::frame_kind::message, tail, field),
        tail);
    return static_cast<bool>(synod::runtime::scan_frame(out.bytes(), 1 << 20));
  };
  std::vector<std::byte> one(8192);
  std::vector<std::byte> const other(8192, std::byte{1});
  CHECK(is_valid(1, one));
  CHECK(is_valid(1, one));
  CHECK(is_valid(2, one));
  CHECK(is_valid(2, other));
  CHECK(is_valid(2, std::span{other}.first(5000)));
  CHECK(is_valid(2, one));
  one.back() = std::byte{1};  // not hashed again, and so rejected by the receiver
  CHECK_FALSE(is_valid(2, one));
}

}  // namespace shared_checksum_test
