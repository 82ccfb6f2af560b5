// SPDX-License-Identifier: BSL-1.0
// A registration as other systems store it: a format version and the encoded instance.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/registry_machine.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/reflect/encode.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

struct stored_instance {
  std::uint8_t format = 1;
  instance details{};
};

inline std::string format_instance(instance const& details) {
  stored_instance const stored{.details = details};
  std::string value(synod::encoded_size(stored), '\0');
  (void)synod::encode(stored, std::as_writable_bytes(std::span{value}));
  return value;
}
/// Nothing for a value that `registry::add` could not have written.
inline std::optional<instance> parse_instance(std::string const& service,
                                              std::string const& value) {
  auto const stored = synod::decode<stored_instance>(std::as_bytes(std::span{value}));
  if (!stored || stored->format != 1 ||
      !registry_machine{}.validate({.service = service, .details = stored->details}))
    return std::nullopt;
  return stored->details;
}

}  // namespace synod::inline SYNOD_ABI::coordination::detail
