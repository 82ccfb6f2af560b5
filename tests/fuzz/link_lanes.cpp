// SPDX-License-Identifier: BSL-1.0
// The records of a link's lanes: any input is handled, and what is queued arrives whole and in
// order.
#include "synod/runtime/wire/link_lanes.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <span>
#include <vector>

namespace {

using namespace synod::adapters;
using synod::runtime::lane;
using bytes_view = std::span<std::byte const>;

struct link_end {
  peer_options options = {.max_frame_bytes = 1024, .fragment_bytes = 7};
  byte_buffer out = {};
  synod::runtime::link_lanes lanes{options, out};
  std::vector<std::byte> delivered = {};

  bool receive(bytes_view record) {
    return !lanes.receive(
        record, [] { return synod::instant{}; },
        [&](synod::runtime::frame_kind, bytes_view body) {
          delivered.insert(delivered.end(), body.begin(), body.end());
          return std::optional<synod::error>{};
        });
  }
  void send_to(link_end& other) {
    while (!out.empty()) {
      auto const frame = synod::runtime::scan_frame(out.bytes(), options.max_frame_bytes);
      if (!frame || frame->size == 0 || !other.receive(frame->body)) std::abort();
      out.drop_front(frame->size);
    }
  }
};

/// Each piece of the input is preceded by its length.
void for_each_piece(bytes_view input, auto const& each) {
  while (!input.empty()) {
    auto const size = std::min(std::to_integer<std::size_t>(input[0]), input.size() - 1);
    each(input.subspan(1, size));
    input = input.subspan(1 + size);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  bytes_view const input = std::as_bytes(std::span(data, size));
  link_end stranger;
  stranger.lanes.on_sent(lane::entries, 1, [] { return synod::instant{}; });
  bool is_open = true;
  for_each_piece(input, [&](bytes_view record) { is_open = is_open && stranger.receive(record); });

  link_end sender;
  link_end receiver;
  std::vector<std::byte> sent;
  for_each_piece(input, [&](bytes_view body) {
    synod::runtime::append_frame(sender.lanes.queue(lane::entries),
                                 synod::runtime::frame_kind::message, body);
    sender.lanes.on_queued(lane::entries, {});
    sent.insert(sent.end(), body.begin(), body.end());
  });
  while (!sender.out.empty()) {
    sender.send_to(receiver);
    receiver.send_to(sender);
  }
  if (receiver.delivered != sent) std::abort();
  return 0;
}
