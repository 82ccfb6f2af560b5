// SPDX-License-Identifier: BSL-1.0
// This library's placements, load balancers and commit indices, and the baseline of the latter.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <numeric>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "benchmarks/peers/contender.hpp"
#include "benchmarks/quorum_rows.hpp"
#include "synod/balance.hpp"
#include "synod/base/chrono.hpp"
#include "synod/quorum.hpp"
#include "synod/quorum/joint.hpp"
#include "synod/ring.hpp"
#include "synod/ring/anchor.hpp"
#include "synod/ring/batch.hpp"
#include "synod/ring/jump.hpp"
#include "synod/ring/jump_back.hpp"
#include "synod/ring/ketama.hpp"
#include "synod/ring/maglev.hpp"
#include "synod/ring/rendezvous.hpp"
#include "synod/version.hpp"

namespace peers {

namespace {

constexpr double points_a_node = 128;

std::vector<synod::ring_node> nodes_of(input const& given, std::int64_t count, double weight = 1) {
  std::vector<synod::ring_node> nodes;
  for (std::size_t i = 0; i < static_cast<std::size_t>(count); ++i) {
    nodes.push_back({given.nodes[i], weight});
  }
  return nodes;
}

synod::hash_ring ring_of(input const& given, std::int64_t count) {
  double const weight = points_a_node / synod::points_per_weight;
  return synod::hash_ring::make(nodes_of(given, count, weight)).value();
}

// And a quarter as many buckets without a node.
synod::anchor anchor_of(input const& given, std::int64_t count) {
  auto const nodes = nodes_of(given, count);
  return synod::anchor::make(nodes, nodes.size() + nodes.size() / 4).value();
}

// The same on JumpBackHash: that quarter came last, and went again.
synod::anchor shrunken_anchor_of(input const& given, std::int64_t count) {
  std::int64_t const all = count + count / 4;
  auto made = synod::anchor::make(nodes_of(given, count)).value();
  std::vector<std::string> spare;
  for (std::int64_t i = count; i < all; ++i) spare.push_back("spare-" + std::to_string(i));
  for (auto const& name : spare) made = made.with({name}).value();
  for (; !spare.empty(); spare.pop_back()) made = made.without(spare.back()).value();
  return made;
}

std::uint64_t number_of(std::string_view name) {
  return std::stoull(std::string{name.substr(name.rfind('-') + 1)});
}

template <class Placement>
struct by_text {
  input const& given;
  Placement placement;

  std::size_t size() const { return given.keys.size(); }
  std::uint64_t find(std::size_t i) const { return placement.owner(given.keys[i]).size(); }
  std::uint64_t answer(std::size_t i) const { return number_of(placement.owner(given.keys[i])); }

  void find_batch(std::size_t first, std::span<std::uint32_t> out) const {
    synod::owners(placement, std::span{given.keys}.subspan(first, out.size()), out);
  }
  std::uint64_t result_of(std::uint32_t index) const {
    return placement.nodes()[index].name.size();
  }
  std::uint64_t answer_of(std::uint32_t index) const {
    return number_of(placement.nodes()[index].name);
  }
};

template <class Placement>
struct by_hash {
  input const& given;
  Placement placement;

  std::size_t size() const { return given.hashes.size(); }
  std::uint64_t find(std::size_t i) const { return placement.owner_index_of(given.hashes[i]); }
  std::uint64_t answer(std::size_t i) const { return find(i); }

  void find_batch(std::size_t first, std::span<std::uint32_t> out) const {
    synod::owners_of(placement, std::span{given.hashes}.subspan(first, out.size()), out);
  }
  static std::uint64_t result_of(std::uint32_t index) { return index; }
  static std::uint64_t answer_of(std::uint32_t index) { return index; }
};

using bucket_finder = void (*)(std::span<std::uint64_t const>, std::uint32_t,
                               std::span<std::uint32_t>, std::source_location);

template <class Rule, bucket_finder Batched>
struct by_bucket {
  input const& given;
  std::uint32_t buckets;

  std::size_t size() const { return given.hashes.size(); }
  std::uint64_t find(std::size_t i) const { return Rule::bucket(given.hashes[i], buckets); }
  std::uint64_t answer(std::size_t i) const { return find(i); }

