// SPDX-License-Identifier: BSL-1.0
#include "apps/tool/files.hpp"

#include <cerrno>
#include <cstdio>
#include <system_error>

namespace tool {

text::source open_input(std::string const& name) {
  return name == "-" ? text::from_standard_input() : text::from_file(name);
}

void write_file(std::string const& name, std::string const& content) {
  auto const failure = [&name](int error) {
    return bad_input{name + ": cannot be written: " + std::generic_category().message(error)};
  };
  std::FILE* const file = std::fopen(name.c_str(), "wbe");  // e: close-on-exec
  if (file == nullptr) throw failure(errno);
  int error = std::fwrite(content.data(), 1, content.size(), file) == content.size() ? 0 : errno;
  if (std::fclose(file) != 0 && error == 0) error = errno;
  if (error != 0) throw failure(error);
}

}  // namespace tool
