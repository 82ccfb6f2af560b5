// A Dynamo-style read: two of a key's three replicas must agree, and stale ones are repaired.
#include <cstdint>
#include <iostream>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "synod/quorum/value_tally.hpp"
#include "synod/ring/typed_ring.hpp"

struct record {
  std::uint64_t version = 0;  // 0 if the key is missing
  std::string data;
  bool operator==(record const&) const = default;
};

// Stands in for a connection to a storage node.
struct server {
  std::string host;
  mutable bool is_up = true;
  mutable std::map<std::string, record> records{};

  [[nodiscard]] std::optional<record> get(std::string const& key) const {
    if (!is_up) return std::nullopt;
    return records[key];
  }
  // Never replaces a newer record, so a repair cannot undo a write in flight.
  bool put(std::string const& key, record const& next) const {
    if (is_up && records[key].version < next.version) records[key] = next;
    return is_up;
  }
};
using cluster = synod::typed_ring<server, &server::host>;

// begin dynamo
bool quorum_write(cluster const& ring, std::string const& key, record const& next) {
  auto const replicas = ring.replicas(key, 3);
  auto acks = synod::tally_of(replicas, synod::at_least(2));
  if (!acks) return false;  // the ring has fewer than two nodes
  for (server const& replica : replicas) acks->vote(replica, replica.put(key, next));
  return acks->now() == synod::verdict::won;
}

std::optional<record> quorum_read(cluster const& ring, std::string const& key) {
  auto const replicas = ring.replicas(key, 3);
  auto read = synod::tally_of<record>(replicas, synod::at_least(2));
  if (!read) return std::nullopt;
  for (server const& replica : replicas) {
    auto const response = replica.get(key);
    response ? read->vote(replica, *response) : read->abstain(replica);
  }
  for (server const& stale : read->dissenters()) stale.put(key, *read->winner());
  return read->winner();  // empty unless two replicas agree
}
// end dynamo

int main() {
  auto const ring = cluster::make({{"db1"}, {"db2"}, {"db3"}, {"db4"}, {"db5"}}).value();
  std::string const key = "cart:42";
  std::vector<server const*> replicas;
  for (server const& replica : ring.replicas(key, 3)) replicas.push_back(&replica);

  // The owner misses the second write.
  record const latest{2, "tea, milk"};
  if (!quorum_write(ring, key, {1, "tea"})) return 1;
  replicas[0]->is_up = false;
  if (!quorum_write(ring, key, latest)) return 1;
  replicas[0]->is_up = true;

  // With another replica down, the remaining two disagree.
  replicas[1]->is_up = false;
  if (quorum_read(ring, key)) return 1;
  replicas[1]->is_up = true;

  if (replicas[0]->get(key) == latest || quorum_read(ring, key) != latest) return 1;
  if (replicas[0]->get(key) != latest) return 1;
  std::cout << "read '" << latest.data << "' and repaired " << replicas[0]->host << '\n';
}
