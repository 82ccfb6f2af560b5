// SPDX-License-Identifier: BSL-1.0
// One type for all completion handlers. Boost.Asio compiles an operation anew for each type of
// handler, which is 30 to 100 functions for each lambda.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <functional>
#include <new>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Holds a function of (), (error_code) or (error_code, bytes). Unlike a std::function it never
/// allocates: every read and write makes one.
class any_handler {
  using error_code = boost::system::error_code;

 public:
  template <class F>
    requires(!std::is_same_v<F, any_handler>)
  any_handler(F function) : held_(::new(room_) holder<F>(function)) {
    static_assert(sizeof(holder<F>) <= sizeof room_ && alignof(F) <= alignof(std::max_align_t),
                  "any_handler: the function captures too much");
  }
  any_handler(any_handler&& other) noexcept : held_(other.held_->move_to(room_)) {}
  ~any_handler() { held_->~base(); }

  void operator()(error_code failed = {}, std::size_t bytes = 0) { held_->call(failed, bytes); }
  /// A template, so that programs on the compiled library need not parse Asio's sockets.
  template <class Endpoint>
    requires std::is_class_v<Endpoint>
  void operator()(error_code failed, Endpoint const& /*connected*/) {
    (*this)(failed);
  }

 private:
  struct base {
    virtual ~base() = default;
    virtual base* move_to(void* room) noexcept = 0;
    virtual void call(error_code failed, std::size_t bytes) = 0;
  };
  template <class F>
  struct holder final : base {
    explicit holder(F& from) : function(std::move(from)) {}
    base* move_to(void* room) noexcept override { return ::new (room) holder(function); }
    void call(error_code failed, std::size_t bytes) override {
      if constexpr (requires { function(failed, bytes); }) {
        function(failed, bytes);
      } else if constexpr (requires { function(failed); }) {
        function(failed);
      } else {
        function();
      }
    }
    F function;
  };

  // Fits a std::function, whose size depends on the standard library, a few pointers and padding.
  alignas(std::max_align_t) std::byte room_[sizeof(std::function<void()>) + 56];
  base* held_;
};

// Templates, so that only their callers compile the operations.
template <class = void>
void post_to(boost::asio::io_context& loop, any_handler then) {
  boost::asio::post(loop, std::move(then));
}
template <class = void>
void wait_on(boost::asio::steady_timer& timer, any_handler then) {
  timer.async_wait(std::move(then));
}

}  // namespace synod::inline SYNOD_ABI::runtime
