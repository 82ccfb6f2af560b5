// SPDX-License-Identifier: BSL-1.0
// Unreplicated shards behind a network that delays and reorders, in virtual time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "synod/runtime/shard/backup/backup_records.hpp"
#include "synod/runtime/shard/base/node_view.hpp"
#include "synod/runtime/shard/machine/typed_shard.hpp"
#include "synod/runtime/shard/transactions/resolver.hpp"
#include "synod/shard/sharded.hpp"

namespace shard_test {

namespace sharding = synod::runtime::sharding;
class fake_world;

/// One client's connection, owned by its world.
class fake_link final : public sharding::shard_calls {
 public:
  explicit fake_link(fake_world& to) : world_(&to) {}
  fake_link(fake_link const&) = delete;
  fake_link& operator=(fake_link const&) = delete;

  /// At 0 the client has crashed: its requests go nowhere and end as `unknown`.
  std::size_t sends_left = SIZE_MAX;

  synod::detail::scheduler& clock() override;
  void post(synod::call_options const&, std::function<void(synod::call_status)> then) override {
    clock().start_timer(clock().now(), [next = std::move(then)](bool is_due) {
      next(is_due ? synod::call_status::done : synod::call_status::not_running);
    });
  }
  std::uint32_t shards() const override;
  synod::duration default_timeout() const override { return synod::seconds(10); }
  std::uint64_t random_bits() override;
  void send(sharding::group_id, synod::delivery, sharding::byte_view, synod::call_options const&,
            response_handler) override;

