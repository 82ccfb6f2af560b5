// SPDX-License-Identifier: BSL-1.0
// synodctl locks, and synodctl registry.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>
#include "apps/synodctl/session.hpp"
#include "synod/service/detail/status_report.hpp"

namespace synodctl {

namespace {

// Inlined, g++ 12 at -O2 takes the empty cancellation of the options for uninitialized.
[[gnu::noinline]] synod::paged_view<co::claim_info> claims_of(session& in, std::string prefix) {
  return co::admin{in.cluster()}.claims(std::move(prefix));
}

struct lock_arguments {
  std::string name;
  std::optional<std::uint64_t> token;
  bool hands_over_now = false;
};

std::string since_of(co::claim_info const& one) {
  return synod::detail::status_report::time_text(one.owner.since_unix_ms);
}

void list_locks(session& in, std::string const& prefix) {
  table::writer out = in.rows(
      {{"name"}, {"state"}, {"token"}, {"permits"}, {"host"}, {"process"}, {"since"}, {"value"}});
  for_all(claims_of(in, prefix), "locks", [&](co::claim_info const& one) {
    bool const is_exclusive = one.permits == co::lock_calls::all_permits;
    out.row({one.token.name, name_of(one.state), one.token.value,
             is_exclusive ? "all" : std::to_string(one.permits), one.owner.host, one.owner.process,
             since_of(one), one.value});
    return true;
  });
  out.end();
}

/// Those that are not waiting.
std::vector<co::claim_info> holders_of(session& in, lock_arguments const& given) {
  std::vector<co::claim_info> found;
  for_all(claims_of(in, given.name), "locks", [&](co::claim_info const& one) {
    if (one.token.name != given.name || one.state == co::claim_state::waiting) return false;
    if (one.token.value == given.token.value_or(one.token.value)) found.push_back(one);
    return true;
  });
  return found;
}

void release_lock(session& in, lock_arguments const& given) {
  std::string const lock = named("lock", given.name);
  std::vector<co::claim_info> const holders = holders_of(in, given);
  if (holders.empty())
    throw failure{lock + (given.token ? " is not held with this token" : " is not held")};
  co::lock_owner const& first = holders.front().owner;
  std::string const who = first.host.empty() ? "its holder" : first.process + " on " + first.host;
  in.confirm("Take " + lock + " from " +
             (holders.size() > 1 ? std::to_string(holders.size()) + " holders" : who) + "?");
  std::uint64_t released = 0;
  synod::duration longest;
  for (co::claim_info const& one : holders) {
    auto const wait = co::admin{in.cluster()}.force_release(one.token, given.hands_over_now);
    if (wait.status() == synod::call_status::stale_token) continue;  // it has unlocked meanwhile
    longest = std::max(longest, need(wait, lock));
    ++released;
  }
  if (longest != synod::duration{}) {
    session::note("the token is stale; waiting " + std::to_string(longest.ns / 1'000'000'000 + 1) +
                  " s for the holder's lease to end (--now skips that)");
  }
  std::uint64_t const last = holders.back().token.value;
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
    auto const now = holders_of(in, given);
    if (now.empty() || now.front().token.value > last) break;
  }
  in.record({{"released", released}});
}

void list_instances(session& in, std::string const& only) {
  table::writer out = in.rows({{"service"}, {"address"}, {"weight"}, {"zone"}, {"metadata"}});
  auto const show = [&](std::string const& service) {
    auto const all = need(co::registry{in.cluster(), service}.list(), named("service", service));
    for (co::instance const& one : all.instances)
      out.row({service, one.address, one.weight, one.zone, one.metadata});
    return true;
  };
  only.empty() ? for_all(co::admin{in.cluster()}.services(), "registry", show) : (void)show(only);
  out.end();
}

}  // namespace

void add_lock_commands(CLI::App& line, session& in) {
  auto const given = std::make_shared<lock_arguments>();
  CLI::App* const locks =
      line.add_subcommand("locks", "list locks and elections, or force a release");
  in.on(locks, [&in] { list_locks(in, ""); });
  CLI::App* const list = locks->add_subcommand("list", "list holders and waiters (the default)");
  list->add_option("PREFIX", given->name, "only names that begin with this");
  in.on(list, [&in, given] { list_locks(in, given->name); });

  CLI::App* const release =
      locks->add_subcommand("release", "fence the holders of a lock, and wait until it is free");
  release->add_option("NAME", given->name)->required();
  release->add_option("--token", given->token, "only the holder with this token");
  release->add_flag("--now", given->hands_over_now,
                    "grant the lock again before the holder can have noticed");
  in.on(release, [&in, given] { release_lock(in, *given); });

  CLI::App* const registry = line.add_subcommand("registry", "list registered instances");
  in.on(registry, [&in] { list_instances(in, ""); });
  CLI::App* const instances = registry->add_subcommand("list", "list them (the default)");
  instances->add_option("SERVICE", given->name, "only this service");
  in.on(instances, [&in, given] { list_instances(in, given->name); });
}

}  // namespace synodctl
