// SPDX-License-Identifier: BSL-1.0
// The limits that follow from `memory_bytes`, in plain and in sharded services.
#include <cstdint>
#include <string>

#include "synod/runtime/node/checked_options.hpp"
#include "synod/service/detail/sharded_options.hpp"
#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {

using synod::runtime::fitted_to_memory;
using plan = synod::runtime::memory_plan;

std::string fitting_error(auto const& options) {
  try {
    fitted_to_memory(options);
  } catch (synod::service_error const& failure) {
    return failure.what();
  }
  return "";
}

TEST_CASE("memory_plan: the size that it asks for is sufficient and minimal") {
  for (auto const& share :
       {plan::state, plan::logs, plan::client_buffers, plan::waiting_calls, plan::watches,
        plan::sessions, plan::connections(false), plan::connections(true)}) {
    for (std::uint64_t value = 0; value * share.unit_bytes < plan::mib << 22;
         value = 3 * value + 1) {
      std::uint64_t const needed = plan::needed_mib(share, value) * plan::mib;
      CAPTURE(share.floor, share.percent, value, needed);
      CHECK(plan{needed}.limit(share) >= value);
      CHECK((needed == plan::least_bytes || plan{needed - plan::mib}.limit(share) < value));
    }
    CHECK(plan::needed_mib(share, UINT64_MAX) > plan::mib);  // no overflow
  }
}

TEMPLATE_TEST_CASE("memory_plan: lowers defaults, and keeps what the user chose", "",
                   synod::service_options, synod::sharded_options) {
  TestType options;
  CHECK(fitted_to_memory(options).max_client_bytes == options.max_client_bytes);
  options.memory_bytes = 512 * plan::mib;
  options.max_clients = 7;
  TestType const fitted = fitted_to_memory(options);
  CHECK(fitted.max_client_bytes == 52 * plan::mib);
  CHECK(fitted.max_clients == 7);
  CHECK(fitting_error(fitted).empty());
}

TEMPLATE_TEST_CASE("memory_plan: an error names the option that needs the most, and the size", "",
                   synod::service_options, synod::sharded_options) {
  TestType options;
  options.memory_bytes = 127 * plan::mib;
  CHECK(fitting_error(options) == "memory_bytes: 127 MiB is too small: a node needs 128 MiB");
  options.max_client_bytes = 52 * plan::mib;
  CHECK(fitting_error(options).ends_with("`max_client_bytes` needs 512 MiB"));
  options.max_clients = 256 + 10'240;
  CHECK(fitting_error(options).ends_with("`max_clients` needs 912 MiB"));
  options.memory_bytes = 912 * plan::mib;
  CHECK(fitting_error(options).empty());
}

TEST_CASE(
    "memory_plan: a state of any size restarts in the memory that it ran in, but not in less") {
  plan same{200 * plan::mib};
  plan less{199 * plan::mib};
  for (plan* const each : {&same, &less}) each->fit_stored(100 * plan::mib, "209715200");
  CHECK(same.size_text() == "209715200");
  CHECK_FALSE(same.failure());
  CHECK(less.failure());
}

TEST_CASE("memory_plan: checks the options that only one kind of service has") {
  synod::service_options plain;
  synod::sharded_options sharded;
  plain.memory_bytes = sharded.memory_bytes = plan::least_bytes;
  plain.max_keyed_bytes = 22 * plan::mib;
  sharded.max_log_bytes = 84 * plan::mib;
  CHECK(fitting_error(plain).ends_with("`max_keyed_bytes` needs 512 MiB"));
  CHECK(fitting_error(sharded).ends_with("`max_log_bytes` needs 512 MiB"));
}

TEST_CASE("memory_plan: a stored state may exceed its quota, but not the memory") {
  plan memory{512 * plan::mib};
  memory.fit_stored(150 * plan::mib);
  CHECK(!memory.failure());
  memory.fit_stored(300 * plan::mib);
  auto const failure = memory.failure();
  CHECK(std::string{failure ? failure->what() : ""}.ends_with("the stored state needs 1312 MiB"));
}

}  // namespace
// NOLINTEND(bugprone-chained-comparison)
