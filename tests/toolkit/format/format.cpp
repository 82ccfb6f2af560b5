// SPDX-License-Identifier: BSL-1.0
// `std::format` of what prints itself. 0: as expected.
#include "synod/format.hpp"

#include <cstdio>
#include <string>

#include "synod/raft.hpp"
#include "synod/replica.hpp"
#include "synod/ring.hpp"

#if !defined(__cpp_lib_format)
#error "no <format>"
#endif

using namespace synod;

namespace {
int wrong = 0;
void expect(std::string const& shown, std::string const& expected) {
  if (shown == expected) return;
  std::printf("'%s' instead of '%s'\n", shown.c_str(), expected.c_str());
  ++wrong;
}
}  // namespace

int main() {
  auto const made = hash_ring::make({{"a"}, {"a"}});
  expect(std::format("{}", made.error()), to_text(made.error()));
  expect(std::format("{:>4}|{:<8}|", node_id{7}, milliseconds(5)), "   7|5 ms    |");
  expect(std::format("{}", raft::role::pre_candidate), "pre_candidate");
  expect(std::format("{}", answer{outcome::refused, 0, {}, refusal::not_leader, node_id{2}}),
         "refused: not the leader, ask 2");

  auto const ring = hash_ring::make({{"a"}}).value();
  expect(std::format("{}", ring), "1 node: a 100.00 %");
  expect(std::format("{}", ring.replicas("key", 2)), "a (1 too few)");  // a range, but not as such
  return wrong;
}
