// SPDX-License-Identifier: BSL-1.0
// Making, changing, comparing, saving and loading every placement.
#include <memory>

#include "benchmarks/width/placements.hpp"
#include "benchmarks/width/width.hpp"
#include "synod/ring/serialize.hpp"

namespace {

using width::fleet;
using width::growth;
using width::shape;
using any_ring = std::shared_ptr<void>;

enum class change : std::uint8_t {
  with,
  without,
  without_to_empty,
  with_only,
  updated,
  reweighted
};

/// A placement behind function pointers, so that the rows are compiled once.
struct subject {
  std::size_t (*size_for)(std::size_t, std::size_t);
  any_ring (*make)(fleet const&, std::size_t, bool);
  any_ring (*copy)(any_ring const&);
  /// Changes an rvalue. For an lvalue, pass a copy.
  bool (*apply)(any_ring const&, change, fleet const&);
  bool (*equal)(any_ring const&, any_ring const&);
  std::vector<std::byte> (*save)(any_ring const&);
  bool (*load)(std::vector<std::byte> const&, fleet const&);
  bool has_weights;
  bool has_updated;
  bool removes_only_the_last;
};

template <class P>
P& as(any_ring const& ring) {
  return *static_cast<P*>(ring.get());
}

template <class P>
synod::result<P> changed(P& ring, change what, fleet const& some) {
  auto const& nodes = some.nodes<P>();
  auto const& ids = some.ids<P>();
  switch (what) {
    case change::with: return std::move(ring).with(nodes);
    case change::without: return std::move(ring).without(ids);
    case change::without_to_empty: return std::move(ring).without(ids, synod::allow_empty);
    case change::with_only: return std::move(ring).with_only(nodes);
    case change::updated:
      if constexpr (std::same_as<P, synod::token_ring>)
        return ring.updated(std::vector<synod::ring_node_view>(nodes.begin(), nodes.end()));
      break;
    case change::reweighted:
      if constexpr (requires { ring.replaced(nodes[0]); }) {
        return std::move(ring).replaced(nodes[0]);
      } else if constexpr (synod::weighted_placement<P>) {
        return std::move(ring).reweighted({nodes[0].name}, nodes[0].weight);
      }
  }
  return synod::error{synod::errc::bad_option, "no such operation", 0};
}

template <class P>
subject subject_of() {
  return {
      .size_for = width::size_for<P>,
      .make = [](fleet const& all, std::size_t size, bool has_capacity) -> any_ring {
        return std::make_shared<P>(width::make<P>(all, size, has_capacity));
      },
      .copy = [](any_ring const& ring) -> any_ring { return std::make_shared<P>(as<P>(ring)); },
      .apply =
          [](any_ring const& ring, change what, fleet const& some) {
            as<P>(ring) = changed(as<P>(ring), what, some).value();
            return true;
          },
      .equal = [](any_ring const& a, any_ring const& b) { return as<P>(a) == as<P>(b); },
      .save = [](any_ring const& ring) { return save_ring(as<P>(ring)); },
      .load =
          [](std::vector<std::byte> const& bytes, fleet const& all) {
            if constexpr (std::same_as<P, width::typed_ring>) {
              return synod::load_ring<P>(bytes, all.servers).value().empty();
            } else {
              using loaded =
                  std::conditional_t<std::same_as<P, width::static_ring>, synod::hash_ring, P>;
              return synod::load_ring<loaded>(bytes).value().empty();
            }
          },
      .has_weights = synod::weighted_placement<synod::detail::untyped_t<P>>,
      .has_updated = std::same_as<P, synod::token_ring>,
      .removes_only_the_last = std::same_as<P, synod::jump> || std::same_as<P, synod::jump_back>,
  };
}

struct variant {
  std::string name;
  subject of;
  shape form = shape::plain;
  bool has_capacity = false;
  /// It shares all code for changes with another subject, so it has fewer rows, and CI
  /// counts only `make`.
  bool is_similar = false;
};

class rows {
 public:
  rows(width::suite& suite, variant const& what, std::size_t size)
      : suite_(suite),
        what_(what),
        of_(what.of),
        size_(size),
        all_(width::fleet_of(size, what.form)),
        ring_(make(all_)) {}

  void run() {
    suite_.once({"make", growth::linear}, [&] { return make(all_); });
    if (what_.is_similar && RUNNING_ON_VALGRIND != 0) return;
    lists("a tenth", std::max<std::size_t>(size_ / 10, 1));
    lists("one node", 1);
    lists("nearly all", size_ - 1 - (size_ / 100));
    if (!what_.is_similar && RUNNING_ON_VALGRIND == 0) {
      lists("a thirtieth", std::max<std::size_t>(size_ / 33, 1));
      lists("half", size_ / 2);
    }
    of_lvalue("without, all, allow_empty", ring_, change::without_to_empty, split(size_).some);
    of_lvalue("with_only, the same list", ring_, change::with_only, all_);
    in_place();
    saving();
  }

 private:
  struct parts {
    fleet some;
    fleet rest;
    fleet replaced;    // the rest, and new nodes
    fleet reweighted;  // of `some`
  };

  [[nodiscard]] any_ring make(fleet const& nodes) const {
    return of_.make(nodes, size_, what_.has_capacity);
  }

