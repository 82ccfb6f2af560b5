// SPDX-License-Identifier: BSL-1.0
// The probe finds a name in every form of a member, and the hooks of policies and models use it.
#include "synod/base/detail/hook_probe.hpp"
#include "synod/check.hpp"
#include "synod/quorum.hpp"
#include "synod/resilience.hpp"
#include "synod/ring/batch.hpp"

namespace hooks = synod::detail;

struct unrelated;
struct nothing {};

template <class T>
constexpr bool is_named = SYNOD_HAS_MEMBER(hooks::sink_hook, T, stepped, false);

class with_private {
  void stepped();
};
struct with_overloads {
  void stepped(int);
  void stepped(int, int);
};
struct with_template {
  template <class T>
  auto stepped(T value) {
    return value.no_such_member;
  }
};
struct privately_derived : private with_overloads {};
struct final_with_overloads final : with_overloads {};
struct final_with_data final {
  int stepped;
};
static_assert(is_named<with_private> && is_named<with_overloads> && is_named<with_template> &&
              is_named<privately_derived> && is_named<final_with_overloads> &&
              is_named<final_with_data>);

struct stepped {};
struct with_alias {
  using stepped = int;
};
struct final_without final {};
static_assert(!is_named<stepped> && !is_named<with_alias> && !is_named<final_without> &&
              !is_named<int>);

struct with_owners_of {
#if SLIP == 1
  // expect: owners_of
  void owners_of(unrelated&) const;
#endif
};
static_assert(
    sizeof(hooks::lookup_report<hooks::wrong_lookup_hook<with_owners_of, int>, with_owners_of>) !=
    0);

class model {
 public:
  model();
  using input = int;
  using output = int;
  bool step(int const&, std::optional<int> const&);
  bool operator==(model const&) const = default;
};
template <class T>
constexpr int in_model = hooks::wrong_model_hook<T>();
template <class T>
constexpr int in_policy = hooks::wrong_policy_hook<T>;
template <class T>
constexpr int in_system = hooks::has_wrong_votes<T> ? hooks::system_hook::votes_of : 0;

#define REJECTS(find, base, role, name) \
  struct with_##name : base {           \
    with_##name();                      \
    void name(unrelated&);              \
  };                                    \
  static_assert(find<base> == 0 && find<with_##name> == hooks::role::name);
REJECTS(in_system, nothing, system_hook, votes_of)
REJECTS(in_policy, nothing, call_policy_hook, succeeded)
REJECTS(in_policy, nothing, call_policy_hook, failed)
REJECTS(in_model, model, model_hook, transition_of)
REJECTS(in_model, model, model_hook, may_become)
#undef REJECTS
