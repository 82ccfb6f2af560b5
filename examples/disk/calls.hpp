// SPDX-License-Identifier: BSL-1.0
// The calls of the example machines: a store of strings.
#pragma once

#include <string>

namespace example {

struct put {
  std::string key;
  std::string value;
};
/// Responds with the new length. Unlike `put`, it shows if it is executed twice.
struct append {
  std::string key;
  std::string text;
};
struct erase {
  static constexpr bool allowed_when_full = true;
  std::string key;
};
struct get {
  std::string key;
};

}  // namespace example
