// SPDX-License-Identifier: BSL-1.0
// Looking up keys in every placement, and comparing two of them.
#include <memory>

#include "benchmarks/width/placements.hpp"
#include "benchmarks/width/width.hpp"
#include "synod/ring/batch.hpp"
#include "synod/ring/holder.hpp"
#include "synod/ring/movement.hpp"
#include "synod/ring/owner_groups.hpp"
#include "synod/ring/plan_totals.hpp"
#include "synod/ring/typed_plan.hpp"

namespace {

using synod::spread;
using width::fleet;
using width::growth;
using width::keep;
using width::shape;

enum class call : std::uint8_t {
  index_of,
  owner,
  owner_if,
  lazy_replicas,
  replica_names,
  replica_indices,
  owners,
  owners_of,
  replica_sets,
  group_by_owner,
  movement,
  reader_owner,
  holder_update,
  points,
  point,
  plan,
  totals,
  copies,
};

/// How much of a placement is measured. Code that placements share is compiled for only a few.
enum class depth : std::uint8_t {
  owners,    // for layouts, which differ only in their points and the hash of keys
  replicas,  // also replica sets
  all,       // also what builds on both
};

struct request {
  call what{};
  std::span<std::string const> keys{};
  synod::replication rule{1, spread::nodes};
};

/// Two successive placements behind one virtual function, so that the rows are compiled once.
class subject {
 public:
  virtual ~subject() = default;
  virtual bool run(request const& asked) = 0;
};

template <class P, depth Depth>
class subject_of final : public subject {
 public:
  subject_of(fleet const& all, fleet const& fewer, std::size_t size, bool has_capacity)
      : all_(all),
        ring_(width::make<P>(all, size, has_capacity)),
        smaller_(width::make<P>(fewer, size, has_capacity)),
        indices_(std::max(size, 3 * width::suite::calls())),
        names_(size) {
    for (std::size_t i = 0; i < width::suite::calls(); ++i) hashes_.push_back(synod::mix64(i));
  }

  bool run(request const& asked) override {
    auto const [what, keys, rule] = asked;
    if (what == call::index_of) {
      auto const& ids = all_.ids<P>();
      for (std::size_t i = 0; i < keys.size(); ++i) keep(ring_.index_of(ids[i % ids.size()]));
    } else if (what == call::owner) {
      for (auto const& key : keys) keep(ring_.owner(key));
    } else if (what == call::owners) {
      synod::owners(ring_, keys, indices_);
    } else if (what == call::owners_of) {
      synod::owners_of(ring_, std::span{hashes_}.first(keys.size()), indices_);
    } else if constexpr (Depth != depth::owners) {
      run_replicas(asked);
    }
    return true;
  }

 private:
  void run_replicas(request const& asked) {
    auto const [what, keys, rule] = asked;
    auto const& names = synod::detail::untyped(ring_);
    if (what == call::owner_if) {
      for (auto const& key : keys) keep(*ring_.owner_if(key, [](auto const&) { return true; }));
    } else if (what == call::lazy_replicas) {
      for (auto const& key : keys) {
        for (auto const& node : ring_.replicas(key, rule)) keep(node);
      }
    } else if (what == call::replica_names) {
      for (auto const& key : keys)
        keep(names.replicas(key, std::span{names_}.first(rule.count), rule.how));
    } else if (what == call::replica_indices) {
      for (auto const& key : keys)
        keep(ring_.replicas(key, std::span{indices_}.first(rule.count), rule.how));
    } else if (what == call::replica_sets) {
      synod::replica_sets(ring_, keys, rule, indices_);
    } else if constexpr (Depth == depth::all) {
      run_shared(asked);
    }
  }

  void run_shared(request const& asked) {
    auto const [what, keys, rule] = asked;
    if (what == call::group_by_owner) {
      keep(synod::group_by_owner(ring_, keys).value());
    } else if (what == call::movement) {
      keep(synod::movement_of_keys(smaller_, ring_, keys));
    } else if (what == call::reader_owner || what == call::holder_update) {
      synod::ring_holder<P> holder{ring_};
      auto reader = holder.reader();
      for (auto const& key : keys) {
        if (what == call::holder_update) keep(holder.update([](P const& now) { return now; }));
        auto const pin = reader.pin();
        keep(pin->owner(key));
      }
    } else if constexpr (synod::interval_placement<synod::detail::untyped_t<P>>) {
      auto const& names = synod::detail::untyped(ring_);
      if (what == call::points) {
        for (auto at = names.points(); !at.done(); at.advance()) keep(*at);
      } else if (what == call::point) {
        for (std::size_t i = 0; i < keys.size(); ++i)
          keep(names.point(hashes_[i] % names.point_count()));
      } else if (what == call::plan) {
        keep(plan(smaller_, ring_).share());
      } else if (what == call::totals) {
        keep(totals(plan(smaller_, ring_)).value());
      } else {
        keep(copies(smaller_, ring_, rule).share());
      }
    }
  }

