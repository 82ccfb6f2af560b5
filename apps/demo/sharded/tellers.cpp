// SPDX-License-Identifier: BSL-1.0
#include "apps/demo/sharded/tellers.hpp"

#include <numeric>
#include <random>

namespace demo::sharded {

tellers::~tellers() {
  is_finishing_ = true;
  cancel_.cancel();
  finish();
}

void tellers::start() {
  for (unsigned i = 0; i < teller_count; ++i) threads_.emplace_back([this, i] { run_teller(i); });
  threads_.emplace_back([this] { run_auditor(); });
}

tellers::ledger const& tellers::finish() {
  is_finishing_ = true;
  for (std::thread& each : threads_) each.join();
  threads_.clear();
  return balances_;
}

call_counts tellers::counts() const {
  std::lock_guard const lock{mutex_};
  return counts_;
}

void tellers::transfer(std::size_t from, std::size_t to, std::int64_t amount) {
  auto const paid = bank_.transact(synod::on(account(from), banking::debit{account(from), amount}),
                                   synod::on(account(to), banking::credit{account(to), amount}),
                                   {.cancel = cancel_});
  std::lock_guard const lock{mutex_};
  if (paid.done()) {
    ++counts_.transfers;
    if (balances_[from]) *balances_[from] -= amount;
    if (balances_[to]) *balances_[to] += amount;
  } else if (paid.unknown()) {
    ++counts_.unknown;
    balances_[from].reset();
    balances_[to].reset();
  } else {
    ++(paid.status() == synod::call_status::aborted ? counts_.overdrawn : counts_.not_done);
  }
}

void tellers::run_teller(unsigned seed) {
  std::mt19937 random{seed};
  std::uniform_int_distribution<std::size_t> any_account{0, account_count - 1};
  std::uniform_int_distribution<std::int64_t> any_amount{1, opening_balance / 4};
  while (!is_finishing_) {
    std::size_t const from = any_account(random);
    std::size_t const to = any_account(random);
    if (from != to) transfer(from, to, any_amount(random));
  }
}

void tellers::run_auditor() {
  while (!is_finishing_) {
    if (auto const totals = bank_.query_all(banking::total{}, {.cancel = cancel_})) {
      std::lock_guard const lock{mutex_};
      ++counts_.audits;
      counts_.wrong_audits += std::reduce(totals->begin(), totals->end()) != expected_total;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(100));  // transfers wait during an audit
  }
}

}  // namespace demo::sharded
