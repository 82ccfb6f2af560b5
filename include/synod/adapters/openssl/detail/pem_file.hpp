// SPDX-License-Identifier: BSL-1.0
// Reads certificates and keys from PEM files.
#pragma once

#include <fcntl.h>
#include <openssl/bio.h>
#include <openssl/crypto.h>
#include <openssl/pem.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <new>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/adapters/openssl/detail/handles.hpp"
#include "synod/adapters/openssl/detail/pem_blocks.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

using private_key_ptr = openssl_ptr<EVP_PKEY, &EVP_PKEY_free>;

/// Functions that return a string return the error, or nothing on success.
class pem_file {
 public:
  explicit pem_file(std::string const& path) {
    error_ = read(path);
    if (error_.empty()) error_ = split();
  }
  pem_file(pem_file const&) = delete;
  pem_file& operator=(pem_file const&) = delete;
  ~pem_file() { OPENSSL_cleanse(text_.data(), text_.size()); }

  /// All certificates, at least one.
  std::string certificates(std::vector<certificate_ptr>& into) const {
    if (!error_.empty()) return error_;
    for (pem_block const& block : blocks_) {
      if (!block.label.ends_with("CERTIFICATE")) continue;
      into.emplace_back(
          PEM_read_bio_X509_AUX(canonical(block).get(), nullptr, &no_password, nullptr));
      if (!into.back()) return at_line(block.line, "damaged certificate: " + openssl_error());
    }
    return into.empty() ? lacks("certificate") : "";
  }

  /// The first private key.
  std::string private_key(private_key_ptr& into) const {
    if (!error_.empty()) return error_;
    for (pem_block const& block : blocks_) {
      if (!block.label.ends_with("PRIVATE KEY")) continue;
      if (block.is_encrypted()) return "is encrypted: remove the password with `openssl pkey`";
      into.reset(PEM_read_bio_PrivateKey(canonical(block).get(), nullptr, &no_password, nullptr));
      return into ? "" : at_line(block.line, "damaged or unsupported " + std::string(block.label));
    }
    return lacks("private key");
  }

 private:
  static constexpr std::size_t max_bytes = std::size_t{16} << 20;
  static constexpr std::size_t chunk_bytes = std::size_t{16} << 10;

  std::string read(std::string const& path) {
    if (path.empty()) return "the file name is empty";
    text_.reserve(2 * chunk_bytes);  // so that growing leaves no copy of a key behind
    int descriptor = -1;
    do {  // O_NONBLOCK: a named pipe without a writer must not hang a reload
      descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    } while (descriptor < 0 && errno == EINTR);
    if (descriptor < 0) return std::strerror(errno);
    ::fcntl(descriptor, F_SETFL, 0);
    std::string failed = read_to_end(descriptor);
    ::close(descriptor);
    return failed;
  }

  std::string read_to_end(int descriptor) {
    while (text_.size() <= max_bytes) {
      std::size_t const size = text_.size();
      text_.resize(size + chunk_bytes);
      ::ssize_t const count = ::read(descriptor, &text_[size], chunk_bytes);
      if (count < 0 && errno != EINTR) return std::strerror(errno);
      text_.resize(size + (count < 0 ? 0 : static_cast<std::size_t>(count)));
      if (count == 0) return {};
    }
    return "is larger than 16 MiB";
  }

  std::string split() {
    if (text_.starts_with('\x30') && text_.find("-----BEGIN ") == text_.npos)
      return "looks like DER or PKCS#12: convert it to PEM";
    reduce_to_ascii(text_);
    if (auto const nul = std::find(text_.begin(), text_.end(), '\0'); nul != text_.end()) {
      return at_line(1 + static_cast<std::size_t>(std::count(text_.begin(), nul, '\n')),
                     "NUL byte: damaged, or another encoding; save the file as UTF-8");
    }
    if (std::string failed = split_pem(text_, blocks_); !failed.empty()) return failed;
    if (text_.find_first_not_of(" \t\n") == text_.npos) return "is empty";
    return blocks_.empty() ? "is not PEM: no -----BEGIN line" : "";
  }

  std::string lacks(std::string const& what) const {
    return "contains no " + what + "; found " + std::string(blocks_.front().label.substr(0, 64));
  }

  /// The block without blanks, in memory that is wiped when freed.
  static openssl_ptr<BIO, &BIO_free> canonical(pem_block const& block) {
    openssl_ptr<BIO, &BIO_free> out{BIO_new(BIO_s_mem())};
    if (!out) throw std::bad_alloc{};
    std::string const label(block.label);
    BIO_puts(out.get(), ("-----BEGIN " + label + "-----").c_str());
    std::size_t written = 0;
    for (char const c : block.body) {
      if (c == ' ' || c == '\t' || c == '\n') continue;
      if (written++ % 64 == 0) BIO_puts(out.get(), "\n");
      BIO_write(out.get(), &c, 1);
    }
    BIO_puts(out.get(), ("\n-----END " + label + "-----\n").c_str());
    return out;
  }

  // OpenSSL's default prompts at the terminal.
  static int no_password(char*, int, int, void*) { return -1; }

  std::string text_;
  std::vector<pem_block> blocks_;
  std::string error_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail
