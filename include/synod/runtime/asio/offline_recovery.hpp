// SPDX-License-Identifier: BSL-1.0
// The I/O of a forced recovery: its files, and the check that the other nodes have stopped.
#pragma once

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <span>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/node_runner.hpp"
#include "synod/runtime/node/checked_options.hpp"
#include "synod/runtime/node/node_probe.hpp"
#include "synod/runtime/node/recovery_file.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Blocks for a few seconds at most. Fails if a node of the cluster runs at one of `addresses`,
/// which are lists of nodes, or may do so. `node` is null for a tool, which has no certificates.
inline maybe_error check_that_none_runs(std::string const& cluster, std::string const& protocol,
                                        std::string const& addresses,
                                        service_options const* node = nullptr) {
  auto const tls = node != nullptr ? open(node->tls, true, [](std::string_view) {}) : nullptr;
  std::vector<adapters::peer_location> const targets = probe_targets(addresses);
  std::size_t missing = targets.size();
  probe_result worst;
  boost::asio::io_context loop;
  auto const runner = std::make_shared<node_runner>(loop);
  adapters::peer_options options;
  options.encryption = tls.get();
  node_probe probe{
      runner->node(), options, cluster, protocol, targets, [&](probe_result const& one) {
        if (one.found >= worst.found && one.found != probe_result::state::joining &&
            !worst.has_leader)
          worst = one;
        if (--missing == 0) loop.stop();
        return false;
      }};
  if (missing != 0) loop.run_for(std::chrono::seconds{10});
  if (worst.found == probe_result::state::unknown &&
      (node == nullptr || node->bootstrap != bootstrap_policy::majority))
    return service_error{danger_of(worst, node == nullptr), failure_kind::data};
  if (worst.found != probe_result::state::running) return std::nullopt;
  bool const serves = worst.has_leader || synod::detail::is_recovered(worst.founders);
  return service_error{
      danger_of(worst) +
          (serves ? ". Start this node as a member of that cluster, or replace it; to give that "
                    "cluster up, stop all its nodes first"
                  : ". Stop all nodes, and run `synodctl recover collect`, `plan` and `apply`, "
                    "which compare their logs"),
      failure_kind::data};
}

[[noreturn]] inline void throw_file_error(std::string const& path, std::string const& why) {
  throw service_error{path + ": " + why, failure_kind::data};
}

inline std::vector<std::byte> recovery_file_bytes(std::string const& path) {
  std::error_code wrong;
  std::uintmax_t const size = std::filesystem::file_size(path, wrong);
  if (wrong) throw_file_error(path, wrong.message());
  if (size > runtime::max_recovery_file_bytes) throw_file_error(path, "larger than 256 MiB");
  std::vector<std::byte> bytes(static_cast<std::size_t>(size));
  std::FILE* const file = std::fopen(path.c_str(), "rbe");
  if (file == nullptr) throw_file_error(path, std::generic_category().message(errno));
  if (size != 0) bytes.resize(std::fread(bytes.data(), 1, bytes.size(), file));
  (void)std::fclose(file);
  return bytes;
}

template <class Record>
Record read_recovery_file(std::string const& path) {
  auto record = runtime::from_recovery_file<Record>(recovery_file_bytes(path));
  if (!record) throw_file_error(path, record.error().what);
  return *std::move(record);
}

/// Replaces only a file of the same kind, in case the arguments were swapped.
template <class Record>
void write_recovery_file(std::string const& path, Record const& record) {
  if (std::error_code unknown; std::filesystem::exists(path, unknown)) {
    std::vector<std::byte> const old = recovery_file_bytes(path);
    auto const title = runtime::file_title<Record>();
    if (!old.empty() && std::ranges::mismatch(title, old).in1 != title.end())
      throw_file_error(path, "exists, and is another kind of file");
  }
  std::vector<std::byte> const bytes = runtime::to_recovery_file(record);
  std::FILE* const file = std::fopen(path.c_str(), "wbe");
  int failure = file != nullptr && std::fwrite(bytes.data(), 1, bytes.size(), file) == bytes.size()
                    ? 0
                    : errno;
  if (file != nullptr && std::fclose(file) != 0 && failure == 0) failure = errno;
  if (failure != 0)
    throw_file_error(path, "cannot be written: " + std::generic_category().message(failure));
}

}  // namespace synod::inline SYNOD_ABI::runtime

#endif
