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
#include "synod/ring/nginx_ring.hpp"
#include "synod/ring/rendezvous.hpp"
#include "synod/ring/thinned_ring.hpp"
#include "synod/ring/token_ring.hpp"
#include "synod/ring/twemproxy_ring.hpp"

namespace synod_ring {

/// Throws `bad_input`, naming the node at fault.
template <class Placement>
Placement value_or_throw(synod::result<Placement> made) {
  if (made) return std::move(made).value();
  synod::named_error const& wrong = made.error();
  std::string message = wrong.what;
  if (!wrong.name.empty()) message.append(": ").append(text::excerpt(wrong.name.c_str()));
  throw bad_input{message};
}

template <class Placement, class Node>
Placement placed(std::vector<Node> const& nodes) {
  return value_or_throw(Placement::make(nodes));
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
    algorithm<synod::ketama_ring<synod::ketama::libmemcached_unweighted>>{
        "ketama_libmemcached_unweighted"},
    algorithm<synod::ketama_ring<synod::ketama::spymemcached>>{"ketama_spymemcached"},
    algorithm<synod::ketama_ring<synod::ketama::spymemcached_weighted>>{
        "ketama_spymemcached_weighted"},
    algorithm<synod::ketama_ring<synod::ketama::libketama>>{"ketama_libketama"},
    algorithm<synod::ketama_ring<synod::ketama::libketama_in_double>>{"ketama_libketama_in_double"},
    algorithm<synod::twemproxy_ring<>>{"twemproxy"},
    algorithm<synod::twemproxy_ring<synod::twemproxy_hash::md5>>{"twemproxy_md5"},
    algorithm<synod::twemproxy_ring<synod::twemproxy_hash::one_at_a_time>>{
        "twemproxy_one_at_a_time"},
    algorithm<synod::twemproxy_ring<synod::twemproxy_hash::crc32a>>{"twemproxy_crc32a"},
    algorithm<synod::nginx_ring>{"nginx"},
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
