// SPDX-License-Identifier: BSL-1.0
#include "apps/server/backup_command.hpp"

#include <algorithm>
#include <exception>
#include <string>
#include <string_view>

#include "apps/server/clients.hpp"

namespace synod_server {

namespace {

bool is_backup_name(std::string_view name) {
  auto const is_alphanumeric = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  };
  return !name.empty() && name.size() <= 128 && is_alphanumeric(name.front()) &&
         std::all_of(name.begin(), name.end(), [&](char c) {
           return is_alphanumeric(c) || c == '.' || c == '_' || c == '-';
         });
}

}  // namespace

void run_backup_command(clients& all, connection& from, argument_list words) {
  request& pending = from.new_request();
  if (all.behind().backup_dir.empty())
    return from.finish(pending, "ERR backups are disabled: start the server with --backup-dir");
  if (words.size() != 3 || !is_backup_name(words[2])) {
    return from.finish(pending,
                       "ERR SYNOD BACKUP takes a name: a letter or digit, then up to 127 letters, "
                       "digits, '.', '_' or '-'");
  }
  std::string const path = text_of(all.behind().backup_dir, "/", words[2], ".backup");
  auto const done = [&all, &pending, path,
                     weak = from.weak_from_this()](std::string const& problem) {
    problem.empty() ? all.out().info("backup written: " + path)
                    : all.out().warn("backup failed: " + problem);
    auto const client = weak.lock();
    if (!client || !client->is_open()) return;  // `pending` is gone too
    problem.empty() ? client->succeed(pending, path) : client->finish(pending, "ERR " + problem);
    all.mark(*client);
    all.turn();
  };
  try {
    all.behind()->start_backup(path, synod::clamped_duration{all.limits().request_timeout}, done);
    pending.stands = request::state::under_way;
  } catch (std::exception const& failure) {
    from.finish(pending, text_of("ERR ", failure.what()));
  }
}

}  // namespace synod_server