  void find_batch(std::size_t first, std::span<std::uint32_t> out) const {
    Batched(std::span{given.hashes}.subspan(first, out.size()), buckets, out, {});
  }
  static std::uint64_t result_of(std::uint32_t index) { return index; }
  static std::uint64_t answer_of(std::uint32_t index) { return index; }
};

// `run_here` in batches of 1,024. Every result is consumed in the same form as a single lookup's.
template <class Make>
void run_batched(contender& one, Make make) {
  struct made {
    decltype(make(std::int64_t{})) lookup;
    std::size_t next = 0;
  };
  auto const all = std::make_shared<std::map<std::int64_t, made>>();

  one.answers = [=](std::int64_t count) {
    auto const& lookup = *all->insert_or_assign(count, made{make(count)}).first->second.lookup;
    std::vector<std::uint32_t> indices(lookup.size());
    lookup.find_batch(0, indices);
    std::vector<std::uint64_t> found(indices.size());
    for (std::size_t i = 0; i < found.size(); ++i) found[i] = lookup.answer_of(indices[i]);
    return found;
  };
  one.nanoseconds = [=](std::int64_t count, std::size_t times) {
    auto& [lookup, next] = all->at(count);
    std::array<std::uint32_t, 1024> buffer{};
    std::uint64_t consumed = 0;
    std::int64_t const begin = thread_time();
    while (times != 0) {
      std::span const out{buffer.data(), std::min({times, buffer.size(), lookup->size() - next})};
      lookup->find_batch(next, out);
      consumed += std::transform_reduce(
          out.begin(), out.end(), std::uint64_t{0}, std::plus{},
          [&from = *lookup](std::uint32_t index) { return from.result_of(index); });
      asm volatile("" : "+r"(consumed));
      next = (next + out.size()) % lookup->size();
      times -= out.size();
    }
    return thread_time() - begin;
  };
}

template <class System>
struct rows_of {
  System system;  // made where the number of voters is known at run time only
  std::vector<synod::log_index> all = quorum_rows::acknowledgements(system.size());

  std::size_t size() const { return quorum_rows::rows; }
  std::uint64_t find(std::size_t i) const {
    std::span const row{all.data() + i * system.size(), system.size()};
    return synod::commit_index(system, row).value;
  }
  std::uint64_t answer(std::size_t i) const { return find(i); }
};

template <std::size_t Voters>
struct network_rows {
  std::vector<synod::log_index> all = quorum_rows::acknowledgements(Voters);

  std::size_t size() const { return quorum_rows::rows; }
  std::uint64_t find(std::size_t i) const {
    return quorum_rows::selection_network<Voters>(all.data() + i * Voters);
  }
  std::uint64_t answer(std::size_t i) const { return find(i); }
};

// A pick and the end of its request. The clock is read for both, as a program would.
template <class Policy>
struct requests {
  explicit requests(std::int64_t count)
      : pool(synod::load_balancer<Policy>::make(
                 std::vector<synod::backend_options>(static_cast<std::size_t>(count)))
                 .value()) {}

  static synod::instant now() { return synod::from_chrono(std::chrono::steady_clock::now()); }
  static std::size_t size() { return std::size_t{1} << 16; }
  std::uint64_t find(std::size_t) const {
    auto call = pool.pick(now(), random);
    std::uint32_t const backend = call.backend();
    call.finish(synod::call_outcome::success, now());
    return backend;
  }
  std::uint64_t answer(std::size_t i) const { return find(i); }

  mutable synod::load_balancer<Policy> pool;
  mutable synod::splitmix64 random{1};
};

template <class Lookup, class... Parts>
auto made_of(Parts&&... parts) {
  return std::make_unique<Lookup>(Lookup{std::forward<Parts>(parts)...});
}

class list {
 public:
  explicit list(input const& given) : given_(given) {}

  template <class Make>
  void add(std::string name, std::string argument, std::vector<std::int64_t> counts,
           std::string agreement, Make make) {
    contender one{std::move(name),
                  std::move(argument),
                  std::move(counts),
                  std::move(agreement),
                  std::string{"synod-"} + synod::version_string,
                  "BSL-1.0",
                  nullptr,
                  nullptr};
    run_here(one, make);
    all_.push_back(one);
    if constexpr (requires { make(0)->answer_of(0); }) {
      one.name += "_batched";
      run_batched(one, make);
      all_.push_back(std::move(one));
    }
  }

