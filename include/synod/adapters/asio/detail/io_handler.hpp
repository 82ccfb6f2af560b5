// SPDX-License-Identifier: BSL-1.0
// One type for all completion handlers.
#pragma once

#include <boost/system/error_code.hpp>
#include <cstddef>
#include <new>
#include <type_traits>
#include <utility>

#include "synod/base/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// Boost.Asio compiles an operation anew for each type of handler, and each lambda of each template
/// instance is a type. Wrapped in this, all waits share their code, as do all reads, writes and
/// posts. Unlike std::function it holds a std::shared_ptr without allocating.
class io_handler {
 public:
  using error_code = boost::system::error_code;

  /// `f()`, `f(error)` or `f(error, bytes)`.
  template <class F>
    requires(!std::is_same_v<F, io_handler>)
  explicit io_handler(F f) noexcept : type_(&operations_of<F>) {
    static_assert(sizeof(F) <= sizeof held_ && alignof(F) <= alignof(std::max_align_t),
                  "io_handler: the function captures too much");
    new (held_) F(std::move(f));
  }
  io_handler(io_handler&& other) noexcept : type_(other.type_) { type_->move(other.held_, held_); }
  io_handler& operator=(io_handler&&) = delete;
  ~io_handler() { type_->destroy(held_); }

  void operator()(error_code failed = {}, std::size_t bytes = 0) {
    type_->call(held_, failed, bytes);
  }

 private:
  struct operations {
    void (*call)(void* held, error_code failed, std::size_t bytes);
    void (*move)(void* from, void* to) noexcept;
    void (*destroy)(void* held) noexcept;
  };

  template <class F>
  static F& as(void* held) noexcept {
    return *std::launder(static_cast<F*>(held));
  }
  template <class F>
  static void call(void* held, [[maybe_unused]] error_code failed,
                   [[maybe_unused]] std::size_t bytes) {
    F& f = as<F>(held);
    if constexpr (requires { f(); }) {
      f();
    } else if constexpr (requires { f(failed); }) {
      f(failed);
    } else {
      f(failed, bytes);
    }
  }
  template <class F>
  static void move(void* from, void* to) noexcept {
    new (to) F(std::move(as<F>(from)));
  }
  template <class F>
  static void destroy(void* held) noexcept {
    as<F>(held).~F();
  }
  template <class F>
  static constexpr operations operations_of{&call<F>, &move<F>, &destroy<F>};

  alignas(std::max_align_t) std::byte held_[40];
  operations const* type_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail
