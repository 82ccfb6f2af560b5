// SPDX-License-Identifier: BSL-1.0
#include "apps/server/backup_command.hpp"

#include <exception>
#include <string>
#include "apps/daemon/operations.hpp"

#include "apps/server/clients.hpp"

namespace synod_server {

void run_backup_command(clients& all, connection& from, argument_list words) {
  request& pending = from.new_request();
  if (all.behind().backup_dir.empty())
    return from.finish(pending, "ERR backups are disabled: start the server with --backup-dir");
  if (words.size() != 3 || !synod_daemon::is_backup_name(words[2])) {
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
