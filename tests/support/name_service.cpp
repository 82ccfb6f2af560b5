// SPDX-License-Identifier: BSL-1.0
#include "tests/support/name_service.hpp"

#include <dlfcn.h>
#include <netdb.h>

#include <mutex>
#include <utility>

namespace {

struct current_resolver {
  std::mutex mutex;
  synod::test::name_service::resolver resolve;

  /// Never destroyed, because lookups run in detached threads.
  static current_resolver& get() {
    static auto* const one = new current_resolver;
    return *one;
  }
  static synod::test::name_service::resolver copy() {
    std::scoped_lock const lock(get().mutex);
    return get().resolve;
  }
};

}  // namespace

namespace synod::test {

void name_service::replace(resolver resolve) {
  std::scoped_lock const lock(current_resolver::get().mutex);
  current_resolver::get().resolve = std::move(resolve);
}

}  // namespace synod::test

// The system allocates each entry of an answer, so that its freeaddrinfo can free the list.
extern "C" int getaddrinfo(char const* name, char const* service, addrinfo const* req,
                           addrinfo** pai) {
  static auto* const next =
      reinterpret_cast<decltype(&getaddrinfo)>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  auto const resolve = current_resolver::copy();
  auto const found = resolve && name != nullptr && service != nullptr
                         ? resolve(name, static_cast<std::uint16_t>(std::stoi(service)))
                         : std::nullopt;
  if (!found) return next(name, service, req, pai);
  for (auto const& each : *found) {
    if (int const status = next(each.ip.c_str(), std::to_string(each.port).c_str(), req, pai))
      return status;
    while (*pai != nullptr) pai = &(*pai)->ai_next;
  }
  return found->empty() ? EAI_NONAME : 0;
}
