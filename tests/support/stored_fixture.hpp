// SPDX-License-Identifier: BSL-1.0
// Scratch copies of the archives in tests/packaging/compatibility/fixtures.
#pragma once

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "tests/support/log_script.hpp"

namespace synod::test {

class stored_fixture : public scratch_directory {
 public:
  explicit stored_fixture(std::string const& name) {
    fs::copy_file(archives() / (name + ".tar.gz"), *this / "archive");
    std::string const command = "cd '" + (*this / "").string() + "' && tar -xzf archive";
    REQUIRE((std::system(command.c_str()) == 0));
  }

 private:
  // Under ccache __FILE__ is relative to the build directory, which holds the working directory.
  static fs::path archives() {
    fs::path const path = fs::path(__FILE__).parent_path() / "../packaging/compatibility/fixtures";
    fs::path base = fs::current_path();
    while (!fs::exists(base / path) && base.has_relative_path()) base = base.parent_path();
    return base / path;
  }
};

inline std::string file_contents(fs::path const& file) {
  std::string contents(static_cast<std::size_t>(fs::file_size(file)), '\0');
  std::ifstream(file, std::ios::binary).read(contents.data(), std::ssize(contents));
  return contents;
}

/// The hash of each file, to check that a directory has not changed.
inline std::map<std::string, std::size_t> file_hashes(fs::path const& directory) {
  std::map<std::string, std::size_t> hashes;
  for (auto const& file : fs::directory_iterator(directory)) {
    hashes[file.path().filename()] = std::hash<std::string>{}(file_contents(file));
  }
  return hashes;
}

}  // namespace synod::test
