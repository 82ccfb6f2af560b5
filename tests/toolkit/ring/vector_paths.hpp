// SPDX-License-Identifier: BSL-1.0
// Forces each vector path that this CPU supports, in a build with the mutants (tests/mutants).
#pragma once

#include "synod/ring/detail/vector_path.hpp"
#include "tests/support/catch.hpp"

namespace synod::test {

void on_each_path(auto const& check) {
#if defined(SYNOD_PATCHED)
  using detail::vector_path;
  struct restorer {  // NOLINT(*-special-member-functions)
    ~restorer() { detail::widest_vector_path = vector_path::avx512; }
  } const at_exit;
  for (vector_path const path :
       {vector_path::scalar, vector_path::neon, vector_path::avx2, vector_path::avx512}) {
    detail::widest_vector_path = path;
    if (detail::current_vector_path() != path) continue;
    INFO("lanes: " << static_cast<int>(path));
    check();
  }
#else
  check();
#endif
}

}  // namespace synod::test
