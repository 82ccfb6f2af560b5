// SPDX-License-Identifier: BSL-1.0
#include "apps/server/failure.hpp"

#include <string_view>
#include <utility>

namespace synod_server {

namespace {

exit_code code_of(synod::failure_kind kind) noexcept {
  switch (kind) {
    case synod::failure_kind::option: return exit_command_line;
    case synod::failure_kind::data: return exit_data;
    case synod::failure_kind::address: return exit_address;
    case synod::failure_kind::disk: return exit_disk;
    case synod::failure_kind::removed: return exit_removed;
    default: return exit_internal;
  }
}

}  // namespace

failure failure_of(synod::service_error const& why, std::string const& data) {
  constexpr std::pair<std::string_view, std::string_view> words[] = {
      {"`bootstrap`", "--bootstrap"},
      {"peer_listen:", "peer-listen:"},
      {"`joins`", "--join"},
      {"`replaces`", "--replace"},
      {"call `change_nodes`", "say SYNOD NODES"}};
  failure said{code_of(why.kind), why.what()};
  for (auto const& [of_service, of_server] : words) {
    std::size_t const at = said.text.find(of_service);
    if (at != said.text.npos) said.text.replace(at, of_service.size(), of_server);
  }
  // These begin with the name of an option.
  if (said.code == exit_data) said.text.replace(0, said.text.find(':'), data);
  if (said.code == exit_command_line || said.code == exit_address) said.text.insert(0, "--");
  return said;
}

}  // namespace synod_server
