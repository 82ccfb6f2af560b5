// SPDX-License-Identifier: BSL-1.0
// A consumer of the component `redis`. It links the client, which rejects an empty address.
#include "synod/redis.hpp"

#include <cstdio>
#include <string_view>

int main() try {
  synod::redis_client const client{{.endpoint = ""}};
  std::puts(synod::coordination::counter{client, "hits"}.add().what());
  return 1;
} catch (synod::service_error const& error) {
  std::puts(error.what());
  return std::string_view{error.what()}.starts_with("endpoint") ? 0 : 1;
}
