// SPDX-License-Identifier: BSL-1.0
// Opens the directory of a stopped node, whichever node it is.
#pragma once

#include <cstddef>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "apps/tool/files.hpp"
#include "synod/adapters/detail/random_bits.hpp"
#include "synod/adapters/files/detail/data_log.hpp"
#include "synod/adapters/files/detail/shared_log.hpp"

namespace tool {

// Whose log it is, as the newest segment says that can be read.
inline std::optional<synod::log_identity> owner_of(synod::adapters::posix_files const& files) {
  using namespace synod;
  std::optional<wal::segment_header> newest;
  std::vector<std::byte> block(wal::block_bytes);
  for (std::size_t i = 0;; ++i) {
    auto const file = files.open(wal::segment_name(i));
    if (!file) break;
    if (file->read(0, block).code != errc::ok) continue;
    auto const header = wal::read_header(block);
    // Recovery reports an unsupported format before it looks at the owner.
    if (header.error().code == errc::bad_input) return log_identity{};
    if (header && (!newest || header->sequence > newest->sequence)) newest = *header;
  }
  return newest ? std::optional(newest->owner) : std::nullopt;
}

/// The folder with the log: servers keep it in a subdirectory.
inline std::string log_directory(std::string const& data) {
  std::error_code unknown;
  return std::filesystem::is_directory(data + "/log", unknown) ? data + "/log" : data;
}

/// Throws `bad_input`.
inline synod::log_identity owner_of(std::string const& path) {
  std::error_code unknown;
  if (std::filesystem::exists(path + "/CURRENT", unknown)) {
    throw bad_input{path +
                    ": holds a RocksDB log. Run the server with --recover-collect, --recover-apply "
                    "or --recover-cancel; for a service, see <synod/adapters/asio/recover.hpp>"};
  }
  if (!std::filesystem::exists(path + "/" + synod::wal::segment_name(0), unknown)) {
    throw bad_input{path + ": " +
                    (unknown ? unknown.message()
                             : "holds no log; check the path, or name the node with --lost")};
  }
  std::string why;
  auto const files = synod::adapters::posix_files::open(path, why);
  if (!files) throw bad_input{why};
  auto const found = owner_of(*files);
  if (!found || found->cluster.empty()) throw bad_input{path + ": damaged, or of a newer version"};
  return *found;
}

inline bool is_sharded(synod::log_identity const& owner) {
  return owner.cluster.ends_with(synod::runtime::sharding::sharded_suffix);
}

/// Locks the directory of a plain service. Throws `bad_input`.
inline synod::any_log open_plain_log(std::string const& path, synod::log_identity const& owner) {
  std::string why;
  synod::any_log log = synod::adapters::open_data(
      path, {owner.cluster, owner.node, synod::adapters::random_bits(), {}}, why);
  if (!log) throw bad_input{why};
  return log;
}

/// Locks the directory. Throws `bad_input`.
struct sharded_directory {
  synod::log_identity owner;  ///< with the name of the cluster as in its options
  std::unique_ptr<synod::runtime::sharding::group_storage> storage;

  explicit sharded_directory(std::string const& path) : owner(owner_of(log_directory(path))) {
    if (!is_sharded(owner)) throw bad_input{path + ": of another cluster, which is not sharded"};
    std::string_view const suffix = synod::runtime::sharding::sharded_suffix;
    owner.cluster.resize(owner.cluster.size() - suffix.size());
    std::string why;
    auto opened = synod::adapters::open_shared_log(
        path, owner, {.entropy = synod::adapters::random_bits()}, why);
    if (!opened) throw bad_input{why};
    storage = std::move(opened).value();
  }
};

}  // namespace tool
