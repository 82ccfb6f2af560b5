// An append-only file of checksummed records.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <span>
#include <stdexcept>
#include <string>
#include <vector>

#include "descriptor.hpp"
#include "synod/reflect/frame.hpp"

/// A record is two frames: its length, then its value. The length has a separate checksum so that a
/// damaged length cannot pass for an interrupted write.
template <class Record>
class record_file {
 public:
  /// Opens or creates the file and passes each record to `replay`. Drops an incomplete last record.
  /// Throws on any other damage, which could affect acknowledged writes.
  record_file(std::filesystem::path const& path, auto replay)
      : file_(::open(path.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600), path.c_str()) {
    std::vector<std::byte> bytes(static_cast<std::size_t>(file_size(path)));
    if (::read(file_.get(), bytes.data(), bytes.size()) != std::ssize(bytes)) {
      throw std::runtime_error("cannot read " + path.string());
    }
    std::size_t end = 0;
    auto const damaged = [&] {
      return std::runtime_error(path.string() + ": damaged record at byte " + std::to_string(end));
    };
    while (bytes.size() - end >= header) {
      auto const rest = std::span(bytes).subspan(end);
      auto const length = synod::decode_frame<std::uint32_t>(version, rest.first(header), header);
      if (!length) throw damaged();
      if (*length > rest.size() - header) break;
      auto const one = synod::decode_frame<Record>(version, rest.subspan(header, *length), *length);
      if (!one) throw damaged();
      replay(*one);
      end += header + *length;
    }
    resize_file(path, end);
    // A new file survives a power failure only once its directory is synced.
    descriptor const parent(::open(absolute(path).parent_path().c_str(), O_RDONLY | O_CLOEXEC),
                            path.c_str());
    unsynced_ = end;  // a process that was killed may not have synced these records
    if (!sync() || ::fsync(parent.get()) != 0)
      throw std::runtime_error("cannot sync " + path.string());
  }

  bool append(Record const& one) {
    auto const length =
        static_cast<std::uint32_t>(synod::frame_overhead + synod::encoded_size(one));
    std::vector<std::byte> bytes(header + length);
    unsynced_ += bytes.size();
    return synod::encode_frame(version, length, bytes) &&
           synod::encode_frame(version, one, std::span(bytes).subspan(header)) &&
           ::write(file_.get(), bytes.data(), bytes.size()) == std::ssize(bytes);
  }

  bool sync() noexcept {
    if (unsynced_ == 0) return true;
#ifdef F_FULLFSYNC  // on macOS, fsync does not flush the drive's cache
    if (::fcntl(file_.get(), F_FULLFSYNC) != 0) return false;
#else
    if (::fsync(file_.get()) != 0) return false;
#endif
    unsynced_ = 0;
    return true;
  }

  std::size_t unsynced_bytes() const noexcept { return unsynced_; }

 private:
  static constexpr std::uint32_t version = 1;
  static constexpr std::size_t header = synod::frame_overhead + sizeof(std::uint32_t);

  descriptor file_;
  std::size_t unsynced_ = 0;
};
