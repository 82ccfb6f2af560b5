// SPDX-License-Identifier: BSL-1.0
// Certificates for a test, made when it runs: those in a repository would expire.
#pragma once

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>
#include <stdlib.h>  // NOLINT(modernize-deprecated-headers): mkdtemp, of POSIX

#include <cstdio>
#include <filesystem>
#include <memory>
#include <string>

#include "synod/adapters/openssl/detail/certificates.hpp"
#include "synod/tls.hpp"

namespace synod::test {

/// A directory that goes with its owner.
class scratch {
 public:
  scratch() {
    std::string name = std::filesystem::temp_directory_path() / "synod-tls-XXXXXX";
    path_ = mkdtemp(name.data());
  }
  scratch(scratch const&) = delete;
  ~scratch() { std::filesystem::remove_all(path_); }
  std::string operator/(std::string const& file) const { return path_ + "/" + file; }

 private:
  std::string path_;
};

constexpr char const* node_use = "serverAuth,clientAuth";
constexpr char const* client_use = "clientAuth";

/// What a certificate says; times in seconds from now.
struct contents {
  char const* use = node_use;
  long from = -3600;
  long until = 3600;
  char const* key_usage = nullptr;
  char const* curve = "P-256";
  char const* names = "IP:127.0.0.1";
};
constexpr long day = 86'400;
constexpr contents for_a_year{nullptr, -7200, 365 * day};

/// Signs what it is asked to, into `directory`.
class authority {
  using key_ptr = adapters::detail::openssl_ptr<EVP_PKEY, &EVP_PKEY_free>;
  using x509_ptr = adapters::detail::openssl_ptr<X509, &X509_free>;

 public:
  /// A root, or with a `parent` an intermediate.
  authority(scratch const& directory, std::string const& name, contents const& what = for_a_year,
            authority const* parent = nullptr)
      : directory_(directory), key_(EVP_EC_gen("P-256")), file_(directory / (name + ".pem")) {
    own_ = (parent != nullptr ? parent : this)->make(name, key_.get(), what, true);
    write(file_, [&](std::FILE* to) { PEM_write_X509(to, own_.get()); });
  }
  std::string const& file() const { return file_; }

  /// NAME.pem and NAME.key, and this authority beside them.
  tls sign(std::string const& name, contents const& what = {}) const {
    key_ptr const key{EVP_EC_gen(what.curve)};
    x509_ptr const signed_one = make(name, key.get(), what);
    tls made{directory_ / (name + ".pem"), directory_ / (name + ".key"), file_};
    write(made.certificate, [&](std::FILE* to) { PEM_write_X509(to, signed_one.get()); });
    write(made.key, [&](std::FILE* to) {
      PEM_write_PrivateKey(to, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
    });
    return made;
  }

 private:
  x509_ptr make(std::string const& name, EVP_PKEY* key, contents const& what,
                bool is_authority = false) const {
    x509_ptr made{X509_new()};
    X509_set_version(made.get(), 2);
    ASN1_INTEGER_set(X509_get_serialNumber(made.get()), ++serial_);
    X509_gmtime_adj(X509_getm_notBefore(made.get()), what.from);
    X509_gmtime_adj(X509_getm_notAfter(made.get()), what.until);
    X509_set_pubkey(made.get(), key);
    X509_NAME* const subject = X509_NAME_new();
    X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_ASC,
                               reinterpret_cast<unsigned char const*>(name.c_str()), -1, -1, 0);
    X509_set_subject_name(made.get(), subject);
    X509_NAME_free(subject);
    X509* const by = own_ ? own_.get() : made.get();
    X509_set_issuer_name(made.get(), X509_get_subject_name(by));
    if (what.use != nullptr) add(made.get(), NID_ext_key_usage, what.use);
    if (what.key_usage != nullptr) add(made.get(), NID_key_usage, what.key_usage);
    if (what.names != nullptr && !is_authority) add(made.get(), NID_subject_alt_name, what.names);
    if (is_authority) add(made.get(), NID_basic_constraints, "critical,CA:TRUE");
    X509_sign(made.get(), key_.get(), EVP_sha256());
    return made;
  }
  static void add(X509* to, int what, char const* value) {
    adapters::detail::openssl_ptr<X509_EXTENSION, &X509_EXTENSION_free> const one{
        X509V3_EXT_conf_nid(nullptr, nullptr, what, value)};
    X509_add_ext(to, one.get(), -1);
  }
  template <class Write>
  static void write(std::string const& file, Write&& what) {
    std::FILE* const to = std::fopen((file + ".new").c_str(), "w");
    what(to);
    std::fclose(to);
    std::filesystem::rename(file + ".new", file);
  }

  scratch const& directory_;
  key_ptr key_;
  x509_ptr own_;
  std::string file_;
  mutable long serial_ = 0;
};

}  // namespace synod::test
