// SPDX-License-Identifier: BSL-1.0
// The codec, inward: bytes from anywhere to values, or an error and its offset.
// Its names are public; its path is not.
#pragma once

#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/result.hpp"
#include "synod/reflect/detail/temporary_bytes.hpp"
#include "synod/reflect/encode.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

// The fewest bytes a T can be encoded in: what bounds a length before anything is allocated.
template <class T>
consteval std::size_t least_encoded_size() {
  constexpr shape kind = known_shape_of<T>();
  if constexpr (kind == shape::boolean || kind == shape::optional || kind == shape::variant) {
    return 1;
  } else if constexpr (kind == shape::integer || kind == shape::enumeration ||
                       kind == shape::strong_number || kind == shape::floating) {
    return sizeof(T);
  } else if constexpr (kind == shape::pair) {
    return least_encoded_size<std::remove_cv_t<typename T::first_type>>() +
           least_encoded_size<typename T::second_type>();
  } else if constexpr (kind == shape::array) {
    return std::tuple_size_v<T> * least_encoded_size<typename T::value_type>();
  } else if constexpr (kind == shape::structure) {
    return members_of<T>::sum_over_types([]<class M>() { return least_encoded_size<M>(); });
  } else {
    return sizeof(length_field);
  }
}

// Elements of a map as they can be read.
template <class T>
struct writable {
  using type = T;
};
template <class Key, class T>
struct writable<std::pair<Key const, T>> {
  using type = std::pair<Key, T>;
};

namespace bindings {

template <std::size_t>
void get() = delete;  // hides a user's global `get`, which may be a type

// A tuple-like class whose structured bindings are copies of its members.
template <class T>
concept returns_copies =
    tuple_like<T> && !described<T> && std::tuple_size<T>::value != 0 &&
    (requires(T& value) { requires !std::is_reference_v<decltype(value.template get<0>())>; } ||
     requires(T& value) { requires !std::is_reference_v<decltype(get<0>(value))>; });

}  // namespace bindings

// The bytes of a snapshot, whose memory is freed while they are decoded.
struct shrinking_input {
  // Nobody reads the range again. Returns where the next one should begin.
  std::byte const* (*release)(shrinking_input&, std::byte const* first, std::byte const* end);
};
SYNOD_SHARED inline thread_local shrinking_input* current_input = nullptr;

class byte_reader {
 public:
  constexpr explicit byte_reader(std::span<std::byte const> in, std::size_t start = 0) noexcept
      : in_(in), at_(start) {}

  constexpr std::size_t at() const noexcept { return at_; }
  constexpr synod::error const& error() const noexcept { return error_; }

  // From here on, containers release the bytes of their elements to the `current_input`, if any.
  void release_as_read() noexcept { kept_ = current_input != nullptr ? in_.data() + at_ : nullptr; }
  constexpr void release_before(std::size_t place) noexcept {
    if (kept_ != nullptr) kept_ = release(kept_, in_.data() + place);
  }
  // `get`, which passes each element to `adjust` before it is inserted.
  template <class Container, class Adjust>
  bool get_each(Container& value, Adjust const& adjust) {
    return get_inserting(value, adjust);
  }

  // False: refused, and error() says why and where.
  template <class T>
  constexpr bool get(T& value) {
    static_assert(
        !std::is_const_v<T>,
        "reflect: a const member cannot be read back: make it static constexpr, or not const");
    constexpr shape kind = known_shape_of<T>();
    if constexpr (kind == shape::boolean) {
      return get_flag(value, "decode: a bool that is neither 0 nor 1");
    } else if constexpr (kind == shape::integer) {
      std::uint64_t raw = 0;
      if (!number<sizeof(T)>(raw)) return false;
      value = static_cast<T>(raw);
      return true;
    } else if constexpr (kind == shape::enumeration) {
      return get_enum(value);
    } else if constexpr (kind == shape::strong_number) {
      return number<sizeof value.value>(value.value);
    } else if constexpr (kind == shape::floating) {
      std::uint64_t raw = 0;
      if (!number<sizeof(T)>(raw)) return false;
      using bits = std::conditional_t<sizeof(T) == 8, std::uint64_t, std::uint32_t>;
      value = SYNOD_BIT_CAST(T, static_cast<bits>(raw));
      return true;
    } else if constexpr (kind == shape::pair) {
      return get(value.first) && get(value.second);
    } else if constexpr (kind == shape::variant) {
      return get_variant(value);
    } else if constexpr (kind == shape::inserting || kind == shape::unordered) {
      return get_inserting(value);
    } else if constexpr (kind == shape::optional) {
      bool there = false;
      if (!get_flag(there, "decode: invalid presence flag of an optional")) return false;
      if (!there) return value.reset(), true;
      return get(value.emplace());
    } else if constexpr (requires { value.synod_decode(*this); }) {
      return value.synod_decode(*this);
    } else if constexpr (kind == shape::structure) {
      static_assert(!bindings::returns_copies<T>,
                    "reflect: get<I>() returns a copy, so the member cannot be read back: return "
                    "a reference");
      return members_of<T>::all_of(value,
                                   [this](char const*, auto& member) { return this->get(member); });
    } else if constexpr (kind == shape::array) {
      for (auto& element : value) {
        if (!get(element)) return false;
      }
      return true;
    } else if constexpr (kind == shape::fixed) {
      return get_fixed(value);
    } else if constexpr (kind == shape::byte_view) {
      std::size_t n = 0;
      if (!get_length(n, 1)) return false;
      value = in_.subspan(at_, n);
      at_ += n;
      return true;
    } else {
      return get_growing(value);
    }
  }

