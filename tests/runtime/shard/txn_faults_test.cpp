// SPDX-License-Identifier: BSL-1.0
// Transactions under crashes, delays, contention and shards without quorum.
#include "tests/runtime/shard/txn_support.hpp"

namespace txn_test {
using namespace ::txn_test;  // a unity build nests this file in another namespace

TEST_CASE("txn: a client may crash at every step",
          "[txn_forgets_outcome_early]"
          "[txn_query_ignores_locks][txn_snapshot_drops_locks]") {
  for (bool const is_contended : {false, true}) {
    std::set<std::int64_t> seen;
    for (std::size_t sends = 0; sends < 18; ++sends) {
      CAPTURE(is_contended, sends);
      fake_bank bank{shard_count, sends};
      fund(bank);
      bank.world.on_entry = [&](sh::group_id g, sh::byte_view) { bank.world.restart(g); };
      if (is_contended) hold(bank.world, bank.link, {key_lock(bob)});
      bank_client doomed{bank.world};
      doomed.link.sends_left = sends;
      status_slot const outcome;
      doomed.transact(on(ann, debit{ann, 20}), on(bob, credit{bob, 10}), on(cy, credit{cy, 10}),
                      outcome);
      bank.world.pass(seconds(1));
      std::int64_t const moved = (100 - balance(bank, ann)) / 2;
      CHECK(balance(bank, bob) == 100 + moved);
      CHECK(balance(bank, cy) == 100 + moved);
      bank.world.pass(seconds(12));
      CHECK(outcome.is(call_status::done) == (moved == 10));
      CHECK(is_clean(bank.world));
      seen.insert(moved);
    }
    CHECK(seen.size() == 2);
  }
}

TEST_CASE("txn: a shard may lose its quorum at every step", "[txn_collects_unacknowledged]") {
  for (sh::group_id victim = 0; victim < 2; ++victim) {
    for (std::uint64_t step = 1; step <= 4; ++step) {
      fake_bank bank{shard_count, step};
      fund(bank);
      bank.world.entries = 0;
      bank.world.on_entry = [&](sh::group_id, sh::byte_view) {
        if (bank.world.entries == step) bank.world.down = {victim};
      };
      transfer_reply const outcome = bank.transact(transfer(ann, bob));
      bank.world.pass(seconds(20));
      bank.world.down = {};
      CHECK(sum(*bank.query_all(total{})) == 500);
      if (!outcome.unknown()) CHECK(balance(bank, bob) == (outcome.done() ? 110 : 100));
      bank.world.pass(seconds(10));
      CHECK(is_clean(bank.world));
    }
  }
}

TEST_CASE("txn: any message may be late",
          "[txn_unknown_is_aborted][txn_commits_without_record]"
          "[txn_resolve_does_not_fence][txn_skips_read_validation]") {
  for (synod::duration const abandon_after : {milliseconds(20), seconds(60)}) {
    for (int late = 0; late < 8; ++late) {
      CAPTURE(abandon_after, late);
      fake_world world{sh::shard_factory<banking::sharded_accounts>(), shard_count, 1,
                       abandon_after};
      bank_client bank{world};
      fund(bank);
      int messages = 0;
      synod::duration const lateness = abandon_after < seconds(1) ? milliseconds(500) : seconds(15);
      world.delay = [&] { return messages++ == late ? lateness : milliseconds(1); };
      transfer_reply const outcome = bank.transact(transfer(ann, bob));
      world.pass(seconds(200));
      CHECK(balance(bank, ann) + balance(bank, bob) == 200);
      if (!outcome.unknown()) CHECK(balance(bank, bob) == (outcome.done() ? 110 : 100));
      CHECK(is_clean(world));

      messages = 0;
      world.after(milliseconds(100), [&] { bank.transact(transfer(ann, bob), {}, status_slot{}); });
      auto const both =
          bank.transact(std::vector{on(ann, balance_of{ann}), on(bob, balance_of{bob})});
      CHECK(sum(*both) == 200);
      world.stop();
    }
  }
}

TEST_CASE("txn: hot keys cause no deadlock, starvation or wrong total", "[txn_ignores_locks]") {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    fake_bank bank{shard_count, seed};
    fund(bank);
    std::array const keys{ann, amy, bob, ben, cy};
    bool is_over = false;
    int failures = 0;
    std::function<void(transfer_reply const&)> const next = [&](transfer_reply const& last) {
      if (!last && last.status() != call_status::aborted) ++failures;
      auto const& from = keys[bank.world.random() % 5];
      if (!is_over) bank.transact(transfer(from, keys[bank.world.random() % 5], 40), {}, next);
    };
    for (int i = 0; i < 8; ++i) next(call_status::aborted);
    for (int i = 1; i <= 6; ++i) {
      CHECK(bank.call(bob, deposit{bob, 1}).done());
      CHECK(balance(bank, ann) >= 0);
      CHECK(sum(*bank.query_all(total{})) == 500 + i);
    }
    CHECK(bank.world.now() < synod::instant{} + seconds(3));  // so no resolver had to help
    is_over = true;
    bank.world.pass(seconds(10));
    CHECK(failures == 0);
    CHECK(is_clean(bank.world));
  }
}

