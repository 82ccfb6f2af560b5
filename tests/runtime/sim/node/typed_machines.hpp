// SPDX-License-Identifier: BSL-1.0
// The hash chain as a typed machine, as one on disk, and beside the coordination machines.
#pragma once

#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include "synod/coordination/counter_machine.hpp"
#include "synod/coordination/lock_machine.hpp"
#include "synod/coordination/queue_machine.hpp"
#include "synod/coordination/registry_machine.hpp"
#include "synod/coordination/store_machine.hpp"
#include "synod/machine/detail/disk_machine.hpp"
#include "synod/machine/typed_machine.hpp"
#include "tests/runtime/sim/grown_records.hpp"
#include "tests/runtime/sim/node/database.hpp"
#include "tests/toolkit/machine/earlier_entries.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

struct append_token {
  std::uint64_t token = 0;
  bool is_from_replica = current_command != nullptr;  ///< if the log lacks this member
};
struct append_token_when_full {
  static constexpr bool allowed_when_full = true;
  std::uint64_t token = 0;
};
struct read_state {};

template <class Record>
struct basic_chain {
  using calls = synod::calls<append_token, append_token_when_full, read_state>;
  static constexpr std::uint32_t version = Record::version;
  static constexpr date_use synod_date_use = Record::dates;

  std::string record = chain_record({});
  std::uint64_t limit = 1;
  std::string padding{};
  sim_records::record_map<Record> recent{};

  static basic_chain from(chain_arguments const& initial) {
    return {chain_record({.origin = initial.origin, .hash = initial.origin}), initial.limit,
            std::string(4096 * initial.padding_pages, 'p')};
  }
  chain_state state() const { return chain_database::state_in(record); }

  std::string apply(context const& in, append_token const& call) {
    if (current_fault != nullptr) current_fault->apply(call.token, padding);
    sim_records::write_record(recent, in.version, call.token, state().era != 0);
    chain_state next = state();
    append_to_chain(next, call.is_from_replica ? 0 : call.token, in.index, limit);
    return record = chain_record(next);
  }
  std::string apply(context const& in, append_token_when_full const& call) {
    return apply(in, append_token{call.token, false});
  }
  std::string query(read_state const&) const { return chain_record(state()); }
  void era_began(context const&, era const& begun) {
    chain_state next = state();
    begin_era(next, begun);
    record = chain_record(next);
  }
  void visit_limits(limit_visitor const& visit) { visit(chain_machine::limit_name, limit); }
  void migrate(migration_step const&) { sim_records::migrate_records(recent); }
};
using typed_chain = basic_chain<sim_records::first_record>;
using grown_chain = basic_chain<sim_records::grown_record>;

/// The version before `coordinated_chain`.
struct uncoordinated_chain {
  using calls = calls_with_parts<>;

  part<typed_chain> chain{};
};

struct coordinated_chain {
  using calls = calls_with_parts<>;
  static constexpr std::uint32_t version = 1;
  static constexpr bool snapshot_by_copy = true;

  part<grown_chain> chain{};
  part<lease_table> leases{};
  part<coordination::store_machine> store{};
  part<coordination::lock_machine> locks{{.max_ttl = seconds(5)}};
  part<coordination::queue_machine> queues{};
  part<coordination::counter_machine> counters{};
  part<coordination::registry_machine> services{};
};

class disk_chain : public disk_machine {
 public:
  using calls = typed_chain::calls;

  disk_chain(chain_database* files, chain_machine::observer const* on_apply, std::uint64_t limit)
      : schema_(files->commits.back().schema),
        files_(files),
        on_apply_(on_apply),
        open_{files->commits.back().record, limit},
        adopted_(files->commits.back().adopted) {}

  chain_state state() const { return open_.state(); }
  std::string apply(context const& in, append_token const& call) {
    if (schema_.size() != in.version * migration_steps) throw std::runtime_error("another schema");
    std::string response = open_.apply(in, call);
    files_->fault.apply(call.token, adopted_);
    (*on_apply_)(state());
    return response;
  }
  std::string apply(context const& in, append_token_when_full const& call) {
    return apply(in, append_token{call.token, false});
  }
  std::string query(read_state const& call) const { return open_.query(call); }
  void era_began(context const& in, era const& begun) { open_.era_began(in, begun); }
  void visit_limits(limit_visitor const& visit) { open_.visit_limits(visit); }
  bool allowed_when_full(append_token const&) const { return state().length % 4 == 0; }
  std::uint64_t available_bytes() const {
    return std::uint64_t{1} << (files_->is_nearly_full ? 12 : 40);
  }

  std::string checkpoint() override { return files_->commits.back().checkpoint; }
  void commit(std::string_view checkpoint) override {
    files_->commits.push_back({std::string{checkpoint}, open_.record, adopted_, schema_});
  }
  void sync() override { files_->sync(); }
  std::unique_ptr<disk_view> freeze() override {
    return std::make_unique<view>(files_->commits.back());
  }
  void clear() override { open_.record = adopted_ = schema_ = ""; }
  void load(std::string_view key, std::string_view value) override {
    (key == "chain" ? open_.record : key == "schema" ? schema_ : adopted_) = value;
  }
  std::uint64_t size_bytes() override { return open_.record.size() + 4 * state().length; }

 protected:
  static constexpr std::size_t migration_steps = 20;

  std::string schema_;

 private:
  struct view final : disk_view {
    explicit view(chain_database::commit last) : frozen(std::move(last)) {}
    void scan(visitor const& visit) override {
      auto const pass = [&](char const* key, std::string const& value) {
        return value.empty() || visit(key, value);
      };
      if (pass("schema", frozen.schema) && pass("adopted", frozen.adopted))
        pass("chain", frozen.record);
    }
    chain_database::commit frozen;
  };

  chain_database* files_;
  chain_machine::observer const* on_apply_;
  typed_chain open_;  // the transaction
  std::string adopted_;
};

/// The version after `disk_chain`. A step that is lost or repeated stops the node.
class migrated_chain final : public disk_chain {
 public:
  using disk_chain::disk_chain;
  static constexpr std::uint32_t version = 1;

  std::optional<std::string> migrate(migration_step const& step) {
    if (step.cursor != schema_) throw std::runtime_error("another step");
    schema_ += 's';
    return schema_.size() < migration_steps ? std::optional{schema_} : std::nullopt;
  }
};

template <class Machine, class Call>
std::vector<std::byte> bytes_of_call(Call const& call, bool is_trimmed = false) {
  if (is_trimmed) return test::trimmed_call<Machine>(call);
  std::vector<std::byte> bytes(typed_machine<Machine>::whole_call_size(call));
  bytes.resize(typed_machine<Machine>::encode_whole_call(call, bytes).value());
  return bytes;
}

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
