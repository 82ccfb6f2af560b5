// SPDX-License-Identifier: BSL-1.0
// The operations of sharded<M>, their limits, and the stored formats of a shard.
#include "synod/machine/calendar.hpp"
#include "synod/machine/lease_table.hpp"
#include "synod/service/leased.hpp"
#include "tests/runtime/shard/txn_support.hpp"
#include "tests/toolkit/machine/earlier_entries.hpp"

namespace txn_test {
using namespace ::txn_test;  // a unity build nests this file in another namespace

TEST_CASE("txn: the documented transfer") {
  fake_bank bank{8};
  // begin transfer
  bank.call("ann", deposit{"ann", 100}).value();
  auto paid =
      bank.transact(synod::on("ann", debit{"ann", 30}), synod::on("bob", credit{"bob", 30}));
  auto [left, received] = paid.value();           // 70 and 30
  auto totals = bank.query_all(total{}).value();  // one per shard; they add up to 100
  // end transfer
  CHECK(left == 70);
  CHECK(received == 30);
  CHECK(sum(totals) == 100);
}

TEST_CASE("txn: one shard takes one entry, and two take four") {
  fake_bank bank{shard_count};
  fund(bank);
  CHECK(bank.transact(transfer(ann, amy)).done());
  CHECK(balance(bank, amy) == 110);
  CHECK(std::exchange(bank.world.entries, 0) == 6);
  for (int i = 0; i < 5; ++i) {
    CHECK(bank.transact(transfer(ann, bob)).done());
    bank.world.pass(milliseconds(10));
  }
  CHECK(bank.world.entries == 20);
  CHECK(bank.world.shard(0).transactions().outcomes.size() == 1);
}

TEST_CASE("txn: participants may repeat a key, and a rejection undoes all") {
  fake_bank bank{shard_count};
  fund(bank);
  auto const pay = [&](std::size_t times) {
    return bank.transact(on(amy, credit{amy, 40}), std::vector(times, on(ann, debit{ann, 40})),
                         on(bob, credit{bob, 40}), on(ann, balance_of{ann}));
  };
  CHECK(pay(3).status() == call_status::aborted);
  CHECK((*pay(2) == std::tuple{140, std::vector<std::int64_t>{60, 20}, 140, 100}));
  CHECK(bank.transact(transfer(ann, bob, -1)).status() == call_status::invalid_argument);
  CHECK(bank.transact(std::vector<synod::keyed_call<debit>>{})->empty());
}

TEST_CASE("txn: a rejection names its participant") {
  fake_bank bank{shard_count};
  fund(bank);
  auto const third_debit =
      bank.transact(on(amy, credit{amy, 40}), std::vector(4, on(ann, debit{ann, 40})),
                    on(bob, credit{bob, 40}), on(ann, balance_of{ann}));
  CHECK(third_debit.status() == call_status::aborted);
  CHECK(third_debit.rejected_by() == 3U);
  auto const other_shard =
      bank.transact(on(ann, debit{ann, 1}), on(bob, balance_of{bob}), on(bob, debit{bob, -1}));
  CHECK(other_shard.status() == call_status::invalid_argument);
  CHECK(other_shard.rejected_by() == 2U);
  CHECK(bank.transact(on(ann, debit{ann, 999}), on(amy, credit{amy, 1})).rejected_by() == 0U);
  CHECK_FALSE(bank.transact(transfer(ann, bob)).rejected_by());
  CHECK_FALSE(bank.transact(std::vector(5000, on(ann, debit{ann, 0}))).rejected_by());
}

TEST_CASE("txn: each limit has its status and leaves nothing behind") {
  fake_bank bank{
      shard_count, 1, {}, {.max_transactions = 1, .max_operations = 3, .max_result_bytes = 20}};
  fund(bank);
  auto const debits = [&](std::size_t count) {
    std::vector all(count, on(ann, debit{ann, 1}));
    all.push_back(on(bob, debit{bob, 1}));
    call_status const status = bank.transact(all).status();
    bank.world.pass(milliseconds(10));
    return status;
  };
  CHECK(debits(4) == call_status::too_many_operations);
  CHECK(debits(3) == call_status::result_too_large);
  hold(bank.world, bank.link, {key_lock(amy)});
  CHECK(debits(1) == call_status::too_many_transactions);
  bank.world.pass(seconds(1));
  CHECK(is_clean(bank.world));
  CHECK(sum(*bank.query_all(total{})) == 500);
}

TEST_CASE("txn: calls through at() keep their order behind locks, and can be cancelled") {
  fake_bank bank{shard_count};
  synod::ordered mine{bank.at(ann)};
  hold(bank.world, bank.link, {key_lock(amy)});
  for (int i = 0; i < 10; ++i) {
    mine.submit(deposit{ann, 5}, status_slot{});
    mine.submit(debit{ann, 5}, status_slot{});
  }
  CHECK(mine.within(milliseconds(5)).call(deposit{ann, 1}).status() == call_status::timed_out);
  synod::cancellable doomed{mine};
  bank.world.after(milliseconds(5), [&] { doomed.cancel(); });
  CHECK(doomed.call(deposit{ann, 1}).status() == call_status::cancelled);
  CHECK(*mine.call(total{}) == 0);
  CHECK(&bank.at(ann) == &bank.at(amy));
}

struct take_seat {
  synod::lease_id lease;
};
struct await_vacancy {};
struct seat {
  using calls = synod::calls<take_seat, await_vacancy>;
  synod::lease_id owner;

