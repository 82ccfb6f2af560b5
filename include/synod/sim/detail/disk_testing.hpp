// SPDX-License-Identifier: BSL-1.0
// What `check_disk_machine` and `simulate` share for machines on disk.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <system_error>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/text_stream.hpp"
#include "synod/disk_machine.hpp"
#include "synod/machine/calls.hpp"
#include "synod/machine/detail/disk_machine.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/service/detail/erased_machine.hpp"
#include "synod/sim/detail/typed_model.hpp"

namespace synod::inline SYNOD_ABI {

/// True if nothing was found.
class [[nodiscard]] disk_report {
 public:
  disk_report(bool has_passed, std::string text)
      : has_passed_(has_passed), text_(std::move(text)) {}

  explicit operator bool() const noexcept { return has_passed_; }
  /// What was exercised, or the first rule that was broken.
  std::string const& text() const noexcept { return text_; }

  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, disk_report const& one) {
    return out << one.text_.c_str() << "\n", out;
  }

 private:
  bool has_passed_;
  std::string text_;
};

namespace detail {

/// Below the system's directory for temporary files.
class scratch_directory {
 public:
  scratch_directory() : path_((std::filesystem::temp_directory_path() / "synod-XXXXXX").string()) {
    if (::mkdtemp(path_.data()) == nullptr) throw std::runtime_error("cannot create " + path_);
  }
  scratch_directory(scratch_directory const&) = delete;
  scratch_directory& operator=(scratch_directory const&) = delete;
  ~scratch_directory() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }

  /// Creates it if necessary.
  std::string subdirectory(std::string const& name) const {
    std::filesystem::create_directory(path_ + "/" + name);
    return path_ + "/" + name;
  }

 private:
  std::string path_;
};

using record_list = std::vector<std::pair<std::string, std::string>>;

inline record_list records_of(disk_view& view) {
  record_list all;
  view.scan([&](std::string_view key, std::string_view value) {
    all.emplace_back(key, value);
    return true;
  });
  return all;
}

template <class Machine, class Call>
sim_call encoded_call(Call const& call) {
  static_assert(call_of<Call, Machine>,
                "the generator must return a call of the machine, or a std::variant of them");
  sim_call made{std::vector<std::byte>(typed_machine<Machine>::whole_call_size(call)),
                question_of<Call, Machine>};
  typed_machine<Machine>::encode_whole_call(call, made.bytes).value();
  return made;
}
template <class Machine, class... Calls>
sim_call encoded_call(std::variant<Calls...> const& one) {
  return std::visit([](auto const& call) { return encoded_call<Machine>(call); }, one);
}

/// A node may encode a call or a response in another form. These give one form for each value.
template <class Machine>
std::vector<std::byte> canonical_call(std::span<std::byte const> bytes) {
  std::vector<std::byte> whole;
  detail::visit_call<Machine>(bytes,
                              [&](auto const& call) { whole = encoded_call<Machine>(call).bytes; });
  return whole;
}
template <class Machine>
std::vector<std::byte> canonical_response(sim_call const& to, std::span<std::byte const> response) {
  std::vector<std::byte> bytes(response.begin(), response.end());
  detail::visit_call<Machine>(to.bytes, [&]<class Call>(Call const&) {
    auto const value = typed_machine<Machine>::template decode_answer<Call>(response);
    if (value) (void)response_sink{.out = {}, .spill = &bytes}.write(*value);
  });
  return bytes;
}

/// Of what a service takes: a machine, or the result of `open_database`.
template <class Argument>
struct machine_in_argument {
  using type = Argument;
};
template <class Machine>
struct machine_in_argument<database_opener<Machine>> {
  using type = Machine;
};
template <class Machine, std::same_as<Machine> Opened>
runtime::any_machine erase_type(database_opener<Opened> const& database) {
  return database.erase();
}

/// For a machine that this thread uses, without a node.
inline runtime::any_machine opened_here(runtime::any_machine machine) {
  if (machine.disk() == nullptr) return machine;
  runtime::guarded_database& database = runtime::disk_host::of(machine).database;
  database.open();
  if (database.has_failed()) throw std::runtime_error(database.failure().what);
  return machine;
}
/// What a node does for such a machine after each entry.
inline void finish_entry(runtime::any_machine const& machine) {
  if (machine.disk() == nullptr) return;
  runtime::guarded_database& database = runtime::disk_host::of(machine).database;
  while (database.migration && !database.has_failed()) {
    database.migrate();
    database.attempt("commit", [&] { database.machine().commit("migration"); });
  }
  runtime::disk_outcome unused;
  runtime::disk_holder::of(machine).record_state(unused);
}

/// A machine under test, without its type.
struct machine_subject {
  using response = std::optional<std::vector<std::byte>>;  ///< empty: the query blocks

  std::function<runtime::any_machine(std::string const& directory)> open;
  std::function<sim_call(splitmix64&)> draw;
  std::function<std::string(sim_call const&, response const&)> text;
  std::vector<std::byte> (*canonical_call)(std::span<std::byte const>);
  std::vector<std::byte> (*canonical_response)(sim_call const&, std::span<std::byte const>);

  template <class Machine>
  static machine_subject of(auto open_one, auto commands) {
    return {
        [open_one](std::string const& at) mutable { return erase_type<Machine>(open_one(at)); },
        [commands](splitmix64& random) mutable { return encoded_call<Machine>(commands(random)); },
        [](sim_call const& call, response const& said) {
          return text_of_call<Machine>(call.bytes, said);
        },
        &detail::canonical_call<Machine>, &detail::canonical_response<Machine>};
  }
};

}  // namespace detail

}  // namespace synod::inline SYNOD_ABI
