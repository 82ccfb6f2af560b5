// SPDX-License-Identifier: BSL-1.0
// Numbers and periods as etcd's flags write them.
#pragma once

#include <absl/time/time.h>

#include <charconv>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace synod_etcd {

template <class Number = std::uint32_t>
std::optional<Number> take_number(std::string_view& text) {
  Number number = 0;
  auto const [end, wrong] = std::from_chars(text.data(), text.data() + text.size(), number);
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  return wrong == std::errc{} ? std::optional{number} : std::nullopt;
}

/// Such as 1h30m or 1.5h, rounded up. As in etcd, a plain number counts hours.
inline std::optional<std::chrono::milliseconds> read_period(std::string text) {
  if (text.find_first_not_of("0123456789") == std::string::npos) text += 'h';
  absl::Duration period;
  if (!absl::ParseDuration(text, &period) || period < absl::ZeroDuration() ||
      period > absl::Hours(100'000))
    return std::nullopt;
  return absl::ToChronoMilliseconds(absl::Ceil(period, absl::Milliseconds(1)));
}

}  // namespace synod_etcd
