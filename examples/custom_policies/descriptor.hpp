// Owns a POSIX file descriptor.
#pragma once

#include <unistd.h>

#include <cerrno>
#include <system_error>

class descriptor {
 public:
  /// Takes the result of `open` or `socket`. Throws if that call failed.
  descriptor(int fd, char const* what) : fd_(fd) {
    if (fd < 0) throw std::system_error(errno, std::generic_category(), what);
  }
  descriptor(descriptor const&) = delete;
  descriptor& operator=(descriptor const&) = delete;
  ~descriptor() { ::close(fd_); }

  int get() const noexcept { return fd_; }

 private:
  int fd_;
};
