// SPDX-License-Identifier: BSL-1.0
// INCRBYFLOAT, in the precision of Redis on x86. `long double` would differ between replicas.
#include <algorithm>
#include <boost/multiprecision/cpp_bin_float.hpp>
#include <cstdlib>

#include "apps/server/key_commands.hpp"

namespace synod_server {

namespace {

using extended_float = boost::multiprecision::cpp_bin_float_double_extended;

std::optional<extended_float> float_in(std::string_view given) {
  constexpr std::size_t max_length = 5119;
  if (given.empty() || given.size() > max_length) return std::nullopt;
  std::string const text = lowercase(given);
  char* end = nullptr;
  (void)std::strtod(text.c_str(), &end);  // checks the syntax
  if (end != text.c_str() + text.size() || text.find_first_of("ax \t\n\v\f\r") != text.npos) {
    return std::nullopt;
  }
  if (text.find("inf") != text.npos) return std::numeric_limits<extended_float>::infinity();
  std::size_t const exponent = std::min(text.find('e'), text.size());
  if (text.find_first_of("123456789") >= exponent) return extended_float{0};
  if (text.size() - exponent > 7) return std::nullopt;
  extended_float value{text};
  if (value == 0 || !boost::multiprecision::isfinite(value)) return std::nullopt;
  return value;
}

std::string float_text(extended_float const& value) {
  if (abs(value) < 5e-18) return "0";
  std::string text = value.str(17, std::ios_base::fixed);
  while (text.back() == '0') text.pop_back();
  if (text.back() == '.') text.pop_back();
  return text;
}

}  // namespace

void run_incrbyfloat(key_command const& call) {
  std::string_view const stored = call.keys.get(call.words[1]).value_or("0");
  call.keys.budget().charge(
      300 + 10 * std::min<std::size_t>(stored.size() + call.words[2].size(), 10'000));
  auto const before = float_in(stored);
  auto const amount = float_in(call.words[2]);
  if (!before || !amount) return call.reply.error("ERR value is not a valid float");
  extended_float const sum = *before + *amount;
  if (!boost::multiprecision::isfinite(sum)) {
    return call.reply.error("ERR increment would produce NaN or Infinity");
  }
  std::string const text = float_text(sum);
  call.keys.budget().charge(10 * text.size());
  if (call.keys.put(call.words[1], text, call.reply)) call.reply.bulk(text);
}

}  // namespace synod_server
