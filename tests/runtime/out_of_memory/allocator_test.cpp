// SPDX-License-Identifier: BSL-1.0
// The allocation functions of this program, and the sweep itself.
#include <cstddef>
#include <cstdlib>
#include <memory>
#include <new>

#include "apps/tool/out_of_memory.hpp"
#include "tests/runtime/out_of_memory/sweep.hpp"

namespace synod::test::out_of_memory {

std::atomic<std::int64_t> allocations_left{0};
report* current = nullptr;

}  // namespace synod::test::out_of_memory

void* operator new(std::size_t size) {
  using namespace synod::test::out_of_memory;
  if (allocations_left <= 0 || allocations_left.fetch_sub(1) != 1) return std::malloc(size);
  if (current != nullptr) current->has_failed = true;
  if (std::new_handler const handler = std::get_new_handler()) handler();
  throw std::bad_alloc{};
}
void* operator new[](std::size_t size) { return operator new(size); }
void* operator new(std::size_t size, std::nothrow_t const&) noexcept { return std::malloc(size); }
void* operator new[](std::size_t size, std::nothrow_t const&) noexcept { return std::malloc(size); }
void operator delete(void* memory) noexcept { std::free(memory); }
void operator delete(void* memory, std::size_t) noexcept { std::free(memory); }
void operator delete[](void* memory) noexcept { std::free(memory); }
void operator delete[](void* memory, std::size_t) noexcept { std::free(memory); }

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
