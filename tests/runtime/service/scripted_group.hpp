// SPDX-License-Identifier: BSL-1.0
// A node around one stand-in for a `hosted_group`, for tests of the services of a `group_host`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "synod/runtime/node/group_table.hpp"
#include "synod/service/detail/any_log.hpp"

namespace synod::test {

struct scripted_environment : runtime::host_environment {
  explicit scripted_environment(any_log stored) : store(std::move(stored)) {}
  virtual ~scripted_environment() = default;

  bool is_up(node_id) const override { return true; }
  void request_turn() override {}
  std::string prefix_of(runtime::group_id) const override { return {}; }
  void report(runtime::report_level, std::string_view line) override { events += line; }
  runtime::verdict_store verdicts_of(runtime::group_id) override {
    return runtime::verdicts_in(store);
  }
  void on_diverged(runtime::group_id, runtime::divergence_guard const&) override {
    has_diverged = true;
  }
  std::optional<std::uint64_t> available_bytes() override { return store.available_bytes(); }
  void publish(runtime::space_report const&) override {}

  static runtime::group_id id() { return 0; }
  any_log& log() { return store; }
  bool said(std::string const& text) const { return events.find(text) != std::string::npos; }

  any_log store;
  std::string events;
  synod::instant review_at;
  std::uint64_t unreviewed_bytes = 0;
  bool is_touched = false;
  bool has_alarm = false;
  bool has_diverged = false;
};

}  // namespace synod::test
