// SPDX-License-Identifier: BSL-1.0
// The load: threads that transfer money between random accounts, and one that audits the total.
#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "apps/demo/sharded/history.hpp"
#include "examples/machines/sharded_accounts.hpp"
#include "synod/shard/sharded.hpp"

namespace demo::sharded {

inline std::string account(std::size_t number) { return "account-" + std::to_string(number); }

class tellers {
 public:
  /// The balances that the committed transfers imply; empty after one with an unknown outcome.
  using ledger = std::vector<std::optional<std::int64_t>>;

  explicit tellers(synod::sharded<banking::sharded_accounts>& bank) : bank_(bank) {}
  ~tellers();

  void start();
  /// Waits for the calls in flight.
  ledger const& finish();
  call_counts counts() const;

 private:
  void transfer(std::size_t from, std::size_t to, std::int64_t amount);
  void run_teller(unsigned seed);
  void run_auditor();

  synod::sharded<banking::sharded_accounts>& bank_;
  synod::cancellation cancel_;
  std::atomic<bool> is_finishing_ = false;
  mutable std::mutex mutex_;  // for the next two
  call_counts counts_;
  ledger balances_ = ledger(account_count, opening_balance);
  std::vector<std::thread> threads_;
};

}  // namespace demo::sharded