  [[nodiscard]] parts split(std::size_t count) const {
    parts made;
    std::vector<bool> is_chosen(size_);
    for (std::size_t k = 0; k < count; ++k) {
      // Node 0, which may be the heavy one, comes last.
      std::size_t const i = of_.removes_only_the_last || k + 1 == size_
                                ? size_ - 1 - k
                                : 1 + (k * 7907 % (size_ - 1));
      is_chosen[i] = true;
      made.some.add(i, what_.form, size_);
      made.reweighted.add(i, all_.named[i].weight == 1 ? 2 : 1, std::string{all_.named[i].zone});
    }
    for (std::size_t i = 0; i < size_; ++i) {
      if (!is_chosen[i]) made.rest.add(i, what_.form, size_);
      made.replaced.add(is_chosen[i] ? size_ + i : i, what_.form, size_);
    }
    return made;
  }

  [[nodiscard]] width::row like_make(std::string_view name) const {
    bool const is_two_changes = name.ends_with("replaced") && name.starts_with("with_only");
    width::row row{name, growth::linear, "make", is_two_changes ? 2 : 1.5};
    if (of_.has_updated)
      row.known.reason =
          "each token that moves is chosen after the one before, with several cache misses, while "
          "`make` lays out all tokens in one pass";
    return row;
  }

  void of_lvalue(std::string const& name, any_ring const& ring, change how, fleet const& some) {
    suite_.once(like_make(name), [&] { return of_.apply(of_.copy(ring), how, some); });
  }

  void lists(std::string const& amount, std::size_t count) {
    parts const nodes = split(count);
    of_lvalue("with, " + amount, make(nodes.rest), change::with, nodes.some);
    of_lvalue("without, " + amount, ring_, change::without, nodes.some);
    of_lvalue("with_only, " + amount + " replaced", ring_, change::with_only, nodes.replaced);
    if (of_.has_updated) of_lvalue("updated, " + amount, ring_, change::updated, nodes.reweighted);
  }

  void in_place() {
    parts const nodes = split(1);
    auto const of_rvalue = [&](std::string_view name, fleet const& before, change how,
                               fleet const& some) {
      suite_.prepared(
          like_make(name), [&] { return make(before); },
          [&](any_ring const& ring) { return of_.apply(ring, how, some); });
    };
    of_rvalue("with, one node, rvalue", nodes.rest, change::with, nodes.some);
    of_rvalue("without, one node, rvalue", all_, change::without, nodes.some);
    if (!of_.has_weights) return;
    of_lvalue("reweighted or replaced", ring_, change::reweighted, nodes.reweighted);
    of_rvalue("reweighted or replaced, rvalue", all_, change::reweighted, nodes.reweighted);
  }

  void saving() {
    any_ring const same = make(all_);
    suite_.each({"copy"}, 64, [&](std::size_t) { return of_.copy(ring_); });
    suite_.once({"==", growth::linear, "make"}, [&] { return of_.equal(ring_, same); });
    auto const bytes = of_.save(ring_);
    // Both also look up 1,024 keys, which outweighs making a small placement.
    suite_.once({"save_ring", growth::linear}, [&] { return of_.save(ring_); });
    suite_.once({"load_ring", growth::linear}, [&] { return of_.load(bytes, all_); });
  }

  width::suite& suite_;
  variant const& what_;
  subject const& of_;
  std::size_t size_;
  fleet all_;
  any_ring ring_;
};

}  // namespace

int main(int count, char** words) {
  using namespace synod;
  width::suite suite{count, words};
  variant const variants[] = {
      {"hash_ring", subject_of<hash_ring>()},
      {"hash_ring with small zones", subject_of<hash_ring>(), shape::small_zones, false, true},
      {"hash_ring with a heavy node", subject_of<hash_ring>(), shape::heavy_node, false, true},
      {"numbered_hash_ring", subject_of<numbered_hash_ring>(), shape::plain, false, true},
      {"typed_ring", subject_of<width::typed_ring>(), shape::even_zones},
      {"static_ring", subject_of<width::static_ring>(), shape::plain, false, true},
      {"token_ring", subject_of<token_ring>()},
      {"token_ring with weights", subject_of<token_ring>(), shape::mixed_weights, false, true},
      {"thinned_ring", subject_of<thinned_ring>(), shape::plain, false, true},
      {"ketama_ring", subject_of<ketama_ring<ketama::spymemcached_weighted>>(), shape::plain, false,
       true},
      {"twemproxy_ring", subject_of<twemproxy_ring<>>(), shape::mixed_weights, false, true},
      {"nginx_ring", subject_of<nginx_ring>(), shape::plain, false, true},
      {"envoy_ring", subject_of<envoy_ring>(), shape::mixed_weights},
      {"maglev", subject_of<maglev>(), shape::mixed_weights, false, true},
      {"rendezvous", subject_of<rendezvous>(), shape::mixed_weights},
      {"jump", subject_of<jump>()},
      {"jump_back with small zones", subject_of<jump_back>(), shape::small_zones},
      {"anchor", subject_of<anchor>()},
      {"anchor with capacity", subject_of<anchor>(), shape::even_zones, true},
  };
  for (variant const& each : variants) {
    for (std::size_t step = 0; step < 3; ++step) {
      std::size_t const size = each.of.size_for(suite.sizes()[step], step);
      if (suite.begin(each.name + " changes", size)) rows{suite, each, size}.run();
    }
  }
}
