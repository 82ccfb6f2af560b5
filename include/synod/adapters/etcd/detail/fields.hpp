// SPDX-License-Identifier: BSL-1.0
// Protobuf messages by field number. Generated classes could clash with those of the application.
#pragma once

#include <google/protobuf/unknown_field_set.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::etcd {

class field_writer {
 public:
  template <class Number>
  field_writer& number(int field, Number value) {
    fields_.AddVarint(field, static_cast<std::uint64_t>(value));
    return *this;
  }
  /// Omits the empty string.
  field_writer& text(int field, std::string const& value) {
    return value.empty() ? *this : bytes(field, value);
  }
  field_writer& bytes(int field, std::string const& value) {
    fields_.AddLengthDelimited(field, value);
    return *this;
  }
  /// Beyond the size limit of protobuf, the result is malformed: an empty txn would succeed.
  std::string finish() const {
    std::string encoded;
    if (!fields_.SerializeToString(&encoded)) encoded.assign(1, '\xff');
    return encoded;
  }

 private:
  google::protobuf::UnknownFieldSet fields_;
};

/// Absent fields are zero or empty. A message shares `is_valid` with those nested in it.
class field_reader {
 public:
  field_reader(std::string_view encoded, bool& is_valid) : is_valid_(is_valid) {
    require(encoded.empty() ||
            fields_.ParseFromArray(encoded.data(), static_cast<int>(encoded.size())));
  }

  bool require(bool condition) const noexcept { return is_valid_ = is_valid_ && condition; }
  std::int64_t number(int field) const {
    std::uint64_t last = 0;
    visit_all(field, raw::TYPE_VARINT, [&](raw const& each) { last = each.varint(); });
    return static_cast<std::int64_t>(last);
  }
  std::string_view text(int field) const {
    std::string_view last;
    for_each_text(field, [&](std::string_view each) { last = each; });
    return last;
  }
  field_reader message(int field) const { return {text(field), is_valid_}; }
  void for_each_text(int field, auto const& use) const {
    visit_all(field, raw::TYPE_LENGTH_DELIMITED, [&](raw const& each) {
      use(std::string_view{each.length_delimited().data(), each.length_delimited().size()});
    });
  }
  void for_each(int field, auto const& use) const {
    for_each_text(field, [&](std::string_view each) { use(field_reader{each, is_valid_}); });
  }

 private:
  using raw = google::protobuf::UnknownField;

  void visit_all(int field, raw::Type type, auto const& use) const {
    for (int i = 0; i < fields_.field_count(); ++i) {
      raw const& each = fields_.field(i);
      if (each.number() == field && require(each.type() == type)) use(each);
    }
  }

  google::protobuf::UnknownFieldSet fields_;
  bool& is_valid_;
};

/// Returns nothing if the message is malformed.
template <class T>
std::optional<T> decode(std::string_view encoded, T (*read)(field_reader const&)) {
  bool is_valid = true;
  T value = read(field_reader{encoded, is_valid});
  if (!is_valid) return std::nullopt;
  return value;
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail::etcd
