// SPDX-License-Identifier: BSL-1.0
// Numbers and periods as etcd's flags write them.
#pragma once

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace synod_etcd {

template <class Number = std::uint32_t>
std::optional<Number> take_number(std::string_view& text) {
  Number number = 0;
  auto const [end, wrong] = std::from_chars(text.data(), text.data() + text.size(), number);
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  return wrong == std::errc{} ? std::optional{number} : std::nullopt;
}

/// Such as 1h30m. As in etcd, a plain number counts hours.
inline std::optional<std::chrono::milliseconds> read_period(std::string text) {
  using namespace std::chrono_literals;
  constexpr std::pair<std::string_view, std::chrono::milliseconds> units[] = {
      {"ms", 1ms}, {"s", 1s}, {"m", 1min}, {"h", 1h}};
  if (text.find_first_not_of("0123456789") == std::string::npos) text += 'h';
  std::chrono::milliseconds sum{};
  for (std::string_view rest = text; !rest.empty();) {
    auto const number = take_number(rest);
    auto const* const unit =
        std::find_if(std::begin(units), std::end(units),
                     [&](auto const& each) { return rest.starts_with(each.first); });
    if (!number || unit == std::end(units)) return std::nullopt;
    rest.remove_prefix(unit->first.size());
    sum += *number * unit->second;
    if (sum > 100'000h) return std::nullopt;
  }
  return sum;
}

}  // namespace synod_etcd
