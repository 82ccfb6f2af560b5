// SPDX-License-Identifier: BSL-1.0
// Preloaded into the compiler, never into a program of ours (synod-compiler-launcher.cmake). g++
// takes most of its gigabytes by mmap and not by malloc, and does not ask for huge pages.
#include <dlfcn.h>
#include <sys/mman.h>

extern "C" void* mmap(void* at, size_t bytes, int protection, int flags, int file, off_t offset) {
  auto const next = reinterpret_cast<decltype(&mmap)>(dlsym(RTLD_NEXT, "mmap"));
  void* const got = next(at, bytes, protection, flags, file, offset);
  if (got != MAP_FAILED && (flags & MAP_ANONYMOUS) != 0 && bytes >= (2u << 20)) {
    madvise(got, bytes, MADV_HUGEPAGE);
  }
  return got;
}
