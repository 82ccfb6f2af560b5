// SPDX-License-Identifier: BSL-1.0
// A consumer of the component `zookeeper`. It links the client, which rejects an invalid address.
#include "synod/zookeeper.hpp"

#include <cstdio>
#include <string_view>

int main() try {
  synod::zookeeper_client const client{{.endpoints = ","}};
  std::puts(synod::coordination::mutex{client, "job"}.try_lock().what());
  return 1;
} catch (synod::service_error const& error) {
  std::puts(error.what());
  return std::string_view{error.what()}.starts_with("endpoints") ? 0 : 1;
}
