// SPDX-License-Identifier: BSL-1.0
// Bytes from another node, or from anybody who found the port: every frame is read, or refused at a
// place within the bytes; what was read is written so that it reads the same, and judged.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>

#include "synod/raft/description.hpp"
#include "synod/reflect/equality.hpp"
#include "synod/replica/detail/commit_notices.hpp"
#include "synod/runtime/wire/peer_frames.hpp"
#include "synod/wire/detail/peer_address.hpp"
#include "synod/wire/detail/peer_hello.hpp"

namespace {

using namespace synod;
using namespace synod::adapters;

void check(bool condition) {
  if (!condition) std::abort();
}

template <class... Values>
void comes_back(std::span<std::byte const> frame, synod::runtime::frame_kind kind,
                std::span<std::byte const> tail, Values const&... values) {
  byte_buffer again;
  synod::runtime::append_frame(again, kind, tail, values...);
  check(std::equal(frame.begin(), frame.end(), again.bytes().begin(), again.bytes().end()));
}

std::span<std::byte const> body_of(byte_buffer const& frame) {
  return synod::runtime::scan_frame(frame.bytes(), frame.bytes().size()).value().body;
}

void read(std::span<std::byte const> frame, synod::runtime::scanned_frame const& found) {
  switch (found.kind) {
    case synod::runtime::frame_kind::hello:
      (void)read_hello(found.body);
      if (auto const hello = decode<peer_hello>(found.body)) {
        comes_back(frame, found.kind, {}, *hello);
        peer_identity const self{"blue", {2}, {1}, 3, 4, ""};
        if (auto const why = judge(*hello, self, {}, known_peer{})) {
          check(to_text(*why).size() < 400);
        }
      }
      break;
    case synod::runtime::frame_kind::refusal:
      if (auto const why = decode<peer_refusal>(found.body)) {
        comes_back(frame, found.kind, {}, *why);
        check(to_text(*why).size() < 400);
      }
      break;
    case synod::runtime::frame_kind::message:
      if (auto const in = synod::runtime::read_message<raft::message>(found.body)) {
        byte_buffer again;
        synod::runtime::append_frame(again, found.kind, in->entries.bytes, in->entries.entries,
                                     in->message);
        auto const same = synod::runtime::read_message<raft::message>(body_of(again)).value();
        check(same.message == in->message && same.entries.entries == in->entries.entries);
        std::size_t walked = 0;
        for (payload_reader entries(in->entries); !entries.done();) {
          walked += framed_bytes(entries.next().size());
        }
        check(in->entries.entries == 0 || walked == in->entries.bytes.size());
      } else {
        check(in.error().place <= found.body.size());
      }
      break;
    case synod::runtime::frame_kind::forwarded:
      if (auto const in = read_forwarded(found.body)) {
        byte_buffer again;
        synod::runtime::append_frame(again, found.kind, in->bytes, in->what);
        auto const same = read_forwarded(body_of(again)).value();
        check(equal(same.what, in->what) && same.bytes.size() == in->bytes.size());
        if (auto const at = synod::detail::decode_commit(in->bytes)) {
          check(std::ranges::equal(synod::detail::encode_commit(*at), in->bytes));
        }
      }
      break;
    case synod::runtime::frame_kind::ready:
    case synod::runtime::frame_kind::alive: break;
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  auto bytes = std::as_bytes(std::span(data, size));
  constexpr std::size_t limit = 2048;
  for (auto rest = bytes; !rest.empty();) {
    auto const found = synod::runtime::scan_frame(rest, limit);
    if (!found) check(found.error().place <= rest.size());
    if (!found || found->size == 0) {
      check(!found || found->needed > rest.size());
      check(!found || found->needed <= frame_overhead + limit);
      break;
    }
    check(found->size <= rest.size());
    read(rest.first(found->size), *found);
    rest = rest.subspan(found->size);
  }
  // Checksums are hard to guess: the rest once more as the inside of a frame.
  if (!bytes.empty()) {
    auto const kind =
        static_cast<synod::runtime::frame_kind>(std::to_integer<int>(bytes[0]) % 6 + 1);
    byte_buffer out;
    synod::runtime::append_frame(out, kind, bytes.subspan(1));
    if (auto const found = synod::runtime::scan_frame(out.bytes(), limit);
        found && found->size != 0) {
      read(out.bytes(), *found);
    }
  }
  auto const address = parse_peer_address({reinterpret_cast<char const*>(data), size});
  if (address) {
    check(parse_peer_address(to_text(*address)).value() == *address);
  } else {
    check(address.error().place <= size);
  }
  return 0;
}
