// SPDX-License-Identifier: BSL-1.0
// Numbers in options are decimal. CLI11 alone reads 010 as eight and accepts 0x10, nan and "".
#pragma once

#include <CLI/CLI.hpp>
#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

namespace tool {

/// For `Option::transform`: accepts only a decimal `Number`, and removes leading zeros.
template <class Number>
CLI::Validator decimal() {
  auto const normalize = [](std::string& word) -> std::string {
    std::string_view digits = word;
    while (digits.starts_with(' ')) digits.remove_prefix(1);  // as some `wc -l` print
    if (digits.starts_with('+') && !digits.starts_with("+-")) digits.remove_prefix(1);
    Number value{};
    auto const [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
    if (error == std::errc::result_out_of_range) return "'" + word + "' is out of range";
    if (error != std::errc{} || end != digits.data() + digits.size() ||
        digits.find_first_not_of("0123456789+-.eE") != std::string_view::npos) {
      return "'" + word + "' is not a " + (std::is_unsigned_v<Number> ? "non-negative " : "") +
             (std::is_integral_v<Number> ? "decimal integer" : "decimal number");
    }
    if constexpr (std::is_integral_v<Number>) word = std::to_string(value);
    return {};
  };
  return CLI::Validator{normalize, ""};
}

/// Applies `decimal` to every numeric option of `app` and its subcommands. Call it after adding the
/// options. They are recognized by their type name or their `CLI::Range`; one with a custom
/// `type_name` and no range needs `->transform(tool::decimal<T>())`.
inline void require_decimal_numbers(CLI::App& app) {
  for (CLI::Option* const option : app.get_options()) {
    if (option->get_items_expected_max() == 0) continue;  // a flag
    std::string const type = std::string{":"}.append(option->get_type_name()).append(":");
    auto const is = [&type](std::string const& name) {
      return type.starts_with(name + ":") || type.find(name + " in ") != std::string::npos;
    };
    if (type.starts_with(":FLOAT:")) {  // NOLINT(bugprone-branch-clone): the order matters
      option->transform(decimal<double>());
    } else if (is(":UINT")) {
      option->transform(decimal<std::uint64_t>());
    } else if (is(":INT")) {
      option->transform(decimal<std::int64_t>());
    } else if (is(":FLOAT")) {
      option->transform(decimal<double>());
    }
  }
  for (CLI::App* const command : app.get_subcommands([](CLI::App*) { return true; })) {
    require_decimal_numbers(*command);
  }
}

}  // namespace tool
