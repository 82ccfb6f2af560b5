// SPDX-License-Identifier: BSL-1.0
// Every compiler extension that synod uses, each with a standard C++ fallback. Not public API.
//
// The fallbacks serve compilers other than GCC and Clang; defining SYNOD_PORTABLE forces them.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/abi.hpp"

#if defined(__GNUC__) && !defined(SYNOD_PORTABLE)

#define SYNOD_HAS_EXTENSIONS 1

#define SYNOD_ALWAYS_INLINE [[gnu::always_inline]]
#define SYNOD_NOINLINE [[gnu::noinline]]
#define SYNOD_COLD [[gnu::cold]]
#define SYNOD_FLATTEN [[gnu::flatten]]
// Before a loop. At -O2, only clang unrolls by itself.
#if defined(__clang__)
#define SYNOD_UNROLL
#else
#define SYNOD_UNROLL _Pragma("GCC unroll 8")
#endif
#define SYNOD_DELETED(reason) __attribute__((unavailable(reason)))

// A standard library function, without the compile time of its header.
#define SYNOD_STD(function) __builtin_##function
#define SYNOD_BIT_CAST(type, value) __builtin_bit_cast(type, value)
#define SYNOD_COUNTR_ZERO32(nonzero) __builtin_ctz(nonzero)
#define SYNOD_COUNTR_ZERO64(nonzero) __builtin_ctzll(nonzero)
#define SYNOD_COUNTL_ZERO64(nonzero) __builtin_clzll(nonzero)
#define SYNOD_PARITY32(value) __builtin_parity(value)
#define SYNOD_LITTLE_ENDIAN (__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__)
#define SYNOD_BYTESWAP64 __builtin_bswap64
#define SYNOD_ADD_OVERFLOW __builtin_add_overflow
#define SYNOD_SUB_OVERFLOW __builtin_sub_overflow
#define SYNOD_MUL_OVERFLOW __builtin_mul_overflow
#define SYNOD_PREFETCH(address) __builtin_prefetch(address)

// Operations on an integer reference count; each yields the new count.
#define SYNOD_REFCOUNT_INCREMENT(count) __atomic_add_fetch(&(count), 1, __ATOMIC_RELAXED)
#define SYNOD_REFCOUNT_DECREMENT(count) __atomic_sub_fetch(&(count), 1, __ATOMIC_ACQ_REL)
#define SYNOD_REFCOUNT_LOAD(count) __atomic_load_n(&(count), __ATOMIC_ACQUIRE)

#if defined(__SIZEOF_INT128__)
#define SYNOD_NATIVE_UINT128 __uint128_t
#endif

// Code that uses these has a scalar path for when SYNOD_VECTOR is undefined.
#if !defined(__i386__)
#define SYNOD_VECTOR(bytes) [[gnu::vector_size(bytes)]]
#define SYNOD_SHUFFLE __builtin_shufflevector
#define SYNOD_CONVERT __builtin_convertvector
#define SYNOD_ASSUME_ALIGNED(address, bytes) __builtin_assume_aligned(address, bytes)
#endif
#if defined(__x86_64__)
#define SYNOD_X86(instruction) __builtin_ia32_##instruction
#define SYNOD_X86_TARGET(feature) [[gnu::target(feature)]]
#define SYNOD_X86_SUPPORTS(feature) __builtin_cpu_supports(feature)
#define SYNOD_VECTOR_REGISTER "v"
// A CPU without LZCNT executes it as BSR, which is slow on AMD's CPUs and leaves a zero unchanged.
#define SYNOD_X86_LZCNT_OR_BSR(integer) __asm__("lzcnt %0, %0" : "+r"(integer) : : "cc")
#define SYNOD_X86_MOVE_IF_BELOW(x, limit, from, to)    \
  __asm__("cmp {%2, %1|%1, %2}; cmovb {%3, %0|%0, %3}" \
          : "+r"(to)                                   \
          : "r"(x), "r"(limit), "r"(from)              \
          : "cc")
#elif defined(__aarch64__) && defined(__ARM_NEON) && SYNOD_LITTLE_ENDIAN
#define SYNOD_NEON(instruction, result, a, b) __asm__(instruction : "=w"(result) : "w"(a), "w"(b))
#define SYNOD_VECTOR_REGISTER "w"
#endif
// Keeps the optimizer from reordering the arithmetic that computed these values with what follows.
#define SYNOD_FENCE(a, b) __asm__("" : "+r"(a), "+r"(b))
#define SYNOD_VECTOR_FENCE(vector) __asm__("" : "+" SYNOD_VECTOR_REGISTER(vector))

#else

#include <atomic>
#include <bit>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <type_traits>

#include "synod/base/detail/portable_integers.hpp"

#define SYNOD_HAS_EXTENSIONS 0

#define SYNOD_ALWAYS_INLINE
#define SYNOD_NOINLINE
#define SYNOD_COLD
#define SYNOD_FLATTEN
#define SYNOD_UNROLL
#define SYNOD_DELETED(reason) = delete

#define SYNOD_STD(function) ::std::function
#define SYNOD_BIT_CAST(type, value) ::std::bit_cast<type>(value)
#define SYNOD_COUNTR_ZERO32(nonzero) ::std::countr_zero(::std::uint32_t{nonzero})
#define SYNOD_COUNTR_ZERO64(nonzero) ::std::countr_zero(::std::uint64_t{nonzero})
#define SYNOD_COUNTL_ZERO64(nonzero) ::std::countl_zero(::std::uint64_t{nonzero})
#define SYNOD_PARITY32(value) (::std::popcount(::std::uint32_t{value}) & 1)
#define SYNOD_LITTLE_ENDIAN (::std::endian::native == ::std::endian::little)
#define SYNOD_BYTESWAP64 ::synod::detail::byteswap64
#define SYNOD_ADD_OVERFLOW ::synod::detail::add_overflow
#define SYNOD_SUB_OVERFLOW ::synod::detail::sub_overflow
#define SYNOD_MUL_OVERFLOW ::synod::detail::mul_overflow
#define SYNOD_PREFETCH(address) static_cast<void>(address)
#define SYNOD_FENCE(a, b) static_cast<void>((a) + (b))

#define SYNOD_REFCOUNT_INCREMENT(count) (++::std::atomic_ref(count))
#define SYNOD_REFCOUNT_DECREMENT(count) (--::std::atomic_ref(count))
#define SYNOD_REFCOUNT_LOAD(count) (::std::atomic_ref(count).load())

#endif

// A definition that the linker merges with its copies. It has no standard form.
#if defined(__GNUC__)
#define SYNOD_WEAK [[gnu::weak]]
#else
#define SYNOD_WEAK
#endif

// A variable that all shared libraries of a program share, even with -fvisibility=hidden.
#if defined(__GNUC__) && !defined(_WIN32)
#define SYNOD_SHARED [[gnu::visibility("default")]]
#else
#define SYNOD_SHARED
#endif

// The enclosing function's signature, with its template arguments where the compiler gives them.
#if SYNOD_HAS_EXTENSIONS
#define SYNOD_FUNCTION_SIGNATURE __PRETTY_FUNCTION__
#else
#include <source_location>
#define SYNOD_FUNCTION_SIGNATURE ::std::source_location::current().function_name()
#endif

#include "synod/base/detail/restore_macros.inc"
