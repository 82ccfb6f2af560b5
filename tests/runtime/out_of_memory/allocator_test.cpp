// SPDX-License-Identifier: BSL-1.0
// The allocation functions of this program, and the sweep itself.
#include <malloc.h>

#include <cstddef>
#include <cstdlib>
#include <memory>
#include <new>

#include "apps/tool/out_of_memory.hpp"
#include "tests/runtime/out_of_memory/sweep.hpp"

namespace synod::test::out_of_memory {

std::atomic<std::int64_t> allocations_left{0};
report* current = nullptr;
std::atomic<std::int64_t> heap_bytes{0};
std::atomic<std::int64_t> peak_heap_bytes{0};

namespace {

std::int64_t block_bytes(void* memory) noexcept {
  if (memory == nullptr) return 0;
  return static_cast<std::int64_t>((malloc_usable_size(memory) + 8 + 15) / 16 * 16);  // as in glibc
}
void* allocate(std::size_t size) noexcept {
  void* const memory = std::malloc(size);
  if (std::int64_t const used = heap_bytes += block_bytes(memory); used > peak_heap_bytes)
    peak_heap_bytes = used;
  return memory;
}
void release(void* memory) noexcept {
  heap_bytes -= block_bytes(memory);
  std::free(memory);
}

}  // namespace
}  // namespace synod::test::out_of_memory

void* operator new(std::size_t size) {
  using namespace synod::test::out_of_memory;
  if (allocations_left <= 0 || allocations_left.fetch_sub(1) != 1) return allocate(size);
  if (current != nullptr) current->has_failed = true;
  if (std::new_handler const handler = std::get_new_handler()) handler();
  throw std::bad_alloc{};
}
void* operator new[](std::size_t size) { return operator new(size); }
void* operator new(std::size_t size, std::nothrow_t const&) noexcept {
  return synod::test::out_of_memory::allocate(size);
}
void* operator new[](std::size_t size, std::nothrow_t const&) noexcept {
  return synod::test::out_of_memory::allocate(size);
}
void operator delete(void* memory) noexcept { synod::test::out_of_memory::release(memory); }
void operator delete(void* memory, std::size_t) noexcept {
  synod::test::out_of_memory::release(memory);
}
void operator delete[](void* memory) noexcept { synod::test::out_of_memory::release(memory); }
void operator delete[](void* memory, std::size_t) noexcept {
  synod::test::out_of_memory::release(memory);
}

namespace synod::test::out_of_memory {

TEST_CASE("a program whose thread runs out of memory exits with 1, and other faults still abort") {
  bool const is_out_of_memory = GENERATE(true, false);
  current = nullptr;
  pid_t const child = fork();
  if (child == 0) {
    signal(SIGABRT, SIG_DFL);
    ::close(STDERR_FILENO);
    std::set_terminate(std::abort);
    tool::exit_when_out_of_memory();
    std::thread{[is_out_of_memory] {
      if (!is_out_of_memory) throw std::exception{};
      allocations_left = 1;
      operator delete(operator new(1));
    }}.join();
    std::_Exit(0);
  }
  int status = 0;
  waitpid(child, &status, 0);
  CHECK((is_out_of_memory ? WIFEXITED(status) && WEXITSTATUS(status) == 1 : WIFSIGNALED(status)));
}

}  // namespace synod::test::out_of_memory
