// SPDX-License-Identifier: BSL-1.0
// Who may ask: names and hashed passwords, from a file.
#pragma once

#include <crypt.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "apps/server/log.hpp"
#include "apps/server/users_file.hpp"
#include "synod/adapters/detail/file_version.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/resilience/token_bucket.hpp"

namespace synod_server {

/// Checks passwords against the users file, and reloads the file when it changes. After a failed
/// reload the previous users stay in force.
///
/// A password hash blocks the loop for milliseconds. A verified password is therefore remembered
/// by a fast keyed hash, and slow checks are rate-limited.
class users {
 public:
  static constexpr std::uint64_t checks_a_second = 20;

  enum class verdict : std::uint8_t { right, wrong, busy };

  /// `wrong` says what is wrong with the file; empty: nothing.
  users(std::string file, event_log& out, std::string& wrong);

  /// `busy`: too many passwords were tried of late, by whomever.
  verdict check(std::string_view name, std::string_view password, synod::instant now);

  /// Empty if there is no such user.
  std::string_view hash_of(std::string_view name) const {
    auto const found = hashes_.find(name);
    return found != hashes_.end() ? std::string_view{found->second} : std::string_view{};
  }

  /// Reloads the file if it has changed or if a failed reload is due to be retried.
  void refresh();
  /// Reloads the file and logs the result, even if nothing has changed.
  void reload();
  /// In the Prometheus text format.
  std::string metrics() const;

 private:
  using digest = std::array<unsigned char, 32>;

  auto state() const { return synod::adapters::detail::version_of_file(file_); }
  std::string load();
  void load_and_report();
  digest quick(std::string const& hash, std::string_view password) const;

  std::string file_;
  event_log& log_;
  bool is_pipe_;  // readable only once
  synod::adapters::detail::file_version read_at_{};
  password_hashes hashes_;
  std::map<std::string, digest, std::less<>> verified_;  // by user name
  std::string failure_;  // of the last reload; empty if it succeeded
  std::uint64_t failures_ = 0;
  std::chrono::steady_clock::time_point retry_at_{};
  digest secret_{};  // of this process, so that the quick hashes are of no use elsewhere
  std::unique_ptr<crypt_data> memory_ = std::make_unique<crypt_data>();
  synod::token_bucket tries_;
};

}  // namespace synod_server
