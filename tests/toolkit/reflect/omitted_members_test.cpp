// SPDX-License-Identifier: BSL-1.0
// Which descriptions cover their class, and what happens to the members that are omitted by name.
#include <array>
#include <boost/hana/define_struct.hpp>
#include <cstdint>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "synod/reflect.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/reflect/samples.hpp"

namespace {

template <class T, auto... Members>
constexpr bool covered_by =
    synod::detail::names_every_member<T, synod::detail::member_getter<Members>...>();

struct wide {
  explicit wide(int) {}
  bool a = false, b = false;
  std::string text;
  std::int64_t number = 0;
};
static_assert(covered_by<wide, &wide::a, &wide::b, &wide::text, &wide::number>);
static_assert(covered_by<wide, &wide::number, &wide::a, &wide::text, &wide::b>);
static_assert(!covered_by<wide, &wide::a, &wide::text, &wide::b>, "in this order it would fit");
static_assert(!covered_by<wide, &wide::a, &wide::b, &wide::number>);
static_assert(!covered_by<wide, &wide::b, &wide::text, &wide::number>);
static_assert(!covered_by<wide>);

struct flagged final {
  explicit flagged(int) {}
  std::string text;
  std::int32_t count = 0;
  bool flag = false;
};
static_assert(covered_by<flagged, &flagged::text, &flagged::count, &flagged::flag>);
static_assert(!covered_by<flagged, &flagged::text, &flagged::count>, "in the tail padding");

struct dense {
  explicit dense(int) {}
  std::int32_t a = 0, b = 0;
  std::int64_t c = 0;
};
static_assert(covered_by<dense, &dense::a, &dense::b, &dense::c>);
static_assert(!covered_by<dense, &dense::a, &dense::c>, "the class has no padding");

struct plain_base {
  std::int64_t x;
  std::int32_t y;
};
struct empty_base {};
struct derived : empty_base, plain_base {
  explicit derived(int) : plain_base{} {}
  std::int32_t z = 0;
  [[no_unique_address]] std::less<> order;
};
static_assert(covered_by<derived, &derived::z, &derived::x, &derived::y>);
static_assert(covered_by<derived, &derived::x, &derived::y, &derived::z, &derived::order>);
static_assert(!covered_by<derived, &derived::z>);
static_assert(!covered_by<derived, &derived::x, &derived::y>);

struct polymorphic {
  virtual ~polymorphic() = default;
  std::int32_t a = 0, b = 0;
};
static_assert(covered_by<polymorphic, &polymorphic::a, &polymorphic::b>);
static_assert(!covered_by<polymorphic, &polymorphic::a>);
struct shares_base : virtual plain_base {
  std::string text;
};
static_assert(covered_by<shares_base, &shares_base::x, &shares_base::y, &shares_base::text>);
static_assert(!covered_by<shares_base, &shares_base::x, &shares_base::y>);

struct aligned {
  explicit aligned(int) {}
  std::int32_t a = 0;
  alignas(64) std::int32_t b = 0;
  std::int64_t c = 0;
};
static_assert(covered_by<aligned, &aligned::a, &aligned::b, &aligned::c>);
static_assert(!covered_by<aligned, &aligned::a, &aligned::b>);

struct with_default {
  std::int32_t a = 0;
  dense b{1};
};
static_assert(!covered_by<with_default, &with_default::a>, "an aggregate");

struct with_bits {
  std::int64_t a = 0;
  std::uint8_t seen : 1 = 0;
  friend auto synod_unstored(with_bits const&) { return synod::unstored<1>{}; }
};
static_assert(covered_by<with_bits, &with_bits::a>);

// Not constexpr, so its offset is unknown.
struct text_of_wide {
  std::string& operator()(wide& value) const { return value.text; }
};
static_assert(!synod::detail::names_every_member<wide, text_of_wide>());

class cached {
 public:
  BOOST_HANA_DEFINE_STRUCT(cached, (std::int32_t, value));
  std::string& cache() { return cache_; }

 private:
  std::string cache_;
  friend auto synod_unstored(cached const&) { return synod::unstored<&cached::cache_>{}; }
};
struct more_than_cached : cached {
  std::int64_t more = 0;
};
static_assert(!covered_by<more_than_cached, &cached::value>);

struct guarded {
  BOOST_HANA_DEFINE_STRUCT(guarded, (std::int64_t, id));
  std::mutex mutex;
  friend auto synod_unstored(guarded const&) { return synod::unstored<&guarded::mutex>{}; }
};

struct locked {
  std::mutex mutex;
  int value = 0;
};
static_assert(!synod::reflected<locked>, "and not an empty struct");

using byte_view = std::span<std::byte const>;
static_assert(synod::detail::holds_view<std::map<int, std::variant<int, synod::test::view>>>());
static_assert(!synod::detail::holds_view<synod::test::tree>());
static_assert(synod::detail::temporary_bytes<std::array<std::byte, 4> const>);
static_assert(!synod::detail::temporary_bytes<std::vector<std::byte>&>);
static_assert(!synod::detail::temporary_bytes<byte_view>);

}  // namespace

TEST_CASE("an unstored member of an aggregate need not be movable", "[reflect]") {
  CHECK(synod::encoded_size(guarded{7, {}}) == synod::encoded_size(std::int64_t{7}));
}

TEST_CASE("an unstored member is not encoded, and has its default after decoding", "[reflect]") {
  cached sent{};
  sent.value = 7;
  sent.cache() = "seven";
  CHECK(synod::test::encoded(sent) == synod::test::encoded(std::int32_t{7}));
  cached received = synod::decode<cached>(synod::test::encoded(sent)).value();
  CHECK(received.value == 7);
  CHECK(received.cache().empty());
}
