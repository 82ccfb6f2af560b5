// SPDX-License-Identifier: BSL-1.0
// Any bytes as a schema, as a call of it, as a request to a shard, and as a list of command IDs.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "synod/runtime/shard/machine/request_adapter.hpp"
#include "synod/service/detail/rejected_commands.hpp"

namespace {

namespace detail = synod::detail;

struct tree {
  std::variant<bool, std::optional<std::string>> value;
  std::vector<tree> children;
};
struct forest {
  using calls = synod::calls<tree>;
  std::map<int, tree> all;
  static tree apply(tree const& call) { return call; }
};

/// Each pair of bytes flips a bit of a valid schema.
void check_schema(std::span<std::uint8_t const> flips, std::span<std::byte const> call) {
  auto const types = detail::describe_program<forest, true>();
  detail::type_words own;
  detail::append_schema(own, types[0]);
  detail::type_words other = own;
  for (; flips.size() >= 2; flips = flips.subspan(2))
    other[flips[0] % other.size()] ^= 1U << flips[1] % 32;
  detail::type_view const a{own};
  detail::type_view const b{other};
  bool const covers =
      detail::match_types(a, b) == detail::type_match::covers && !detail::schemas_conflict(a, b);
  if (detail::schema_mismatch(a, b, types, 0).empty() != covers) std::abort();
  (void)detail::schema_mismatch(b, a, {}, 0);
  detail::type_words common;
  detail::append_common_type(common, b, a);
  (void)detail::scan_call(call, detail::type_of_call(b, 0));
  bool const is_valid = detail::scan_call(call, detail::type_of_call(a, 0)).has_value();
  if (!call.empty() && call[0] == static_cast<std::byte>(detail::call_form::described)) return;
  if (is_valid != static_cast<bool>(detail::decode_any_form<tree>(call))) std::abort();
}

struct leaf {
  std::string name;
};
struct grown_leaf {
  std::string name;
  std::vector<int> more{1, 2};
};
template <class Leaf>
struct branch {
  std::map<int, std::variant<bool, Leaf>> leaves;
  std::vector<branch> branches;
};

/// Any bytes as a described call, and as a value that gains a member and loses it again.
void check_conversion(std::span<std::byte const> bytes) {
  (void)detail::decode_any_form<branch<grown_leaf>>(bytes);
  auto const* const node = detail::root_of<branch<grown_leaf>>;
  detail::type_words const narrow = detail::open_type_of(detail::root_of<branch<leaf>>);
  detail::type_words const wide = detail::open_type_of(node);
  std::vector<std::byte> grown;
  std::vector<std::byte> back;
  if (!detail::convert_message(bytes, detail::type_view{narrow}, detail::type_view{wide}, node,
                               grown))
    return;
  if (!detail::convert_message(grown, detail::type_view{wide}, detail::type_view{narrow}, nullptr,
                               back) ||
      back.size() > bytes.size() ||
      (detail::decode_any_form<branch<leaf>>(back) &&
       !detail::decode_any_form<branch<grown_leaf>>(grown)))
    std::abort();
}

void check_request(std::span<std::byte const> bytes) {
  using synod::runtime::sharding::data_request;
  auto const adapted = synod::runtime::sharding::adapted_request(
      bytes, [](auto call) { return std::vector<std::byte>(call.size() + 1); });
  if (!adapted.empty() && static_cast<bool>(synod::decode<data_request>(adapted)) !=
                              static_cast<bool>(synod::decode<data_request>(bytes)))
    std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  std::span const all{data, size};
  std::size_t const flips = size == 0 ? 0 : data[0] % size;
  check_schema(all.first(flips), std::as_bytes(all.subspan(flips)));
  check_conversion(std::as_bytes(all));
  check_request(std::as_bytes(all));
  (void)detail::rejected_in({reinterpret_cast<char const*>(data), size});
  return 0;
}