  constexpr bool at_end() noexcept {
    return at_ == in_.size() || refuse(errc::bad_input, "decode: bytes after the end", at_);
  }

 private:
  static constexpr unsigned max_depth = 64;

  static std::byte const* release(std::byte const* first, std::byte const* end) noexcept {
    return end - first < 1 << 20 ? first : current_input->release(*current_input, first, end);
  }
  constexpr bool refuse(errc code, char const* what, std::size_t place) noexcept {
    error_ = {code, what, place};
    return false;
  }

  template <std::size_t Bytes>  // a constant, so that the copy is one load even out of line
  constexpr bool number(std::uint64_t& value) noexcept {
    if (in_.size() - at_ < Bytes) return refuse(errc::bad_input, "decode: cut short", at_);
    value = 0;
    if (has_order_of_codec && !SYNOD_STD(is_constant_evaluated)()) {
      SYNOD_STD(memcpy)(&value, in_.data() + at_, Bytes);
      at_ += Bytes;
      return true;
    }
    for (std::size_t i = 0; i < Bytes; ++i) {
      value |= std::to_integer<std::uint64_t>(in_[at_++]) << 8 * i;
    }
    return true;
  }

  constexpr bool get_flag(bool& value, char const* otherwise) noexcept {
    std::size_t const place = at_;
    std::uint64_t raw = 0;
    if (!number<1>(raw)) return false;
    if (raw > 1) return refuse(errc::bad_input, otherwise, place);
    value = raw == 1;
    return true;
  }

  template <class E>
  constexpr bool get_enum(E& value) noexcept {
    std::size_t const place = at_;
    std::uint64_t raw = 0;
    if (!number<sizeof(E)>(raw)) return false;
    if (raw > number_of(last_value(E{}))) {
      return refuse(errc::bad_input, "decode: a value that the enum does not have", place);
    }
    value = static_cast<E>(raw);
    return true;
  }

  // A length that the rest of the bytes can hold; checked before anything is made of it.
  constexpr bool get_length(std::size_t& n, std::size_t least_element) noexcept {
    std::size_t const place = at_;
    std::uint64_t raw = 0;
    if (!number<sizeof(length_field)>(raw)) return false;
    if (raw > (in_.size() - at_) / least_element) {
      return refuse(errc::bad_input, "decode: a length beyond the end of the bytes", place);
    }
    n = static_cast<std::size_t>(raw);
    return true;
  }

  template <class Vector>
  constexpr bool get_fixed(Vector& value) noexcept {
    using element = typename Vector::value_type;
    std::size_t const place = at_;
    std::size_t n = 0;
    if (!get_length(n, least_of<element>())) return false;
    if (n > Vector::capacity()) {
      return refuse(errc::too_large, "decode: more elements than the capacity", place);
    }
    value.clear();
    for (std::size_t i = 0; i < n; ++i) {
      element next{};
      if (!get(next)) return false;
      value.push_back(next);
    }
    return true;
  }

  template <class Sequence>
  constexpr bool get_growing(Sequence& value) {
    using element = typename Sequence::value_type;
    std::size_t const place = at_;
    std::size_t n = 0;
    if (!get_length(n, least_of<element>())) return false;
    if (depth_ == max_depth) return refuse(errc::too_large, "decode: nested too deeply", place);
    ++depth_;
    value.clear();
    if constexpr (is_byte_like<element>) {
      copy_bytes(value, n);
    } else {
      value.resize(n);
      for (auto& each : value) {
        if (!get(each)) return false;
        release_before(at_);
      }
    }
    --depth_;
    return true;
  }

  template <class Sequence>
  constexpr void copy_bytes(Sequence& empty, std::size_t n) {
    using element = typename Sequence::value_type;
    std::byte const* const from = in_.data() + at_;
    at_ += n;
    if (SYNOD_STD(is_constant_evaluated)()) {
      empty.resize(n);
      for (std::size_t i = 0; i < n; ++i) empty[i] = static_cast<element>(from[i]);
    } else if constexpr (requires { empty.append("", n); }) {
      empty.append(reinterpret_cast<char const*>(from), n);
    } else if (n != 0) {
      empty.resize(n);
      SYNOD_STD(memcpy)(empty.data(), from, n);
    }
  }

