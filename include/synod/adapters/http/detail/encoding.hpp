// SPDX-License-Identifier: BSL-1.0
// Bytes in URLs and in JSON strings.
#pragma once

#include <curl/curl.h>
#include <boost/beast/core/detail/base64.hpp>

#include <cstddef>
#include <memory>
#include <new>
#include <string>
#include <string_view>

#include "synod/adapters/detail/lock_engine/text.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

/// Owns a string that libcurl returned. Throws `std::bad_alloc` for null.
inline auto own_curl_string(char* text) {
  if (text == nullptr) throw std::bad_alloc{};
  return std::unique_ptr<char, void (*)(void*)>{text, &curl_free};
}

/// RFC 3986. Slashes stay.
inline std::string percent_encoded(std::string_view bytes) {
  std::string text;
  for (std::string const& segment : split(bytes, '/')) {
    int const size = static_cast<int>(segment.size());
    text.append(own_curl_string(curl_easy_escape(nullptr, segment.c_str(), size)).get()) += '/';
  }
  text.pop_back();
  return text;
}
/// A `%` that begins no escape stays.
inline std::string percent_decoded(std::string const& text) {
  int size = 0;
  auto const bytes = own_curl_string(
      curl_easy_unescape(nullptr, text.c_str(), static_cast<int>(text.size()), &size));
  return {bytes.get(), static_cast<std::size_t>(size)};
}

inline std::string to_base64(std::string_view bytes) {
  std::string text(boost::beast::detail::base64::encoded_size(bytes.size()), '\0');
  boost::beast::detail::base64::encode(text.data(), bytes.data(), bytes.size());
  return text;
}
/// Stops at the padding, or at any other character that is no digit.
inline std::string from_base64(std::string_view text) {
  std::string bytes(text.size(), '\0');  // `decoded_size` is too small for truncated text
  bytes.resize(boost::beast::detail::base64::decode(bytes.data(), text.data(), text.size()).first);
  return bytes;
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
