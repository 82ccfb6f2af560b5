// SPDX-License-Identifier: BSL-1.0
// Lookups that hang and local shortages, which a process-level test cannot easily cause.
#include <cerrno>
#include <future>
#include <string>

#include "apps/proxy/backend_names.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/name_service.hpp"

TEST_CASE("a hanging backend lookup delays neither other names nor shutdown") {
  namespace px = synod_proxy;
  std::promise<void> release;  // by its destructor, after the loop's
  px::asio::io_context loop;
  px::proxy_options options;
  options.backends = {{"slow.test", 1}, {"fast.test", 1}};
  auto const resolved = [](std::uint16_t port) -> synod::test::name_service::answer {
    return std::vector<synod::test::name_service::address>{{"127.0.0.1", port}};
  };
  synod::test::name_service const service{
      [resolved](std::string const&, std::uint16_t) { return resolved(1); }};
  px::backends pool{loop, options};
  px::backend_names names{pool, {}};

  synod::test::name_service::replace(
      [resolved, released = release.get_future().share()](std::string const& host, std::uint16_t) {
        if (host == "slow.test") released.wait();
        return resolved(2);
      });
  names.refresh();
  CHECK(synod::test::eventually([&] {
    loop.poll();
    return pool.all[1].endpoints[0].port() == 2;
  }));
  CHECK(pool.all[0].endpoints[0].port() == 1);
  names.stop();
  loop.run();
}

TEST_CASE("no kind of local shortage counts against a backend") {
  namespace px = synod_proxy;
  px::asio::io_context loop;
  px::proxy_options options;
  options.backends = {{"127.0.0.1", 1}};
  options.eject_after = 1;
  px::backends pool{loop, options};
  for (int const number : {EMFILE, ENFILE, ENOBUFS, ENOMEM, EADDRNOTAVAIL, ECONNREFUSED}) {
    std::vector<std::uint32_t> tried;
    auto call = pool.pick(tried);
    pool.connect_failed(call, px::os::system_code(number), px::now(), 1);
    CHECK(pool.is_ejected(0) == (number == ECONNREFUSED));
  }
  CHECK(pool.all[0].failures == 1);
}
