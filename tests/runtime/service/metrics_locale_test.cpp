// SPDX-License-Identifier: BSL-1.0
// Metrics are the same on every stream.
#include <locale>
#include <sstream>
#include <string>

#include "synod/service/detail/metrics.hpp"
#include "synod/text.hpp"
#include "tests/support/catch.hpp"

namespace {

struct grouped_digits : std::numpunct<char> {
  char do_thousands_sep() const override { return '.'; }
  char do_decimal_point() const override { return ','; }
  std::string do_grouping() const override { return "\3"; }
};

}  // namespace

TEST_CASE("metrics do not depend on the stream's locale or base") {
  synod::service_metrics metrics;
  metrics.applied = {1'234'567};
  metrics.cluster_id = UINT64_MAX;
  metrics.load.longest_turn = synod::milliseconds(1500);
  std::ostringstream out;
  out.imbue(std::locale(std::locale::classic(), new grouped_digits));
  out << std::hex << metrics;
  CHECK(out.str() == synod::to_text(metrics));
  CHECK(out.str().find("synod_applied_index 1234567\n") != std::string::npos);
  CHECK(out.str().find("id=\"18446744073709551615\"") != std::string::npos);
}