 private:
  fake_world* world_;
};

class fake_world final : public synod::detail::scheduler,
                         sharding::local_groups,
                         synod::detail::wake_sink {
 public:
  using group_id = sharding::group_id;
  using call_status = synod::call_status;

  fake_world(sharding::state_factory const& make, std::uint32_t shards, std::uint64_t seed,
             synod::duration abandon_after = synod::seconds(3))
      : random(seed), parked_(shards), resolver_(*this, connect(), abandon_after) {
    for (group_id g = 0; g < shards; ++g) states_.push_back(make(g, shards));
  }
  ~fake_world() { stop(); }

  std::mt19937_64 random;
  std::set<group_id> down;  ///< without quorum: requests wait, and commands time out as `unknown`
  std::uint64_t entries = 0;
  /// Of each request and each response.
  std::function<synod::duration()> delay = [this] {
    return synod::microseconds(100 + random() % 900);
  };
  /// Called after each command.
  std::function<void(group_id, sharding::byte_view)> on_entry;

  fake_link& connect() { return *links_.emplace_back(std::make_unique<fake_link>(*this)); }
  std::uint32_t shards() const { return static_cast<std::uint32_t>(states_.size()); }
  sharding::shard_state& shard(group_id g) {
    return static_cast<sharding::shard_state&>(*states_[g]);
  }
  /// Replaces the state with its own snapshot.
  void restart(group_id g) {
    sharding::byte_string saved;
    states_[g]->save(saved);
    states_[g] = states_[g]->restored(saved).value();
  }
  void pass(synod::duration span) {
    bool is_over = false;
    after(span, [&] { is_over = true; });
    run_until(is_over);
  }
  void after(synod::duration span, std::function<void()> then) {
    start_timer(now_ + span, [next = std::move(then)](bool is_due) {
      if (is_due) next();
    });
  }
  void stop() { stop_timers(); }

  synod::instant now() const override { return now_; }
  bool can_block() const override { return !is_running_; }
  void run_until(bool const& is_done) override {
    is_running_ = true;
    while (!is_done) {
      for (group_id g = 0; g < shards(); ++g) resolver_.on_change(g);
      synod::instant due = next_timer().value();
      for (auto const& each : states_) due = std::min(due, each->next_deadline().value_or(due));
      now_ = std::max(now_, due);
      for (group_id g = 0; g < shards(); ++g) {
        auto const deadline = states_[g]->next_deadline();
        if (deadline && *deadline <= now_) change(g, [&] { states_[g]->expire(now_, {++index_}); });
      }
      run_timers(now_);
    }
    is_running_ = false;
  }

 private:
  friend fake_link;
  struct request {
    group_id shard;
    bool is_query;
    sharding::byte_string bytes;
    sharding::shard_calls::response_handler then;
    timer timeout{};
    synod::subscription cancel_link{};
    std::set<std::uint64_t> awaited{};
  };
  using pointer = std::shared_ptr<request>;

  void submit(pointer const& one, synod::duration timeout, synod::call_options const& options,
              bool is_lost) {
    if (options.cancel && options.cancel->is_cancelled())
      return reject(one, call_status::cancelled);
    if (timeout == synod::duration{}) return reject(one, call_status::timed_out);
    if (std::ranges::equal(one->bytes, sharding::node_view_query)) {
      return after({}, [this, one] {
        respond(*one, call_status::done, sharding::to_bytes(sharding::node_view{}));
      });
    }
    if (one->shard == sharding::metadata_group) return reject(one, call_status::shard_unavailable);
    auto const end = [this, one](call_status why) {
      respond(*one, one->is_query ? why : call_status::unknown);
    };
    if (options.cancel) {
      one->cancel_link = options.cancel->subscribe(
          [this, end] { after({}, [end] { end(call_status::cancelled); }); });
    }
    one->timeout = start_timer(now_ + timeout, [end](bool is_due) {
      end(is_due ? call_status::timed_out : call_status::not_running);
    });
    if (!is_lost) after(delay(), [this, one] { serve(one); });
  }
  void reject(pointer const& one, call_status why) {
    start_timer(now_, [this, one, why](bool) { respond(*one, why); });
  }
  void respond(request& one, call_status status, sharding::byte_view response = {}) {
    cancel_timer(one.timeout);
    one.cancel_link.reset();
    if (auto const then = std::exchange(one.then, nullptr)) then(status, response);
  }
  void serve(pointer const& one) {
    group_id const g = one->shard;
    if (down.contains(g)) {
      if (one->then) after(synod::milliseconds(100), [this, one] { serve(one); });
      return;
    }
    std::size_t size = 0;
    if (std::ranges::equal(one->bytes, sharding::limits_query)) {
      size = synod::detail::respond(synod::machine::session_response{}, buffer());
    } else if (auto const served = serve_image(g, one->bytes)) {
      size = *served;
    } else if (one->is_query) {
      one->awaited = keys_of([&] { size = states_[g]->query(one->bytes, buffer()); });
      if (size == synod::no_answer_yet) return parked_[g].push_back(one);
    } else {
      ++entries;
      synod::detail::has_history_rules = true;
      change(g, [&] { size = states_[g]->apply({{++index_}, now_, {1}}, one->bytes, buffer()); });
      synod::detail::has_history_rules = false;
      index_ = std::max(index_, states_[g]->loaded_era());
    }
    if (size > buffer().size()) return reject(one, call_status::response_too_large);
    after(delay(),
          [this, one, response = sharding::byte_string(buffer().data(), buffer().data() + size)] {
            respond(*one, call_status::done, response);
          });
    if (!one->is_query && on_entry) on_entry(g, one->bytes);
  }
  /// As an `image_server` does, for one backup at a time. Empty for other requests.
  std::optional<std::size_t> serve_image(group_id g, sharding::byte_view bytes) {
    using sharding::image_step;
    auto const decoded = synod::decode<sharding::data_request>(bytes);
    auto const* const asked = decoded ? std::get_if<sharding::pinned_image>(&*decoded) : nullptr;
    if (asked == nullptr) return std::nullopt;
    sharding::byte_string& image = images_[g];
    if (asked->step == image_step::measure)
      return sharding::write_value(std::uint64_t{image.size()}, buffer());
    if (asked->step == image_step::read) {
      auto const rest = sharding::byte_view{image}.subspan(static_cast<std::size_t>(asked->offset));
      return sharding::write_value(
          rest.first(std::min<std::size_t>(rest.size(), sharding::backup_chunk_bytes)), buffer());
    }
    if (asked->step == image_step::pin) {
      if (!shard(g).is_locked_by(asked->id))
        return sharding::write_status(call_status::conflict, buffer());
      image = sharding::to_bytes(shard(g).contents().header_at({{index_}, now_, {}}));
      sharding::shard_versions::save(*shard(g).user(), image);
    }
    return sharding::write_status(call_status::done, buffer());
  }
  /// A query that waits for locks is rerun only if it is woken; the others after every change.
  void change(group_id g, std::function<void()> const& how) {
    std::set<std::uint64_t> const woken = keys_of(how);
    std::erase_if(parked_[g], [&](pointer const& one) {
      bool is_due = one->awaited.empty();
      for (std::uint64_t const key : woken) is_due = is_due || one->awaited.contains(key);
      if (is_due && one->then) after({}, [this, one] { serve(one); });
      return is_due;
    });
  }
  std::set<std::uint64_t> keys_of(std::function<void()> const& run) {
    synod::detail::current_wake_sink = this;
    run();
    synod::detail::current_wake_sink = nullptr;
    return std::exchange(keys_, {});
  }
  static sharding::byte_string& buffer() {
    static sharding::byte_string bytes(std::size_t{1} << 20);
    return bytes;
  }

  void wake(synod::wake_key space, synod::wake_key key) noexcept override { wait_on(space, key); }
  void wait_on(synod::wake_key space, synod::wake_key key) noexcept override {
    if (space.value == UINT64_MAX - 1) keys_.insert(key.value);
  }
  void wait_on_range(synod::wake_key, synod::wake_key, synod::wake_key) noexcept override {}

  bool leads(group_id g) const override { return !down.contains(g); }
  sharding::group_state const& state(group_id g) const override { return *states_[g]; }
  // The resolver does not use these.
  std::vector<group_id> groups() const override { return {}; }
  synod::node_id replica_of(group_id) const override { return {1}; }
  std::optional<synod::membership> committed_members(group_id) const override { return {}; }
  bool has_caught_up(group_id, synod::node_id) const override { return true; }
  std::optional<synod::refusal> change_members(group_id,
                                               std::span<synod::membership_change const>) override {
    return {};
  }
  void transfer_leadership(group_id, synod::node_id) override {}
  void remove(group_id) override {}

  synod::instant now_{1};
  std::uint64_t index_ = 0;
  bool is_running_ = false;
  std::set<std::uint64_t> keys_;
  std::map<group_id, sharding::byte_string> images_;
  std::vector<std::unique_ptr<fake_link>> links_;
  std::vector<std::unique_ptr<sharding::group_state>> states_;
  std::vector<std::vector<pointer>> parked_;
  sharding::resolver resolver_;
};

inline synod::detail::scheduler& fake_link::clock() { return *world_; }
inline std::uint32_t fake_link::shards() const { return world_->shards(); }
inline std::uint64_t fake_link::random_bits() { return world_->random(); }
inline void fake_link::send(sharding::group_id shard, synod::delivery how,
                            sharding::byte_view bytes, synod::call_options const& options,
                            response_handler then) {
  bool const is_lost = sends_left == 0;
  if (!is_lost) --sends_left;
  world_->submit(
      std::make_shared<fake_world::request>(fake_world::request{
          shard, how == synod::delivery::question, {bytes.begin(), bytes.end()}, std::move(then)}),
      options.timeout.value_or(default_timeout()), options, is_lost);
}

/// Its calls through `at` must end before it is destroyed.
template <class Machine>
struct fake_client : synod::sharded<Machine> {
  explicit fake_client(fake_world& in) : fake_client(in.connect()) {}
  explicit fake_client(fake_link& own) : synod::sharded<Machine>(own), link(own) {}

  fake_link& link;
};

struct fake_world_owner {
  fake_world_owner(sharding::state_factory const& make, std::uint32_t shards, std::uint64_t seed)
      : world(make, shards, seed) {}
  fake_world world;
};
template <class Machine>
struct fake_sharded : fake_world_owner, fake_client<Machine> {
  explicit fake_sharded(std::uint32_t shards, std::uint64_t seed = 1, Machine initial = {},
                        synod::transaction_limits const& limits = {})
      : fake_world_owner(sharding::shard_factory(std::move(initial), limits), shards, seed),
        fake_client<Machine>(world) {}
  ~fake_sharded() { world.stop(); }
};

}  // namespace shard_test
