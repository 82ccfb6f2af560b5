// SPDX-License-Identifier: BSL-1.0
// The subcommands `verify` and `restore`.
#pragma once

#include <string>

#include "apps/tool/command_line.hpp"
#include "apps/tool/era_flags.hpp"

namespace synod_log {

class backup_commands {
 public:
  explicit backup_commands(CLI::App& command_line);

  /// False if the command line chose neither. Throws `tool::bad_input`.
  bool run() const;

 private:
  void verify() const;
  void restore() const;

  CLI::App& verify_;
  CLI::App& restore_;
  std::string file_;
  std::string directory_;
  std::string node_;
  std::string cluster_ = "synod";
  synod::era_options era_;
  bool is_service_ = false;
  bool is_etcd_ = false;
  bool is_coordinator_ = false;
};

}  // namespace synod_log
