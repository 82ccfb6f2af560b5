// SPDX-License-Identifier: BSL-1.0
#include "apps/daemon/failure.hpp"

#include <string_view>
#include <utility>

namespace synod_daemon {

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

std::string with_flag_names(std::string_view message, node_options const& options) {
  std::pair<std::string_view, std::string_view> const words[] = {
      {"`bootstrap`", "--bootstrap"},
      {"peer_listen:", "peer-listen:"},
      {"`quota_bytes`", "--quota-mib"},
      {"`disk_reserve_bytes`", "--disk-reserve-mib"},
      {"memory_bytes:", "memory-mib:"},
      {"`memory_bytes`", "--memory-mib"},
      {"`max_client_bytes`", "--client-memory-mib"},
      {"clear `platform` if no command depends on it", "pass --platform any if no scripts run"},
      {"`tls`", "the --tls options"},
      {"`trusts_network`", "--trusted-network"},
      {"`node_names`", "--tls-node-name"},
      {"`peer_authorities`", "--tls-peer-authorities"},
      {"`joins`", "--join"},
      {"`replaces`", "--replace"},
      {"call `change_nodes`", options.change_nodes_advice}};
  std::string text{message};
  for (auto const& [of_service, of_server] : words) {
    std::size_t const at = text.find(of_service);
    if (at != text.npos) text.replace(at, of_service.size(), of_server);
  }
  return text;
}

failure failure_of(synod::service_error const& why, node_options const& options) {
  failure said{code_of(why.kind), with_flag_names(why.what(), options)};
  // These begin with the name of an option.
  if (said.text.starts_with("clients:")) said.text.replace(0, said.text.find(':'), "listen");
  if (said.code == exit_data) said.text.replace(0, said.text.find(':'), options.data);
  if (said.code == exit_command_line || said.code == exit_address) said.text.insert(0, "--");
  return said;
}

}  // namespace synod_daemon
