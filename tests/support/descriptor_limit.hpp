// SPDX-License-Identifier: BSL-1.0
// A descriptor shortage for the duration of a scope.
#pragma once

#include <sys/resource.h>

namespace synod::test {

class descriptor_limit {
 public:
  explicit descriptor_limit(::rlim_t count) {
    ::getrlimit(RLIMIT_NOFILE, &previous_);
    ::rlimit const lowered{count, previous_.rlim_max};
    ::setrlimit(RLIMIT_NOFILE, &lowered);
  }
  descriptor_limit(descriptor_limit const&) = delete;
  ~descriptor_limit() { ::setrlimit(RLIMIT_NOFILE, &previous_); }

 private:
  ::rlimit previous_{};
};

}  // namespace synod::test
