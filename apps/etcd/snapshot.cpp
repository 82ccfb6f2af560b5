// SPDX-License-Identifier: BSL-1.0
// Snapshot: streams a backup in the form that `etcdctl snapshot save` accepts.
#include <openssl/evp.h>
#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <new>
#include <string>
#include <system_error>
#include <utility>

#include "apps/etcd/errors.hpp"
#include "apps/etcd/maintenance.hpp"
#include "synod/adapters/detail/backup_file.hpp"
#include "synod/adapters/openssl/detail/handles.hpp"

namespace synod_etcd {

namespace {

namespace backups = synod::adapters::detail;

// The backup is written to the data directory, and has no name while it is sent.
constexpr std::string_view temporary_name = "outgoing-snapshot";

void remove_leftovers(std::string const& directory) {
  std::error_code ignored;
  for (auto const& entry : std::filesystem::directory_iterator{directory, ignored}) {
    if (entry.path().filename().string().starts_with(temporary_name))
      std::filesystem::remove(entry.path(), ignored);
  }
}

std::string padding_after(std::uint64_t size) {
  constexpr std::uint64_t block = backups::padded_backup_block;
  std::string padding(static_cast<std::size_t>((block - (size + 16) % block) % block + 16), '\0');
  auto* const end = reinterpret_cast<std::byte*>(padding.data() + padding.size());
  synod::detail::put_number(end - 16, backups::padded_backup_mark, 8);
  synod::detail::put_number(end - 8, size, 8);
  return padding;
}

class snapshot_stream final : public stream_handler,
                              public std::enable_shared_from_this<snapshot_stream> {
 public:
  snapshot_stream(local_member& self, rpc_ptr call, std::uint64_t number,
                  std::shared_ptr<void> download)
      : self_(self),
        call_(std::move(call)),
        download_(std::move(download)),
        path_(synod_daemon::text_of(self.options().data, "/", temporary_name, "-", number)) {
    if (!digest_ || EVP_DigestInit_ex(digest_.get(), EVP_sha256(), nullptr) != 1)
      throw std::bad_alloc{};
  }

  void on_request(message&) override { start(); }
  void on_requests_end() override { start(); }
  void on_writable() override {
    if (is_blocked_) send_chunk();
  }

 private:
  static constexpr long max_downloads = 8;  // each has a file of the state's size
  static constexpr std::uint64_t chunk_bytes = 128 << 10;

  void start() {
    if (std::exchange(has_started_, true)) return;
    if (download_.use_count() > max_downloads + 1)
      return fail(synod_daemon::text_of(max_downloads, " other snapshots are being downloaded"));
    try {
      self_.node().start_backup(path_, synod::milliseconds(self_.settings().request_timeout_ms),
                                [stream = shared_from_this()](std::string const& problem) {
                                  stream->on_written(problem);
                                });
    } catch (std::exception const& problem) {
      fail(problem.what());
    }
  }
  void fail(std::string const& why) {
    self_.out().warn("snapshot failed: " + why);
    call_->finish({status_code::failed_precondition, "synod-etcd: " + why});
  }
  void on_written(std::string const& problem) {
    if (!problem.empty()) return fail(problem);
    file_.open(path_, std::ios::binary);
    std::error_code failed;
    unread_ = std::filesystem::file_size(path_, failed);
    if (!failed) std::filesystem::remove(path_, failed);
    if (failed) return fail(path_ + ": " + failed.message());
    padding_ = padding_after(unread_);
    sent_at_ = member::clock::now();
    end_if_stalled();
    send_chunk();
  }

  void end_if_stalled() {
    auto const left = sent_at_ + self_.options().transport.client_timeout - member::clock::now();
    if (!call_->is_open()) return;
    if (left.count() <= 0) return fail("the client has not read for --client-timeout-ms");
    self_.after(left, [weak = weak_from_this()] {
      if (auto const stream = weak.lock()) stream->end_if_stalled();
    });
  }
  void send_chunk() {
    is_blocked_ = !call_->is_open() || !call_->is_writable();
    if (is_blocked_) return;
    std::string chunk(static_cast<std::size_t>(std::min(unread_, chunk_bytes)), '\0');
    if (!file_.read(chunk.data(), std::ssize(chunk))) return fail("the backup cannot be read");
    unread_ -= chunk.size();
    if (unread_ == 0) chunk += std::exchange(padding_, {});
    EVP_DigestUpdate(digest_.get(), chunk.data(), chunk.size());
    send(std::move(chunk));
    if (unread_ != 0)
      return self_.after({}, [stream = shared_from_this()] { stream->send_chunk(); });
    std::string sum(32, '\0');
    EVP_DigestFinal_ex(digest_.get(), reinterpret_cast<unsigned char*>(sum.data()), nullptr);
    send(std::move(sum));
    call_->finish({});
  }
  void send(std::string blob) {
    pb::SnapshotResponse response;
    response.set_remaining_bytes(unread_ + padding_.size());
    response.set_blob(std::move(blob));
    response.set_version(api_version);
    call_->write(response);
    sent_at_ = member::clock::now();
  }

  local_member& self_;
  rpc_ptr call_;
  std::shared_ptr<void> download_;  // its owners are the open downloads and the route
  member::clock::time_point sent_at_;
  std::string path_;
  std::ifstream file_;
  std::uint64_t unread_ = 0;
  std::string padding_;
  backups::openssl_ptr<EVP_MD_CTX, &EVP_MD_CTX_free> digest_{EVP_MD_CTX_new()};
  bool has_started_ = false;
  bool is_blocked_ = false;
};

}  // namespace

void add_snapshot(routes& to, local_member& self) {
  remove_leftovers(self.options().data);
  to.methods.push_back(
      {.path = "/etcdserverpb.Maintenance/Snapshot",
       .json_paths = {"/maintenance/snapshot"},
       .request_type = &pb::SnapshotRequest::default_instance(),
       .open_stream = [&self, count = std::make_shared<std::uint64_t>()](rpc_ptr const& call) {
         return std::make_shared<snapshot_stream>(self, call, ++*count, count);
       }});
  to.reserve_last<pb::SnapshotRequest>([](auto const&) { return ""; });
}

}  // namespace synod_etcd
