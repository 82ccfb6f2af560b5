// SPDX-License-Identifier: BSL-1.0
// The command line of a node: the shared flags, to which a program adds its own.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>
#include "apps/daemon/node_options.hpp"
#include "synod/runtime/node/memory_plan.hpp"

namespace synod_daemon {

using synod::runtime::memory_plan;
using synod::runtime::memory_share;

/// Keeps CLI11, which is slow to compile, in one unit. The variables outlive `parse`.
class node_flags {
 public:
  /// The values in `into` are the defaults. `reloaded`: what SIGHUP reloads.
  node_flags(std::string const& program, std::string const& description,
             std::string const& reloaded, node_options& into);
  ~node_flags();

  void number(std::string const& name, std::uint32_t& value, std::uint32_t least,
              std::uint32_t most, std::string const& help);
  void text(std::string const& name, std::string& value, std::string const& type,
            std::string const& help);
  /// Rejects an empty name, as from an unset shell variable, which would switch the protection off.
  void security_file(std::string const& name, std::string& value, std::string const& help);
  /// `read` returns a summary of the file, or throws `text::read_error`. The program then exits.
  void file_check(std::string const& name, std::string const& help,
                  std::function<std::string(std::string const&)> read);
  /// The first word is the default.
  void choice(std::string const& name, std::string& value, std::vector<std::string> const& words,
              std::string const& help);

  /// May be given several times.
  void texts(std::string const& name, std::vector<std::string>& values, std::string const& type,
             std::string const& help);
  /// Without --peers, the program is one node on loopback with the defaults of the options.
  void allow_single_node();

  /// Returns an exit code after printing the help, the version or an error. `check` runs last, and
  /// returns an error or an empty string.
  std::optional<exit_code> parse(int count, char const* const* words,
                                 std::function<std::string()> const& check = {});
  bool is_given(std::string const& name) const;

  /// --memory-mib lowers this flag's default, and rejects a value beyond its share.
  void shares_memory(char const* name, std::uint32_t& value, memory_share const& share,
                     std::uint64_t unit = 1);

 private:
  /// Returns the error, if any.
  std::string fit_memory();

  std::vector<std::function<void(memory_plan&)>> fits_;
  struct parser;
  std::unique_ptr<parser> parser_;
  node_options& options_;
};

}  // namespace synod_daemon
