// SPDX-License-Identifier: BSL-1.0
// No error or event of a client repeats a credential, whichever option has it.
#include "synod/consul.hpp"
#include "synod/etcd.hpp"
#include "synod/kubernetes.hpp"
#include "synod/redis.hpp"
#include "synod/redis_tls.hpp"
#include "synod/zookeeper.hpp"
#include "tests/runtime/backends/servers.hpp"
#include "tests/support/catch.hpp"

using namespace synod::test;

namespace {

arguments secrets() {
  return {"MARKED", "me:MARKED@127.0.0.1:1", "https://me:MARKED@127.0.0.1:1",
          "127.0.0.1:1?token=MARKED", "-----BEGIN PRIVATE KEY-----\nMARKED\n"};
}

/// `fields` point into `options`.
template <class Client, class Options>
void check_fields(Options& options, std::vector<std::string*> const& fields) {
  for (std::string* const field : fields) {
    for (std::string secret : secrets()) {
      std::string said;
      Options chosen = (field->swap(secret), options);
      field->swap(secret);
      chosen.events = [&](std::string_view event) { said += event; };
      try {
        Client client{chosen};
        (void)synod::coordination::mutex{client, "job"}.try_lock({synod::milliseconds(20)});
        client.stop();
        said += client.last_error();
      } catch (synod::service_error const& error) {
        said += error.what();
      }
      CHECK_THAT(said, !Catch::Contains("MARKED"));
    }
  }
}
template <class Client, class Options>
void check_tls_fields(Options& options) {
  auto& files = options.tls.emplace();
  check_fields<Client>(options, {&files.certificate, &files.key, &files.authorities});
}

}  // namespace

TEST_CASE("no client repeats a secret from its options") {
  std::string const nobody = loopback(free_port());
  synod::etcd_options etcd{.endpoints = nobody, .user = "app"};
  check_fields<synod::etcd_client>(etcd, {&etcd.endpoints, &etcd.user, &etcd.password});
  check_tls_fields<synod::etcd_client>(etcd);
  synod::consul_options consul{nobody};
  check_fields<synod::consul_client>(consul,
                                     {&consul.endpoints, &consul.token, &consul.token_file});
  check_tls_fields<synod::consul_client>(consul);
  synod::kubernetes_options pod{nobody, "default"};
  check_fields<synod::kubernetes_client>(pod, {&pod.endpoints, &pod.namespace_name, &pod.token,
                                               &pod.token_file, &pod.service_account});
  check_tls_fields<synod::kubernetes_client>(pod);
  synod::zookeeper_options zookeeper{nobody, "app"};
  check_fields<synod::zookeeper_client>(
      zookeeper, {&zookeeper.endpoints, &zookeeper.user, &zookeeper.password});
  synod::redis_options redis{nobody};
  check_fields<synod::redis_client>(
      redis, {&redis.endpoint, &redis.user, &redis.password, &redis.key_prefix});
  redis.endpoint.clear();
  auto& sentinel = redis.sentinel.emplace(synod::redis_sentinel{nobody, "main"});
  check_fields<synod::redis_client>(redis,
                                    {&sentinel.endpoints, &sentinel.user, &sentinel.password});
  for (std::string const& each : secrets()) {
    for (auto const& files :
         std::vector<synod::backend_tls>{{each, each}, {"", each}, {"", "", each}})
      CHECK_THROWS_WITH(synod::redis_tls(files), !Catch::Contains("MARKED"));
  }
}
