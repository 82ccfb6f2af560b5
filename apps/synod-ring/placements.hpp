// SPDX-License-Identifier: BSL-1.0
// The algorithms by name, and a placement of each.
#pragma once

#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "apps/synod-ring/nodes.hpp"
#include "apps/text/escape.hpp"
#include "synod/ring.hpp"
#include "synod/ring/anchor.hpp"
#include "synod/ring/envoy_ring.hpp"
#include "synod/ring/jump.hpp"
#include "synod/ring/jump_back.hpp"
#include "synod/ring/ketama.hpp"
#include "synod/ring/maglev.hpp"
#include "synod/ring/rendezvous.hpp"
#include "synod/ring/thinned_ring.hpp"
#include "synod/ring/token_ring.hpp"

namespace synod_ring {

/// Throws `bad_input`, naming the node at fault.
template <class Placement, class Node>
Placement value_or_throw(synod::result<Placement> made, std::vector<Node> const& nodes) {
  if (made) return std::move(made).value();
  synod::error const wrong = made.error();
  std::string message = wrong.what;
  if (wrong.code != synod::errc::exhausted && wrong.place < nodes.size()) {
    message.append(": ").append(text::excerpt(nodes[wrong.place].name));
  }
  throw bad_input{message};
}

template <class Placement, class Node>
Placement placed(std::vector<Node> const& nodes) {
  return value_or_throw(Placement::make(nodes), nodes);
}

/// An algorithm by the name that the command line has for it.
template <class Placement>
struct algorithm {
  using placement = Placement;
  char const* name;
};
inline constexpr std::tuple algorithm_list{
    algorithm<synod::hash_ring>{"hash_ring"},
    algorithm<synod::thinned_ring>{"thinned_ring"},
    algorithm<synod::token_ring>{"token_ring"},
    algorithm<synod::rendezvous>{"rendezvous"},
    algorithm<synod::maglev>{"maglev"},
    algorithm<synod::anchor>{"anchor"},
    algorithm<synod::jump_back>{"jump_back"},
    algorithm<synod::jump>{"jump"},
    algorithm<synod::ketama_ring<synod::ketama::libmemcached>>{"ketama_libmemcached"},
    algorithm<synod::ketama_ring<synod::ketama::spymemcached>>{"ketama_spymemcached"},
    algorithm<synod::envoy_ring>{"envoy_ring"},
    algorithm<synod::envoy_maglev>{"envoy_maglev"},
};

inline std::vector<std::string> algorithm_names() {
  return std::apply([](auto const&... each) { return std::vector<std::string>{each.name...}; },
                    algorithm_list);
}

/// `use` with an algorithm, by one of `algorithm_names`.
template <class Use>
void with_algorithm(std::string const& name, Use use) {
  std::apply([&](auto const&... each) { ((name == each.name ? use(each) : void()), ...); },
             algorithm_list);
}

}  // namespace synod_ring
