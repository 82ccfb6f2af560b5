// SPDX-License-Identifier: BSL-1.0
#include "apps/server/users_file.hpp"

#include <crypt.h>

#include <algorithm>
#include <charconv>
#include <string_view>
#include <utility>

#include "apps/server/log.hpp"
#include "apps/text/escape.hpp"

namespace synod_server {

namespace {

// The length of the last field by method, from crypt(5). bcrypt's includes the salt.
constexpr std::pair<std::string_view, std::size_t> digest_lengths[] = {
    {"$1$", 22}, {"$2", 53}, {"$5$", 43}, {"$6$", 86}, {"$7$", 43}, {"$y$", 43}, {"$gy$", 43}};

bool has_hash_syntax(std::string_view hash) {
  return hash.size() > 20 && hash.front() == '$' &&
         std::count(hash.begin(), hash.end(), '$') >= 3 &&
         std::all_of(hash.begin(), hash.end(), [](char c) { return c > ' ' && c <= '~'; });
}

// Whether `field` begins with a number in the range, followed by '$'.
bool has_cost(std::string_view field, unsigned least, unsigned most) {
  unsigned cost = 0;
  char const* const after = std::from_chars(field.data(), field.data() + field.size(), cost).ptr;
  return after != field.data() + field.size() && *after == '$' && cost >= least && cost <= most;
}

// `setting` is a hash without its last field.
bool has_valid_parameters(std::string_view setting) {
  if (setting.starts_with("$2")) return setting.size() == 7 && has_cost(setting.substr(4), 4, 31);
  if (!setting.starts_with("$5$") && !setting.starts_with("$6$")) return true;
  std::string_view salt = setting.substr(3);
  if (salt.starts_with("rounds=")) {
    if (!has_cost(salt.substr(7), 1000, 999'999'999)) return false;
    salt.remove_prefix(salt.find('$') + 1);
  }
  return salt.find('$') <= 16 && salt.find('$') + 1 == salt.size();
}

// Why no password can match, or null. Does not compute the hash, which takes milliseconds.
char const* defect_of_hash(std::string const& hash) {
  std::size_t const digest_at = hash.rfind('$') + 1;
  std::string_view const digest = std::string_view{hash}.substr(digest_at);
  auto const is_digit64 = [](char c) {
    return (c >= '.' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
  };
  if (!std::all_of(digest.begin(), digest.end(), is_digit64)) return "has an invalid character";
#ifdef CRYPT_CHECKSALT_AVAILABLE
  int const support = crypt_checksalt(hash.c_str());
  if (support == CRYPT_SALT_INVALID || support == CRYPT_SALT_METHOD_DISABLED) {
    return "has a method or salt that this system does not support";
  }
#endif
  for (auto const& [method, length] : digest_lengths) {
    if (hash.starts_with(method) && digest.size() != length) return "is truncated or too long";
  }
  return has_valid_parameters({hash.data(), digest_at}) ? nullptr : "has an invalid salt or cost";
}

}  // namespace

password_hashes parse_users(text::source input) {
  text::line_reader reader{std::move(input)};
  password_hashes hashes;
  for (text::line line; reader.next(line);) {
    auto const error = [&](auto const&... cause) {
      return text::read_error{text_of(reader.name(), ":", line.number, ": ", cause...)};
    };
    std::size_t const colon = line.text.find(':');
    std::string_view const entry =
        std::string_view{line.text}.substr(0, text::find_trailing_comment(line.text, colon));
    std::string const name{text::trimmed(entry.substr(0, colon))};
    std::string const hash{colon == entry.npos ? "" : text::trimmed(entry.substr(colon + 1))};
    if (name.empty() || !has_hash_syntax(hash)) {
      throw error("expected NAME:HASH, with a hash from `openssl passwd -6`");
    }
    if (char const* const defect = defect_of_hash(hash)) {
      throw error("the hash of ", text::excerpt(name), " ", defect);
    }
    if (!hashes.try_emplace(name, hash).second) throw error(text::excerpt(name), " is named twice");
  }
  if (hashes.empty()) throw text::read_error{reader.name() + ": contains no users"};
  return hashes;
}

}  // namespace synod_server
