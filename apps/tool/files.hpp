// SPDX-License-Identifier: BSL-1.0
// The input and output files of a tool, and the errors it reports about them.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "apps/text/lines.hpp"

namespace tool {

/// An error that ends a tool with status 1.
struct bad_input {
  std::string what;       ///< position and cause; escaped when printed
  std::string context{};  ///< further lines, already safe to print
};

/// Receives a message about input that was accepted but may not mean what its author intended.
using warning_handler = std::function<void(std::string const&)>;

/// "file:line"
inline std::string position(std::string const& file, std::size_t line) {
  return file + ":" + std::to_string(line);
}

/// A file, or standard input for `-`. Throws `text::read_error`.
text::source open_input(std::string const& name);

/// Throws `bad_input` with the cause unless all of `content` was written.
void write_file(std::string const& name, std::string const& content);

}  // namespace tool