  fleet const& all_;
  P ring_;
  P smaller_;
  std::vector<std::uint64_t> hashes_;
  std::vector<std::uint32_t> indices_;
  std::vector<synod::detail::name_of_t<synod::detail::untyped_t<P>>> names_;
};

struct variant {
  std::string name;
  std::size_t (*size_for)(std::size_t, std::size_t);
  std::unique_ptr<subject> (*make)(fleet const&, fleet const&, std::size_t, bool);
  depth measured;
  bool takes_any_weights;
  bool has_capacity;
  /// How the cost of one lookup grows.
  growth lookup;
};

template <class P, depth Depth = depth::replicas>
variant variant_of(std::string name, bool has_capacity = false) {
  using names = synod::detail::untyped_t<P>;
  auto const make = [](fleet const& all, fleet const& fewer, std::size_t size,
                       bool capacity) -> std::unique_ptr<subject> {
    return std::make_unique<subject_of<P, Depth>>(all, fewer, size, capacity);
  };
  constexpr bool is_limited =
      std::same_as<P, width::static_ring> || std::same_as<P, synod::envoy_ring>;
  return {std::move(name),
          width::size_for<P>,
          make,
          Depth,
          synod::weighted_placement<names> && !is_limited,
          has_capacity,
          std::same_as<P, synod::rendezvous> ? growth::linear : growth::constant};
}

class rows {
 public:
  rows(width::suite& suite, variant const& what, std::size_t size)
      : suite_(suite), what_(what), size_(size) {
    for (std::size_t i = 0; i < width::suite::calls(); ++i)
      keys_.push_back("user:" + std::to_string(i));
  }

  void run() {
    use(shape::even_zones);
    owners();
    if (what_.measured == depth::owners) return;
    one_replica();
    three("3 replicas", spread::nodes);
    three("3 replicas by zone", spread::zones);
    three("4 replicas, zones first", spread::zones_first, 4);
    many("nodes", spread::nodes);
    many("zones first", spread::zones_first);
    per_key("replica_sets", call::replica_sets, "3 replicas, indices", {3, spread::nodes});
    if (what_.measured == depth::all) shared();

    use(shape::lone_node);
    lopsided("3 replicas by zone, a zone of one node", {3, spread::zones});
    use(shape::small_zones);
    lopsided("5 replicas, zones first, small zones", {5, spread::zones_first});
    if (!what_.takes_any_weights) return;
    use(shape::heavy_node);
    lopsided("3 replicas, a heavy node", {3, spread::nodes});
  }

 private:
  void use(shape form) {
    subject_.reset();
    all_ = width::fleet_of(size_, form);
    fewer_ = width::fleet_of(what_.measured == depth::all ? size_ - 1 - (size_ / 10) : 1, form);
    subject_ = what_.make(all_, fewer_, size_, what_.has_capacity);
  }

  void measure(width::row row, call what, std::size_t keys,
               synod::replication rule = {1, spread::nodes}) {
    request const asked{what, std::span{keys_}.first(keys), rule};
    suite_.once(row, [&] { return subject_->run(asked); }, keys);
  }
  void per_key(std::string_view name, call what, std::string_view sibling = {},
               synod::replication rule = {1, spread::nodes}, double limit = 2,
               width::excuse known = {}) {
    std::size_t const keys = keys_.size() / (what_.lookup == growth::linear ? 16 : 1);
    measure({name, what_.lookup, sibling, limit, known}, what, keys, rule);
  }

  void owners() {
    measure({"index_of"}, call::index_of, keys_.size());
    per_key("owner", call::owner);
    per_key("owners", call::owners, "owner");
    per_key("owners_of", call::owners_of, "owner");
  }

  void one_replica() {
    width::excuse returns_optional;
    if (what_.name == "numbered_hash_ring")
      returns_optional = {"with g++, returning an optional number adds about 10 ns"};
    per_key("owner_if", call::owner_if, "owner", {1, spread::nodes}, 2, returns_optional);
    constexpr width::excuse counts{
        "it calls `owner`, and adds a few nanoseconds to count replicas"};
    constexpr synod::replication one{1, spread::nodes};
    per_key("1 replica, lazy", call::lazy_replicas, "owner", one, 2, counts);
    per_key("1 replica, names", call::replica_names, "owner", one, 2, counts);
    per_key("1 replica, indices", call::replica_indices, "owner", one, 2, counts);
  }

  void three(std::string const& name, spread how, std::size_t count = 3) {
    std::string const indices = name + ", indices";
    per_key(indices, call::replica_indices, {}, {count, how});
    per_key(name + ", names", call::replica_names, indices, {count, how});
    width::excuse copies_state;
    if (what_.name == "maglev")
      copies_state = {"setting up an iterator costs as much as its three table reads"};
    per_key(name + ", lazy", call::lazy_replicas, indices, {count, how}, 2, copies_state);
  }

  void many(std::string const& spread_name, spread how) {
    std::string const name = "half of all nodes as replicas, " + spread_name;
    std::string const indices = name + ", indices";
    synod::replication const rule{size_ / 2, how};
    std::size_t const keys = size_ < 100 ? 64 : 1;  // enough for the clock
    width::excuse scans;
    if (what_.lookup == growth::linear)
      scans = {"without memory for all scores, it scans the nodes for every few replicas",
               growth::quadratic};
    constexpr width::excuse restarts{
        "an iterator cannot allocate, so it starts over for every 16 nodes; spans do not",
        growth::quadratic};
    measure({indices, growth::linear, {}, 2, scans}, call::replica_indices, keys, rule);
    measure({name + ", names", growth::linear, indices, 2, scans}, call::replica_names, keys, rule);
    measure({name + ", lazy", growth::linear, indices, 2, restarts}, call::lazy_replicas, keys,
            rule);
  }

  void shared() {
    per_key("group_by_owner", call::group_by_owner);
    per_key("movement_of_keys", call::movement, "owner", {1, spread::nodes}, 4);  // two lookups
    per_key("ring_reader, pin and owner", call::reader_owner, "owner");
    per_key("ring_holder, update and owner", call::holder_update);
    measure({"points", growth::linear}, call::points, 1);
    measure({"point"}, call::point, keys_.size());
    measure({"plan", growth::linear}, call::plan, 1);
    measure({"totals", growth::linear}, call::totals, 1);
    measure({"copies", growth::linear}, call::copies, 1, {3, spread::zones});
  }

  void lopsided(std::string const& name, synod::replication rule) {
    width::excuse walks;
    if (what_.has_capacity)
      walks = {"its replica order is a sequence of random draws, of which none can be skipped",
               growth::linear};
    if (what_.name == "jump")
      walks = {"the first 16 candidates take up to 136 jumps before any can be skipped",
               growth::linear};
    std::string const indices = name + ", indices";
    std::size_t const keys = keys_.size() / 16;
    measure({indices, what_.lookup, {}, 2, walks}, call::replica_indices, keys, rule);
    measure({name + ", lazy", what_.lookup, indices, 2, walks}, call::lazy_replicas, keys, rule);
    if (what_.name == "hash_ring" && rule.how == spread::zones)
      measure({"copies, " + name, growth::linear, "copies", 4}, call::copies, 1, rule);
  }

  width::suite& suite_;
  variant const& what_;
  std::size_t size_;
  std::vector<std::string> keys_;
  fleet all_;
  fleet fewer_;
  std::unique_ptr<subject> subject_;
};

}  // namespace

int main(int count, char** words) {
  using namespace synod;
  width::suite suite{count, words};
  variant const variants[] = {
      variant_of<hash_ring, depth::all>("hash_ring"),
      variant_of<numbered_hash_ring>("numbered_hash_ring"),
      variant_of<width::typed_ring, depth::all>("typed_ring"),
      variant_of<width::static_ring>("static_ring"),
      variant_of<token_ring>("token_ring"),
      variant_of<thinned_ring>("thinned_ring"),
      variant_of<ketama_ring<ketama::spymemcached>, depth::owners>("ketama_ring"),
      variant_of<twemproxy_ring<>, depth::owners>("twemproxy_ring"),
      variant_of<nginx_ring, depth::owners>("nginx_ring"),
      variant_of<envoy_ring>("envoy_ring"),
      variant_of<maglev>("maglev"),
      variant_of<rendezvous>("rendezvous"),
      variant_of<jump>("jump"),
      variant_of<jump_back>("jump_back"),
      variant_of<anchor>("anchor"),
      variant_of<anchor>("anchor with capacity", true),
  };
  for (variant const& each : variants) {
    for (std::size_t step = 0; step < 3; ++step) {
      std::size_t const size = each.size_for(suite.sizes()[step], step);
      if (suite.begin(each.name + " lookups", size)) rows{suite, each, size}.run();
    }
  }
}
