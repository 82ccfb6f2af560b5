// The snippets of docs/rings.md.
#include <array>
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/ring.hpp"
#include "synod/ring/holder.hpp"
#include "synod/ring/serialize.hpp"
#include "synod/text.hpp"

// begin policy
// XXH3 with custom seeds gives a different layout.
struct salted {
  static std::uint64_t hash(std::string_view bytes, std::uint64_t seed) noexcept {
    return synod::xxh3::hash(bytes, seed ^ 0x5eed'0000'0000'0000);
  }
};
using salted_ring = synod::basic_hash_ring<salted>;
// end policy

// begin key_hook
class user_id {
 public:
  friend std::uint64_t synod_key(user_id const& key) { return key.number_; }

 private:
  std::uint64_t number_ = 42;
};
// end key_hook
static_assert(synod::hashable_key<user_id>);

int main() {
  // begin make
  auto const made = synod::hash_ring::make({{"cache-1"}, {"cache-2", 2.0}, {"cache-3"}});
  if (!made) {
    std::cerr << made.error().what << ", node " << made.error().place << '\n';
    return 1;
  }
  auto const ring = made.value();
  // end make

  // begin names
  std::vector<synod::ring_node> list;
  for (int i = 1; i <= 3; ++i) list.push_back({"cache-" + std::to_string(i), 1.0, "east"});
  auto const of_nodes = synod::hash_ring::make(list).value();

  std::vector<std::string> const names{"cache-1", "cache-2", "cache-3"};
  auto const of_names = synod::hash_ring::make(names).value();  // each of weight 1
  // end names
  if (of_nodes.owner("user:42") != of_names.owner("user:42")) return 1;

  // begin owner
  std::string_view const owner = ring.owner("user:42");  // text, bytes, integers
  std::uint32_t const index = ring.owner_index(42);      // its index in ring.nodes()
  std::uint64_t const hash = ring.hash_of("user:42");    // hashed once, used often
  if (ring.owner_of(hash) != owner || index >= ring.size()) return 1;
  // end owner

  // begin replicas
  auto const walk = ring.replicas("user:42", 5);
  for (std::string_view node : walk) std::cout << node << ' ';  // the owner first, three in all
  std::cout << "and " << walk.shortfall() << " too few\n";      // 2

  std::array<std::uint32_t, 2> nodes;
  auto const [found, shortfall] = ring.replicas("user:42", nodes);
  if (found != 2 || shortfall != 0) return 1;
  // end replicas

  // begin zones
  auto const spread_out =
      synod::hash_ring::make({{"web-1", 1, "east"}, {"web-2", 1, "east"}, {"web-3", 1, "west"}})
          .value();
  auto const apart = spread_out.replicas("user:42", 3, synod::spread::zones);
  if (apart.size() != 2 || apart.shortfall() != 1) return 1;  // there are only two zones
  for (std::string_view node : spread_out.replicas("user:42", 3, synod::spread::zones_first)) {
    std::cout << node << ' ';  // one of each zone, then the third
  }
  // end zones

  // begin numbers
  auto const numbered = synod::numbered_hash_ring::make({{{17}}, {{4}, 2.0}, {{99}}}).value();
  synod::node_id const holder = numbered.owner("user:42");
  // end numbers
  if (numbered.index_of(holder) == synod::no_node) return 1;

  // begin batch
  std::array<std::string_view, 3> const keys{"user:1", "user:2", "user:42"};
  std::array<std::uint32_t, 3> owners;
  ring.owners(keys, owners);
  // end batch
  if (owners[2] != ring.owner_index("user:42")) return 1;

  // begin change
  auto const grown = ring.with({"cache-4", 1.5}).value();
  auto const shrunk = ring.without("cache-1").value();
  auto const heavier = ring.reweighted("cache-3", 1.2).value();
  // end change
  if (shrunk.size() != 2 || heavier == ring) return 1;

  // begin in_place
  auto mine = synod::hash_ring::make({{"cache-1"}, {"cache-2"}}).value();
  mine = std::move(mine).with({"cache-3"}).value();  // nobody else holds it: changed in place
  // end in_place

  // begin plan
  synod::ring_share moved;
  for (auto [interval, from, to] : plan(ring, grown)) {
    // Every key whose hash is in [interval.first, interval.last] goes from `from` to `to`.
    if (to != "cache-4" || from == to) return 1;
    moved += interval.share();
  }
  std::cout << 100 * moved.fraction() << " % of all keys move\n";
  // end plan

  // begin copies
  constexpr synod::replication rule{2, synod::spread::zones};  // for lookups and for plans
  std::cout << "stored on " << ring.replicas("user:42", rule) << '\n';
  for (auto [interval, from, to] : copies(ring, grown, rule)) {
    // `to` fetches every key whose hash is in the interval; `from` may drop them once nobody
    // looks up the old ring any more.
    if (to != "cache-4" || from.empty()) return 1;
  }
  // end copies

  // begin holder
  synod::ring_holder shared{ring};
  auto reader = shared.reader();  // one per thread

  // In any thread; concurrent updates take turns.
  if (!shared.update([](auto const& now) { return now.with("cache-4"); })) return 1;

  auto const latest = reader.pin();  // keeps this ring and its names alive
  std::cout << latest->owner("user:42") << '\n';
  // end holder
  if (latest->size() != 4) return 1;

  // begin save
  std::vector<std::byte> const bytes = save_ring(ring);
  auto const loaded = synod::load_ring<synod::hash_ring>(bytes).value();
  if (ring_checksum(loaded) != ring_checksum(ring)) return 1;
  // end save

  // begin balance
  synod::ring_share all;
  for (auto const& node : ring.balance()) {
    std::cout << node.name << ' ' << node.points << " points, " << 100 * node.share.fraction()
              << " %\n";
    all += node.share;
  }
  if (all != synod::ring_share::whole()) return 1;  // exact: not a hash is lost
  // end balance

  // begin print
  std::cout << ring << '\n';                // nodes with their shares: a line, or a table
  std::cout << plan(ring, grown) << '\n';   // how much moves
  std::string const line = to_text(grown);  // synod/text.hpp
  // end print
  if (line.empty()) return 1;

  // begin own_policy
  auto const other = salted_ring::make({{"a"}, {"b"}}).value();
  std::cout << other.owner("user:42") << '\n';
  // end own_policy
  return 0;
}
