// The snippets of docs/security.md: a service and its client, with the page's certificates.
#include "synod/tls.hpp"

#include <iostream>

#include "synod/client.hpp"
#include "synod/service.hpp"

struct add {
  int amount = 0;
};
struct counter {
  using calls = synod::calls<add>;
  int sum = 0;

  int apply(add const& more) { return sum += more.amount; }
};

int main() {
  // begin service
  synod::service<counter> machine{
      {.id = 1,
       .peers = "1=127.0.0.1:7379",
       .data = synod::in_memory,
       .clients = "127.0.0.1:8379",
       .tls =
           synod::tls{.certificate = "node-1.pem", .key = "node-1.key", .authorities = "ca.pem"}}};
  // end service
  // begin client
  synod::client<counter> outside{
      {.servers = "127.0.0.1:8379",
       .tls = synod::tls{.certificate = "ann.pem", .key = "ann.key", .authorities = "ca.pem"}}};
  // end client
  auto const said = outside.call(add{1});
  std::cout << said << '\n';
  return said ? 0 : 1;
}
