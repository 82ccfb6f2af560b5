// SPDX-License-Identifier: BSL-1.0
// Decides which client gets the next step of its TLS handshake.
#pragma once

#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Handshakes that have begun go first. Of the others, the newest does: the oldest is about to give
/// up, so in order of arrival a long queue would finish none.
class handshake_queue {
 public:
  static constexpr duration time_slice = milliseconds(2);

  struct step {
    std::function<bool()> is_abandoned;
    /// Called once: with true to do the cryptography, or with false to close the connection.
    std::function<void(bool)> run;
  };

  bool empty() const noexcept { return begun_.empty() && fresh_.empty(); }
  void add(bool has_begun, step next) { (has_begun ? begun_ : fresh_).push_back(std::move(next)); }

  /// Runs steps for one `time_slice`.
  void turn(auto const& now) {
    instant const until = now() + time_slice;
    drop_abandoned();
    for (bool has_time = true; has_time && !empty(); has_time = now() < until) {
      // Every fourth step is a new one, so that handshakes which never end block nobody.
      bool const is_fresh = begun_.empty() || (++steps_ % 4 == 0 && !fresh_.empty());
      std::vector<step>& from = is_fresh ? fresh_ : begun_;
      auto const at = is_fresh ? from.end() - 1 : from.begin();
      step const next = std::move(*at);
      from.erase(at);
      next.run(!next.is_abandoned());
    }
  }

 private:
  /// A few in each turn, since they hold descriptors.
  void drop_abandoned() {
    if (cursor_ >= fresh_.size()) cursor_ = 0;
    std::size_t kept = cursor_;
    std::size_t at = cursor_;
    for (; at < fresh_.size() && at < cursor_ + 64; ++at) {
      step one = std::move(fresh_[at]);
      one.is_abandoned() ? one.run(false) : void(fresh_[kept++] = std::move(one));
    }
    fresh_.erase(fresh_.begin() + static_cast<std::ptrdiff_t>(kept),
                 fresh_.begin() + static_cast<std::ptrdiff_t>(at));
    cursor_ = kept;
  }

  std::vector<step> begun_;
  std::vector<step> fresh_;
  std::size_t cursor_ = 0;
  unsigned steps_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime
