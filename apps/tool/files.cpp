// SPDX-License-Identifier: BSL-1.0
#include "apps/tool/files.hpp"

#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <system_error>

namespace tool {

std::string read_file(std::string const& name) {
  auto const all_of = [](std::istream& in) {
    return std::string{std::istreambuf_iterator<char>{in}, std::istreambuf_iterator<char>{}};
  };
  if (name == "-") return all_of(std::cin);
  std::error_code unknown;
  if (std::filesystem::is_directory(name, unknown)) throw bad_input{name + ": is a directory"};
  std::ifstream file{name, std::ios::binary};
  if (!file) throw bad_input{name + ": cannot be read"};
  try {
    return all_of(file);
  } catch (std::ios_base::failure const&) {  // by the buffer itself: a disk that fails
    throw bad_input{name + ": cannot be read"};
  }
}

void write_file(std::string const& name, std::string const& content) {
  std::ofstream file{name, std::ios::binary};
  file << content;
  file.close();
  if (!file) throw bad_input{name + ": cannot be written"};
}

}  // namespace tool