TEST_CASE("txn: a transfer yields to query_all instead of deadlocking with it") {
  fake_bank bank{shard_count};
  fund(bank);
  auto const held = hold(bank.world, bank.link, {key_lock(ann)});
  status_slot const paid;
  bank.transact(transfer(ann, bob), paid);
  bank.world.pass(milliseconds(10));
  bank.world.after(milliseconds(10), [&] { held.release(); });
  CHECK(bank.query_all(total{}).value().front() == 200);
  bank.world.pass(milliseconds(50));
  CHECK(paid.is(call_status::done));
}

TEST_CASE("txn: a shard without quorum leaves the other shards' keys usable") {
  for (sh::group_id victim = 0; victim < 2; ++victim) {
    fake_bank bank{shard_count};
    fund(bank);
    bank.world.down = {victim};
    status_slot const outcome;
    bank.transact(transfer(ann, bob), {}, outcome);
    bank.world.pass(milliseconds(10));
    std::string const& other = victim == 0 ? bob : ann;
    CHECK(*bank.call(other, deposit{other, 1}, {.timeout = seconds(2)}) == 101);
    CHECK(bank.query_all(total{}).status() == call_status::shard_unavailable);
    CHECK(outcome.is(call_status::shard_unavailable));
    bank.world.after(seconds(2), [&] { bank.world.down = {}; });
    CHECK(bank.transact(transfer(ann, bob)).done());
  }
}

TEST_CASE("txn: a transaction in doubt blocks only its own keys", "[txn_prepared_times_out]") {
  fake_bank bank{shard_count};
  fund(bank);
  bank_client doomed{bank.world};
  doomed.link.sends_left = 3;
  doomed.transact(transfer(ann, bob), status_slot{});
  bank.world.pass(milliseconds(10));
  bank.world.down = {0};
  status_slot const whole_shard;
  bank.at(bob).within(seconds(60)).submit(total{}, whole_shard);
  CHECK(bank.call(bob, balance_of{bob}).status() == call_status::shard_unavailable);
  CHECK(bank.transact(transfer(ben, cy), {.timeout = milliseconds(50)}).done());
  bank.world.down = {};
  CHECK(balance(bank, bob) == 110);
  bank.world.pass(seconds(1));
  CHECK(whole_shard.is(call_status::done));
}

TEST_CASE("txn: a waiting transaction ends by timeout, cancellation or shutdown") {
  fake_bank bank{shard_count};
  fund(bank);
  auto const held = hold(bank.world, bank.link, {key_lock(bob)});
  CHECK(bank.transact(transfer(ann, bob)).status() == call_status::timed_out);
  CHECK(bank.transact(transfer(ann, cy), {.timeout = seconds(0)}).status() ==
        call_status::timed_out);
  synod::cancellation const stop;
  bank.world.after(seconds(1), [stop] { stop.cancel(); });
  CHECK(bank.transact(transfer(ann, bob), {.cancel = stop}).status() == call_status::cancelled);
  CHECK(*bank.call(ann, balance_of{ann}, {.timeout = milliseconds(50)}) == 100);
  status_slot const last;
  bank.transact(transfer(ann, bob), last);
  bank.world.pass(seconds(1));
  bank.world.stop();
  CHECK(last.is(call_status::not_running));
}

TEST_CASE("txn: held locks commit only if all of them were kept") {
  fake_bank bank{shard_count};
  fund(bank);
  auto const pay = [&](sh::held_locks const& held, std::string const& who) {
    auto const write = sh::keyed_participant<banking::sharded_accounts>(
        on(who, credit{who, 1}), shard_count, sh::action::prepare);
    return wait_for<sh::responses>(bank.world,
                                   [&](auto const& then) { held.commit({write}, {}, then); })
        .status();
  };
  auto const lock = [&] {
    return hold(bank.world, bank.link, {key_lock(ann), key_lock(bob, false)});
  };
  auto const kept = lock();
  bank.world.pass(seconds(30));
  CHECK(balance(bank, bob) == 100);
  CHECK(pay(kept, ann) == call_status::done);
  CHECK(pay(kept, ann) == call_status::conflict);
  for (auto const& uncovered : {amy, bob, cy})
    CHECK(pay(lock(), uncovered) == call_status::conflict);

  auto const lost = lock();
  synod::transaction const id = bank.world.shard(1).transactions().open.begin()->first;
  bank.world.shard(1).apply({}, sh::request_bytes(sh::abandon_transaction{id}), {});
  CHECK(pay(lost, ann) == call_status::conflict);
  CHECK(sum(*bank.query_all(total{})) == 501);
}

}  // namespace txn_test
