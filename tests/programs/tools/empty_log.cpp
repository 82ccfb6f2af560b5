// SPDX-License-Identifier: BSL-1.0
// Usage: synod-empty-log DIRECTORY CLUSTER. Creates a log with a name that synod-server would
// reject.
#include <iostream>
#include <string>

#include "synod/adapters/files/detail/data_log.hpp"

int main(int count, char** words) {
  if (count != 3) return 2;
  std::string why;
  if (synod::adapters::open_data(words[1], {words[2], synod::node_id{1}, 1, {}}, why)) return 0;
  std::cerr << why << '\n';
  return 1;
}