  template <class Placement>
  void add_by_text(std::string name, std::vector<std::int64_t> counts, std::string agreement) {
    add(std::move(name), "nodes", std::move(counts), std::move(agreement),
        [&given = given_](std::int64_t count) {
          return made_of<by_text<Placement>>(given,
                                             Placement::make(nodes_of(given, count)).value());
        });
  }

  template <class Rule, bucket_finder Batched>
  void add_by_bucket(std::string name, std::string agreement) {
    add(std::move(name), "buckets", {10, 1000, 100'000, 1'000'000}, std::move(agreement),
        [&given = given_](std::int64_t count) {
          return made_of<by_bucket<Rule, Batched>>(given, static_cast<std::uint32_t>(count));
        });
  }

  template <std::size_t Voters>
  void add_floor() {
    add("commit_index/selection_network", "voters", {Voters}, "commit_index",
        [](std::int64_t) { return made_of<network_rows<Voters>>(); });
  }

  std::vector<contender> take() { return std::move(all_); }

 private:
  input const& given_;
  std::vector<contender> all_;
};

}  // namespace

std::vector<contender> ours(input const& given) {
  list all{given};
  all.add("owner_text/synod", "nodes", {100, 1000}, "-", [&given](std::int64_t count) {
    return made_of<by_text<synod::hash_ring>>(given, ring_of(given, count));
  });
  all.add("owner/ring/synod", "nodes", {100, 1000}, "-", [&given](std::int64_t count) {
    return made_of<by_hash<synod::hash_ring>>(given, ring_of(given, count));
  });
  all.add("owner/anchor/synod", "nodes", {100, 1000}, "-", [&given](std::int64_t count) {
    return made_of<by_hash<synod::anchor>>(given, anchor_of(given, count));
  });
  all.add("owner/anchor_jump_back/synod", "nodes", {100, 1000}, "anchor_jump_back",
          [&given](std::int64_t count) {
            return made_of<by_hash<synod::anchor>>(given, shrunken_anchor_of(given, count));
          });
  all.add_by_text<synod::ketama_ring<synod::ketama::libmemcached>>(
      "owner_text/ketama_libmemcached/synod", {100}, "ketama_libmemcached");
  all.add_by_text<synod::ketama_ring<synod::ketama::spymemcached>>(
      "owner_text/ketama_spymemcached/synod", {100, 1000}, "ketama_spymemcached");
  all.add_by_text<synod::maglev>("owner_text/maglev/synod", {100}, "-");
  all.add_by_text<synod::rendezvous>("owner_text/rendezvous/synod", {100, 1000}, "-");
  all.add_by_bucket<synod::detail::jump_rule, synod::jump_buckets_of>("owner/jump/synod", "jump");
  all.add_by_bucket<synod::detail::jump_back_rule, synod::jump_back_buckets_of>(
      "owner/jump_back/synod", "jump_back");

  all.add("request/two_choices/synod", "nodes", {100, 10'000}, "-",
          [](std::int64_t count) { return made_of<requests<synod::power_of_two>>(count); });
  all.add("request/peak_ewma/synod", "nodes", {100, 10'000}, "-",
          [](std::int64_t count) { return made_of<requests<synod::peak_ewma>>(count); });

  using synod::majority;
  all.add("commit_index/synod", "voters", {3, 5, 7}, "commit_index", [](std::int64_t voters) {
    return made_of<rows_of<majority>>(majority{static_cast<std::size_t>(voters)});
  });
  all.add_floor<3>();
  all.add_floor<5>();
  all.add_floor<7>();
  // One voter is replaced.
  using both = synod::joint<majority, majority>;
  all.add("commit_index_joint/synod", "voters", {3, 5, 7}, "commit_index_joint",
          [](std::int64_t voters) {
            majority const half{static_cast<std::size_t>(voters)};
            return made_of<rows_of<both>>(both::make(half, half, half.size() - 1).value());
          });
  return all.take();
}

}  // namespace peers
