// SPDX-License-Identifier: BSL-1.0
// Who may ask: names and hashed passwords, from a file.
#pragma once

#include <crypt.h>

#include <array>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "apps/server/log.hpp"
#include "synod/base/time.hpp"
#include "synod/resilience/token_bucket.hpp"

namespace synod_server {

/// Lines `NAME:HASH`, the hash as crypt(5) has it: `openssl passwd -6` makes one. Empty lines and
/// those that begin with `#` do not count. The file is read again when it has changed; where it is
/// no good then, the users before stay.
///
/// Such a hash takes milliseconds, in which the server does nothing else. So a password that was
/// right is known by a quick one from then on, and the slow ones are limited.
class users {
 public:
  static constexpr std::uint64_t checks_a_second = 20;

  enum class verdict : std::uint8_t { right, wrong, busy };

  /// `wrong` says what is wrong with the file; empty: nothing.
  users(std::string file, event_log& out, std::string& wrong);

  /// `busy`: too many passwords were tried of late, by whomever.
  verdict check(std::string_view name, std::string_view password, synod::instant now);

 private:
  using digest = std::array<unsigned char, 32>;
  struct user {
    std::string hash;
    digest known{};
    bool is_known = false;
  };
  using list = std::map<std::string, user, std::less<>>;
  using file_state = std::array<long long, 4>;

  file_state state() const;
  std::string read(list& into) const;
  void read_again();
  digest quick(user const& who, std::string_view password) const;

  std::string file_;
  event_log& log_;
  file_state read_at_;
  list users_;
  digest secret_{};  // of this process, so that the quick hashes are of no use elsewhere
  std::unique_ptr<crypt_data> memory_ = std::make_unique<crypt_data>();
  synod::token_bucket tries_;
};

}  // namespace synod_server
