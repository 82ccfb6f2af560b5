// SPDX-License-Identifier: BSL-1.0
// Any bytes as a node list, a map, and requests to the metadata group: every resulting map is
// valid.
#include <cstdlib>

#include "synod/runtime/shard/map/metadata_state.hpp"

namespace {
using namespace synod::runtime::sharding;

void check_round_trip(shard_map const& map) {
  if (*decode_map(encode_map(map)) != map) std::abort();
}
std::optional<shard_map> map_of(std::string_view list) {
  std::vector<map_node> nodes;
  shard_map map;
  if (parse_nodes(list, nodes) || initial_map(nodes, 4, 2, map)) return std::nullopt;
  return map;
}
metadata_state three_nodes() {
  metadata::initialize const first{encode_map(*map_of("1=h:1,2=h:2,3=h:3"))};
  metadata_state state;
  state.apply({}, metadata::command_bytes(first), {});
  return state;
}
}  // namespace

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  byte_view bytes = std::as_bytes(std::span{data, size});
  if (auto const map = map_of({reinterpret_cast<char const*>(data), size})) check_round_trip(*map);
  if (auto const editor = map_editor::load(bytes)) check_round_trip(editor->map());

  static metadata_state const initial = three_nodes();
  metadata_state state = initial;
  while (auto const command = synod::decode_prefix<metadata::command>(bytes)) {
    state.apply({}, bytes.first(command->second), {});
    check_round_trip(state.editor()->map());
    bytes = bytes.subspan(command->second);
  }
  state.query(bytes, {});
  return 0;
}
