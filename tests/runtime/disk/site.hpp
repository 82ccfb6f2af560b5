// SPDX-License-Identifier: BSL-1.0
// The directories and addresses of up to four nodes with machines on disk.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "synod/service.hpp"
#include "tests/runtime/disk/file_store.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/stored_fixture.hpp"

namespace synod::test {

struct site {
  scratch_directory here;
  std::vector<std::string> addresses;
  std::uint64_t keep_entries = service_tuning{}.keep_entries;

  site() {
    for (int id = 1; id <= 4; ++id)
      addresses.push_back(std::to_string(id) + "=127.0.0.1:" + std::to_string(free_port()));
  }
  /// Among the first `nodes`.
  service_options options(std::size_t id, std::size_t nodes = 1) const {
    service_options chosen{
        .id = id, .peers = addresses[0], .data = here / ("log" + std::to_string(id))};
    for (std::size_t i = 1; i < nodes; ++i) chosen.peers += "," + addresses[i];
    chosen.call_timeout = hang_guard();
    chosen.election_timeout = milliseconds(200);
    chosen.snapshot_entries = 20;
    chosen.events = {};
    chosen.bootstrap = bootstrap_policy::majority;  // tests start some nodes late
    return chosen;
  }
  std::string database(std::size_t id) const { return here / ("database" + std::to_string(id)); }

  template <class Store = file_store>
  auto start(std::size_t id, std::size_t nodes = 1, bool joins = false) const {
    service_options chosen = options(id, nodes);
    chosen.joins = joins;
    return std::make_unique<service<Store>>(chosen, open_database<Store>(database(id)),
                                            service_tuning{.keep_entries = keep_entries});
  }
  template <class Store = file_store>
  std::string error_at_start() const {
    try {
      start<Store>(1);
    } catch (service_error const& failure) {
      return failure.kind == failure_kind::data ? failure.what() : "";
    }
    return "";
  }
};

inline bool mentions(std::string const& text, char const* part) {
  UNSCOPED_INFO(text);
  return text.find(part) != std::string::npos;
}

}  // namespace synod::test