  template <class Variant>
  constexpr bool get_variant(Variant& value) {
    std::size_t const place = at_;
    std::uint64_t which = 0;
    if (!number<1>(which)) return false;
    if (which >= alternatives<Variant>::count) {
      return refuse(errc::bad_input, "decode: an alternative that the variant does not have",
                    place);
    }
    return alternatives<Variant>::visit(
        static_cast<std::size_t>(which),
        [&]<std::size_t I, class>() { return this->get(value.template emplace<I>()); });
  }

  // Elements of an ordered container come in its order, those of an unordered one in that of their
  // bytes: there is one encoding.
  template <class Container, class... Adjust>
  constexpr bool get_inserting(Container& value, Adjust const&... adjust) {
    using element = typename writable<typename Container::value_type>::type;
    std::size_t const place = at_;
    std::size_t n = 0;
    if (!get_length(n, least_of<element>())) return false;
    if (depth_ == max_depth) return refuse(errc::too_large, "decode: nested too deeply", place);
    ++depth_;
    value.clear();
    [[maybe_unused]] std::span<std::byte const> previous;
    for (std::size_t i = 0; i < n; ++i) {
      std::size_t const here = at_;
      element next{};
      [[maybe_unused]] std::byte const* const kept = kept_;
      if constexpr (unordered_container<Container>) kept_ = nullptr;  // the bytes are compared
      if (!get(next)) return false;
      (adjust(next), ...);
      bool in_order = true;
      if constexpr (requires { value.key_comp(); }) {
        in_order = value.empty() ||
                   !value.key_comp()(key_in<Container>(next), key_in<Container>(*--value.end()));
      } else if constexpr (unordered_container<Container>) {
        auto const bytes = in_.subspan(here, at_ - here);
        in_order = i == 0 || compare_encodings(previous, bytes) <= 0;
        previous = bytes;
        kept_ = kept;
      }
      release_before(here);
      if (in_order) value.insert(value.end(), std::move(next));
      if (value.size() != i + 1) {
        return refuse(errc::bad_input, "decode: elements out of order, or twice", here);
      }
    }
    --depth_;
    return true;
  }

  template <class Element>
  static consteval std::size_t least_of() {
    static_assert(least_encoded_size<Element>() > 0,
                  "reflect: the elements of a sequence must not be empty structs");
    return least_encoded_size<Element>();
  }

  std::span<std::byte const> in_;
  std::size_t at_ = 0;
  std::byte const* kept_ = nullptr;  // the first byte that may be released
  unsigned depth_ = 0;
  synod::error error_;
};

}  // namespace detail

/// The value whose encoding `bytes` are, from the first to the last. What allocates (vectors,
/// strings) takes its memory only after its length was found to fit the bytes that are left, so
/// that all of it is at most sizeof(element) / least encoding of an element times the input. A
/// `span<byte const>` refers into `bytes`. Linear.
///
/// Errors, the place always an offset into `bytes`: `bad_input` (cut short: where the field began
/// that lacks bytes; bytes after the end; a bool, optional or enum out of range; a length beyond
/// the end), `too_large` (a fixed capacity; sequences nested more than 64 deep).
template <reflected T>
constexpr result<T> decode(std::span<std::byte const> bytes) {
  static_assert(sizeof(detail::description_of<T>) != 0);
  T value{};
  detail::byte_reader reader{bytes};
  if (!reader.get(value) || !reader.at_end()) return reader.error();
  return value;
}

/// As `decode`, but of a value that more bytes may follow: the value and how many bytes it took.
template <reflected T>
constexpr result<std::pair<T, std::size_t>> decode_prefix(std::span<std::byte const> bytes) {
  std::pair<T, std::size_t> value{};
  detail::byte_reader reader{bytes};
  if (!reader.get(value.first)) return reader.error();
  value.second = reader.at();
  return value;
}

template <reflected T, detail::temporary_bytes Bytes>
  requires(detail::holds_view<T>())
result<T> decode(Bytes&&) {
  static_assert(sizeof(Bytes) == 0, "the result would dangle: store the bytes in a variable");
  return error{};
}
template <reflected T, detail::temporary_bytes Bytes>
  requires(detail::holds_view<T>())
result<std::pair<T, std::size_t>> decode_prefix(Bytes&&) {
  static_assert(sizeof(Bytes) == 0, "the result would dangle: store the bytes in a variable");
  return error{};
}

}  // namespace synod::inline SYNOD_ABI