  void apply(take_seat const& t) { owner = t.lease; }
  bool prepare(synod::transaction, take_seat const&) const { return owner == synod::lease_id{}; }
  void commit(synod::context const&, synod::transaction, take_seat const& t) { apply(t); }
  void abort(synod::transaction, take_seat const&) {}
  void lease_ended(synod::context const&, synod::lease_id id) {
    if (id == owner) owner = {};
  }
  synod::blocking<bool> query(await_vacancy const&) const {
    if (owner != synod::lease_id{}) return synod::not_yet;
    return true;
  }
};

TEST_CASE("txn: a lease belongs to the shard that granted it") {
  shard_test::fake_sharded<synod::with_leases<seat>> hall{shard_count};
  auto const mine = hall.at(ann).lease(seconds(2)).value();
  auto const& keeper = synod::detail::lease_access::keeper_of(mine);
  CHECK(keeper.belongs_to(*synod::detail::leases_on(hall.at(ann))));
  CHECK_FALSE(keeper.belongs_to(*synod::detail::leases_on(hall.at(bob))));
}

TEST_CASE("txn: parts, leases and blocking queries respect locks", "[txn_expiry_ignores_locks]") {
  shard_test::fake_sharded<synod::with_leases<seat>> hall{shard_count};
  auto const mine = hall.at(ann).lease(seconds(2)).value();
  auto const take = [&] {
    return hall.transact(on(ann, take_seat{mine.id()}), on(bob, await_vacancy{})).status();
  };
  CHECK(take() == call_status::done);
  CHECK(take() == call_status::aborted);

  shard_test::fake_client<synod::with_leases<seat>> other{hall.world};
  hold(hall.world, other.link, {key_lock(ann)});
  status_slot const vacancy;
  other.call(ann, await_vacancy{}, {.timeout = seconds(60)}, vacancy);
  hall.world.pass(seconds(5));
  auto const reader = hold(hall.world, other.link, {key_lock(ann, false)});
  hall.link.sends_left = 0;
  hall.world.pass(seconds(10));
  CHECK(vacancy.is({}));
  reader.release();
  hall.world.pass(milliseconds(10));
  CHECK(vacancy.is(call_status::done));
  hall.link.sends_left = SIZE_MAX;
  CHECK(take() == call_status::lease_expired);
}

TEST_CASE("txn: expiry first lets transactions on other keys pass, and then takes its turn") {
  shard_test::fake_sharded<synod::with_leases<seat>> hall{shard_count};
  auto const ticket = [&] { return hall.world.shard(0).transactions().expiry_ticket; };
  auto const lease = hall.at(ann).call(synod::grant_lease{seconds(2)}).value();
  hall.world.pass(milliseconds(1900));
  auto const holder = hold(hall.world, hall.link, {key_lock(ann)});
  hall.world.pass(milliseconds(150));
  CHECK(ticket() == sh::lock_index::last_ticket);
  CHECK(hall.transact(on(amy, await_vacancy{}), on(bob, await_vacancy{})).done());
  CHECK(ticket() == sh::lock_index::last_ticket);

  hall.world.pass(milliseconds(250));
  status_slot const later;
  hall.transact(on(amy, take_seat{lease}), on(bob, await_vacancy{}), later);
  hall.world.pass(milliseconds(100));
  CHECK(later.is({}));
  holder.release();
  hall.world.pass(milliseconds(100));
  CHECK(later.is(call_status::lease_expired));
}

struct dated_seat {
  using calls = synod::calls<await_vacancy>;
  static constexpr synod::calendar calendar{};
  bool is_taken = true;

