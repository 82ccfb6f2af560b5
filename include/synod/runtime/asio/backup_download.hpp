// SPDX-License-Identifier: BSL-1.0
// Serves a backup to a remote administrator from a temporary file.
#pragma once

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/detail/random_bits.hpp"
#include "synod/adapters/files/detail/posix_files.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/admin_calls.hpp"
#include "synod/runtime/plain/service_node.hpp"
#include "synod/service/detail/scheduler.hpp"
#include "synod/service/detail/service_options.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// For the thread of the node's loop.
class backup_download {
 public:
  explicit backup_download(adapters::service_node& node) noexcept : node_(node) {}

  bool is_held() const noexcept { return current_ != nullptr; }
  std::vector<std::byte> serve(read_backup_part const& request) {
    if (!current_ || current_->id != request.id) {
      if (request.offset != 0) return admin_rejection(call_status::not_found);
      if (current_ && !current_->is_read) return admin_rejection(call_status::busy);
      start(request.id);
    }
    transfer& one = *current_;
    keep();
    backup_part part{one.failure, one.bytes};
    if (request.offset > one.bytes) return admin_rejection(call_status::invalid_argument);
    part.bytes.resize(static_cast<std::size_t>(std::min(part_bytes, one.bytes - request.offset)));
    if (!part.bytes.empty() && one.file.read(request.offset, part.bytes).code != errc::ok)
      part = {"the node cannot read its temporary file"};
    one.is_read = !part.failure.empty() ||
                  (one.bytes != 0 && request.offset + part.bytes.size() == one.bytes);
    return with_admin_prefix(part);
  }

 private:
  static constexpr std::uint64_t part_bytes = std::uint64_t{512} << 10;
  static constexpr duration idle_timeout = seconds(15);

  struct transfer {
    std::uint64_t id = 0;
    std::string failure{};
    adapters::posix_files::file file{adapters::owned_descriptor{}};  // it has no name
    std::uint64_t bytes = 0;
    bool is_read = false;
  };

  void start(std::uint64_t id) {
    current_ = std::make_shared<transfer>();
    current_->id = id;
    char const* const chosen = std::getenv("TMPDIR");  // NOLINT(concurrency-mt-unsafe)
    std::string path = ::access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp";
    if (chosen != nullptr && *chosen != 0) path = chosen;
    path += "/synod-backup-" + std::to_string(adapters::random_bits());
    try {
      node_.start_backup(path, seconds(10), [one = current_, path](std::string const& failure) {
        one->failure = failure.empty() ? open(path, *one) : failure;
      });
    } catch (service_error const& wrong) {
      current_->failure = wrong.what();
    }
  }
  static std::string open(std::string const& path, transfer& into) {
    adapters::owned_descriptor opened{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
    ::unlink(path.c_str());
    struct stat status{};
    if (!opened || ::fstat(opened.get(), &status) != 0) return path + ": cannot open it again";
    into.file = adapters::posix_files::file{std::move(opened)};
    into.bytes = static_cast<std::uint64_t>(status.st_size);
    return {};
  }
  void keep() {
    synod::detail::scheduler& clock = *node_.timers();
    clock.cancel_timer(expiry_);
    expiry_ = clock.start_timer(clock.now() + idle_timeout, [this](bool) { current_.reset(); });
  }

  adapters::service_node& node_;
  std::shared_ptr<transfer> current_;
  synod::detail::scheduler::timer expiry_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
