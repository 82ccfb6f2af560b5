// SPDX-License-Identifier: BSL-1.0
// A consumer of the component `etcd`. It links the client, which rejects an empty address.
#include "synod/etcd.hpp"

#include <cstdio>
#include <string_view>

int main() try {
  synod::etcd_client const client{{.endpoints = ""}};
  std::puts(synod::coordination::counter{client, "hits"}.add().what());
  return 1;
} catch (synod::service_error const& error) {
  std::puts(error.what());
  return std::string_view{error.what()}.find("endpoints") != std::string_view::npos ? 0 : 1;
}