  bool query(await_vacancy const&) const { return !is_taken; }
  std::optional<synod::instant> next_deadline() const {
    if (!is_taken) return {};
    return calendar.deadline(synod::calendar_time{std::chrono::milliseconds{1'000'000}});
  }
  void expire(synod::instant) { is_taken = false; }
};

TEST_CASE("txn: expiry at a date takes its turn too") {
  shard_test::fake_sharded<dated_seat> hall{shard_count};
  hall.world.pass(seconds(1));
  auto const holder = hold(hall.world, hall.link, {key_lock(ann)});
  auto const ticket_at = [&](std::uint64_t unix_ms) {
    synod::detail::date_scope const dated{{hall.world.now(), unix_ms}};
    hall.world.pass(milliseconds(10));
    return hall.world.shard(0).transactions().expiry_ticket;
  };
  CHECK(ticket_at(1'000'000) == sh::lock_index::last_ticket);
  CHECK(ticket_at(1'000'200) == sh::lock_index::last_ticket);
  std::uint64_t const ticket = ticket_at(1'000'300);
  CHECK((ticket != 0 && ticket != sh::lock_index::last_ticket));
}

TEST_CASE("txn: a shard rejects malformed, misrouted and overtaken requests") {
  auto const shard = sh::shard_factory<banking::sharded_accounts>()(0, shard_count);
  std::array<std::byte, 64> out{};
  auto const apply = [&](sh::byte_view request) {
    return sh::step_response_in(call_status::done,
                                sh::byte_view{out}.first(shard->apply({}, request, out)));
  };
  auto const status = [&](sh::data_request const& request) {
    return call_status{apply(sh::request_bytes(request)).status};
  };
  sh::byte_string const call = synod::test::trimmed_call<banking::sharded_accounts>(credit{"a", 1});
  sh::transaction_step step{{1, 2},
                            shard_count,
                            sh::step_kind::prepare,
                            false,
                            {sh::lock_request{7, true}},
                            {{sh::action::prepare, call}},
                            sh::decider_ref{1, 0}};
  sh::byte_string const bytes = sh::request_bytes(step);
  std::uint64_t const before = shard->fingerprint();
  for (std::size_t size = 0; size < bytes.size(); ++size)
    CHECK(call_status{apply(sh::byte_view{bytes}.first(size)).status} ==
          call_status::not_understood);
  CHECK(status(sh::plain_call{4}) == call_status::wrong_shard);
  CHECK(status(sh::transaction_step{.shards = 4}) == call_status::wrong_shard);
  CHECK(status(sh::decide_commit{{}, {shard_count}}) == call_status::wrong_shard);
  CHECK(shard->fingerprint() == before);

  CHECK(apply(bytes).verdict == sh::step_verdict::ok);
  step.id = {3, 4};
  apply(sh::request_bytes(sh::finish_transactions{{step.id}, false}));
  CHECK(apply(sh::request_bytes(step)).verdict == sh::step_verdict::lost);

  sh::byte_string saved;
  shard->save(saved);
  CHECK(shard->restored(saved).value()->fingerprint() == shard->fingerprint());
  for (std::size_t size = 0; size < saved.size(); ++size)
    CHECK(!shard->restored(sh::byte_view{saved}.first(size)));
  // Golden values: logs and snapshots hold these bytes.
  CHECK(synod::fingerprint(bytes) == 0x44f434b8f7afd055U);
  CHECK(synod::fingerprint(saved) == 0x71e602a575ed52f9U);
  CHECK(sh::lock_key("ann") == 0x482c89484cbd62c8U);
}

}  // namespace txn_test
