// SPDX-License-Identifier: BSL-1.0
#include "apps/server/users.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstring>

#include "synod/service/detail/metrics_writer.hpp"

namespace synod_server {

namespace {

// What a name that nobody has is checked against, so that it takes as long as one that is there.
constexpr char nobody[] = "$6$nobody$";

bool is_special_file(std::string const& path) {
  struct stat found{};
  return stat(path.c_str(), &found) == 0 && !S_ISREG(found.st_mode);
}

}  // namespace

users::users(std::string file, event_log& out, std::string& wrong)
    : file_(std::move(file)),
      log_(out),
      is_pipe_(is_special_file(file_)),
      tries_(synod::token_bucket::make({checks_a_second, synod::seconds(1), checks_a_second})
                 .value()) {
  wrong = load();
  if (RAND_bytes(secret_.data(), static_cast<int>(secret_.size())) != 1) {
    wrong = "the system's random number source failed";
  }
}

// Returns the error, or an empty string.
std::string users::load() {
  read_at_ = state();
  // Opening a pipe would block the running node.
  if (!hashes_.empty() && is_special_file(file_)) return file_ + ": not a regular file";
  try {
    hashes_ = parse_users(text::from_file(file_));
  } catch (text::read_error const& error) {
    return error.what();
  }
  // The others cannot go stale: a digest covers the hash that it was verified against.
  std::erase_if(verified_, [&](auto const& each) { return !hashes_.contains(each.first); });
  return {};
}

void users::load_and_report() {
  using std::chrono::steady_clock;
  auto const start = steady_clock::now();
  std::string const before = std::exchange(failure_, load());
  // Retrying a large file takes at most a hundredth of the loop's time.
  retry_at_ = start + std::max<steady_clock::duration>(std::chrono::seconds{1},
                                                       100 * (steady_clock::now() - start));
  if (failure_.empty())
    return log_.info(text_of("--users: read again, ", hashes_.size(), " users"));
  if (failure_ == before) return;
  ++failures_;
  log_.warn(text_of("--users ", failure_, "; keeping the previous users and retrying"));
}

void users::refresh() {
  bool const is_retry_due = !failure_.empty() && std::chrono::steady_clock::now() >= retry_at_;
  if (!is_pipe_ && (is_retry_due || state() != read_at_)) load_and_report();
}

void users::reload() {
  failure_.clear();
  if (!is_pipe_) load_and_report();
}

std::string users::metrics() const {
  synod::detail::metrics_writer out;
  out.add("users_reload_failures_total", "Failed reloads of the users file.", failures_);
  out.add("users_last_reload_successful", "Whether the users file was usable at the last reload.",
          failure_.empty() ? 1 : 0);
  return out.take();
}

users::digest users::quick(std::string const& hash, std::string_view password) const {
  digest made{};
  std::string text = hash + '\n';
  text += password;
  HMAC(EVP_sha256(), secret_.data(), static_cast<int>(secret_.size()),
       reinterpret_cast<unsigned char const*>(text.data()), text.size(), made.data(), nullptr);
  OPENSSL_cleanse(text.data(), text.size());
  return made;
}

users::verdict users::check(std::string_view name, std::string_view password, synod::instant now) {
  refresh();
  auto const found = hashes_.find(name);
  std::string const* const hash = found == hashes_.end() ? nullptr : &found->second;
  if (auto const known = verified_.find(name); hash != nullptr && known != verified_.end()) {
    digest const said = quick(*hash, password);
    if (CRYPTO_memcmp(said.data(), known->second.data(), said.size()) == 0) return verdict::right;
  }
  if (!tries_.try_take(now)) return verdict::busy;
  std::string text{password};  // with an end, for crypt
  char const* const made =
      text.size() > CRYPT_MAX_PASSPHRASE_SIZE || text.find('\0') != text.npos
          ? nullptr
          : crypt_r(text.c_str(), hash == nullptr ? nobody : hash->c_str(), memory_.get());
  OPENSSL_cleanse(text.data(), text.size());
  if (hash == nullptr || made == nullptr || std::strlen(made) != hash->size() ||
      CRYPTO_memcmp(made, hash->data(), hash->size()) != 0) {
    return verdict::wrong;
  }
  verified_[found->first] = quick(*hash, password);
  return verdict::right;
}

}  // namespace synod_server
