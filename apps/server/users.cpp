// SPDX-License-Identifier: BSL-1.0
#include "apps/server/users.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>

namespace synod_server {

namespace {

// What a name that nobody has is checked against, so that it takes as long as one that is there.
constexpr char nobody[] = "$6$nobody$";

bool is_hash(std::string_view text) {
  return text.size() > 20 && text.front() == '$' &&
         std::count(text.begin(), text.end(), '$') >= 3 &&
         std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c <= '~'; });
}

}  // namespace

users::users(std::string file, event_log& out, std::string& wrong)
    : file_(std::move(file)),
      log_(out),
      read_at_(state()),
      tries_(synod::token_bucket::make({checks_a_second, synod::seconds(1), checks_a_second})
                 .value()) {
  wrong = read(users_);
  if (RAND_bytes(secret_.data(), static_cast<int>(secret_.size())) != 1) {
    wrong = "the system gives no random numbers";
  }
}

users::file_state users::state() const {
  struct stat found{};
  if (stat(file_.c_str(), &found) != 0) return {};
  return {static_cast<long long>(found.st_ino), found.st_size, found.st_mtim.tv_sec,
          found.st_mtim.tv_nsec};
}

std::string users::read(list& into) const {
  std::ifstream in(file_);
  if (!in) return text_of("'", file_, "': ", std::strerror(errno));
  std::size_t number = 0;
  for (std::string line; std::getline(in, line);) {
    ++number;
    if (line.empty() || line.front() == '#') continue;
    std::size_t const colon = line.find(':');
    std::string const name = line.substr(0, colon);
    std::string const hash = colon == line.npos ? "" : line.substr(colon + 1);
    if (name.empty() || !is_hash(hash)) {
      return text_of("'", file_, "': line ", number,
                     ": not NAME:HASH, with a hash as `openssl passwd -6` makes it");
    }
    if (!into.try_emplace(name, user{hash}).second) {
      return text_of("'", file_, "': line ", number, ": '", name, "' is named twice");
    }
  }
  return into.empty() ? text_of("'", file_, "': names nobody") : "";
}

void users::read_again() {
  file_state const now = state();
  if (now == read_at_) return;
  read_at_ = now;
  list next;
  if (std::string const wrong = read(next); !wrong.empty()) {
    return log_.warn(text_of("--users ", wrong, "; the users before stay"));
  }
  users_ = std::move(next);
  log_.info(text_of("--users: read again, ", users_.size(), " users"));
}

users::digest users::quick(user const& who, std::string_view password) const {
  digest made{};
  std::string text = who.hash + '\n';
  text += password;
  HMAC(EVP_sha256(), secret_.data(), static_cast<int>(secret_.size()),
       reinterpret_cast<unsigned char const*>(text.data()), text.size(), made.data(), nullptr);
  OPENSSL_cleanse(text.data(), text.size());
  return made;
}

users::verdict users::check(std::string_view name, std::string_view password, synod::instant now) {
  read_again();
  auto const found = users_.find(name);
  user* const who = found == users_.end() ? nullptr : &found->second;
  if (who != nullptr && who->is_known) {
    digest const said = quick(*who, password);
    if (CRYPTO_memcmp(said.data(), who->known.data(), said.size()) == 0) return verdict::right;
  }
  if (!tries_.try_take(now)) return verdict::busy;
  std::string text{password};  // with an end, for crypt
  char const* const made =
      text.size() > CRYPT_MAX_PASSPHRASE_SIZE || text.find('\0') != text.npos
          ? nullptr
          : crypt_r(text.c_str(), who == nullptr ? nobody : who->hash.c_str(), memory_.get());
  OPENSSL_cleanse(text.data(), text.size());
  if (who == nullptr || made == nullptr || std::strlen(made) != who->hash.size() ||
      CRYPTO_memcmp(made, who->hash.data(), who->hash.size()) != 0) {
    return verdict::wrong;
  }
  who->known = quick(*who, password);
  who->is_known = true;
  return verdict::right;
}

}  // namespace synod_server
