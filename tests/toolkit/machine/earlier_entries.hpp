// SPDX-License-Identifier: BSL-1.0
// Writes the calls and announcements that logs hold from before schemas. Replicas still apply them.
#pragma once

#include <cstddef>
#include <span>
#include <utility>
#include <vector>

#include "synod/machine/detail/append.hpp"
#include "synod/machine/typed_machine.hpp"

namespace synod::test {

/// A call without the last members that have their default values.
template <class Machine, class Call>
std::vector<std::byte> trimmed_call(Call const& call) {
  std::vector<std::byte> encoded(typed_machine<Machine>::whole_call_size(call));
  (void)typed_machine<Machine>::encode_whole_call(call, encoded);  // for its number
  encoded.resize(sizeof(detail::call_number) + detail::open_size(call));
  detail::byte_writer to{encoded.data() + sizeof(detail::call_number)};
  detail::put_open(to, call);
  return encoded;
}

/// Empty unless the command is an announcement.
inline std::vector<std::byte> without_schemas(std::span<std::byte const> command) {
  std::vector<std::byte> encoded;
  if (detail::number_of_call(command) != detail::announcement_number) return encoded;
  detail::byte_reader from{command.subspan(sizeof(detail::call_number))};
  version_announcement news;
  if (!from.get(news)) return encoded;
  detail::drop_schema(news.of.known);
  machine::detail::append(encoded, detail::announcement_number, news);
  for (machine_version part; from.get(part); machine::detail::append(encoded, part))
    detail::drop_schema(part);
  return encoded;
}

/// The announcement of a machine without parts, as release 0.3.0 writes it.
template <class Machine>
std::vector<std::byte> announcement_without_names(node_id from, std::vector<node_id> nodes) {
  std::vector<machine_version> known = typed_machine<Machine>::known_versions();
  detail::drop_names(known[0]);
  return detail::announcement_of(from, std::move(nodes), known);
}

}  // namespace synod::test
