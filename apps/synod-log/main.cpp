// SPDX-License-Identifier: BSL-1.0
// synod-log: what the log of a node on plain files holds, and whether it is sound.
#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <iostream>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "apps/synod-log/backups.hpp"
#include "apps/synod-log/shards.hpp"
#include "apps/text/escape.hpp"
#include "apps/tool/command_line.hpp"
#include "apps/tool/node_directory.hpp"
#include "synod/adapters/detail/random_bits.hpp"
#include "synod/adapters/files/detail/posix_files.hpp"
#include "synod/consensus/detail/print.hpp"
#include "synod/paxos.hpp"
#include "synod/raft/detail/print.hpp"
#include "synod/runtime/asio/offline_recovery.hpp"
#include "synod/service/go_on_alone.hpp"
#include "synod/service/reject_command.hpp"
#include "synod/sim/raft_trace.hpp"
#include "synod/store/detail/file_log/recovery.hpp"
#include "synod/text.hpp"
#include "synod/wire/detail/peer_address.hpp"
#include "synod/zab.hpp"

namespace {

using namespace synod;
using tool::bad_input;
using recovered = wal::recovered_directory<adapters::posix_files, largest_group_size>;

constexpr char about[] =
    "Reads and verifies the log of a stopped node.\n"
    "DIRECTORY is the `data` of a service or of synod-server. Only `alone` and `reject` change "
    "it.\n"
    "`verify` and `restore` work on backups.";

using player = std::size_t (*)(std::span<std::string const>);
using any_storage = option::storage<any_log>;
using any_size = option::max_members<largest_group_size>;

struct wishes {
  std::string trace;
  player plays = replay<raft::with<any_storage, any_size>>;
  std::string directory;
  std::string address;
  std::string shard;
  std::vector<std::uint64_t> not_awaited;  // by `reject`
  std::string command;
  std::string lost;
  era_options next_era;
  bool is_offline = false;
  std::uint64_t from = 0;
  std::uint64_t most = 0;
  table::format how = table::format::text;
};

recovered read(std::string const& directory) {
  std::error_code unknown;
  if (!std::filesystem::is_directory(directory, unknown)) {
    throw bad_input{directory + (std::filesystem::exists(directory, unknown)
                                     ? ": is a file; a log is a directory"
                                     : ": there is no such directory")};
  }
  if (std::filesystem::exists(directory + "/CURRENT", unknown)) {
    throw bad_input{directory + ": holds no log on plain files: synod-log cannot read RocksDB"};
  }
  if (!std::filesystem::exists(std::filesystem::path(directory) / wal::segment_name(0), unknown)) {
    throw bad_input{directory + ": holds no log on plain files"};
  }
  std::string why;
  auto const files = adapters::posix_files::open(directory, why);
  if (!files) throw bad_input{why};
  auto const owner = tool::owner_of(*files);
  if (!owner) throw bad_input{directory + ": damaged: no segment has a valid header"};
  wal::recovery_options how;
  how.chunk_bytes = entry_table::usual_chunk_bytes;
  auto held =
      wal::recovery<adapters::posix_files, largest_group_size>(*files, *owner, how, why).run();
  if (!held) throw bad_input{directory + "/" + why};
  return std::move(held).value();
}

// Whether the hard state is a term and a vote. Only its protocol knows what the numbers mean.
bool is_of_known_protocol(recovered const& held) {
  auto const noted = held.state.notes.find(protocol_note);
  if (noted == held.state.notes.end()) return true;  // no node has started on it
  return keeps_term_and_vote(noted->second);
}

void show(recovered const& held, std::ostream& out) {
  auto const& state = held.state;
  out << ::text::escaped(to_text(held.header.owner)) << ", started " << state.life.value
      << " times\n";
  if (is_of_known_protocol(held)) {
    raft::print_hard_state(out, state.hard);
  } else {
    out << "hard state of another protocol:";
    for (std::uint64_t const word : state.hard.words) out << ' ' << word;
  }
  out << '\n';
  if (auto const members = held.log.configuration_before({max_index})) {
    out << to_text(*members) << '\n';
  }
  out << "committed up to index " << state.commit.value << " at least\n";
  if (state.snapshot.id != 0) {
    out << to_text(state.snapshot.info) << '\n';
  }
  if (held.log.last() == held.log.base().index) {
    out << "no entries\n";
  } else {
    out << "entries " << next(held.log.base().index).value << " to " << held.log.last().value
        << '\n';
  }
}

// What can be read of it; a dot for every other byte.
std::string readable(std::span<std::byte const> bytes) {
  std::string text;
  for (std::byte const b : bytes.first(std::min<std::size_t>(bytes.size(), 60))) {
    char const c = static_cast<char>(b);
    text += c >= ' ' && c <= '~' ? c : '.';
  }
  return bytes.size() > 60 ? text + "..." : text;
}

void list(auto const& log, wishes const& wanted, std::ostream& out) {
  table::writer rows{out, wanted.how, {{"index"}, {"term"}, {"kind"}, {"bytes"}, {"content"}}};
  log_index at{std::max(wanted.from, log.base().index.value + 1)};
  for (std::uint64_t n = 0; n < wanted.most && at <= log.last(); ++n, at = next(at)) {
    entry_run const one = log.run_at(at).value();
    auto const found = log.read({{at, one.first.ballot}, at, one.kind}).value();
    std::span<std::byte const> content;
    if (one.kind == entry_kind::payload) content = payload_reader(found).next();
    rows.row({at.value, one.first.ballot.value, std::string(name_of(one.kind)),
              std::uint64_t{content.size()}, readable(content)});
  }
  rows.end();
  if (at <= log.last()) {
    // Beside the answer, which may be for a program.
    out.flush();
    std::cerr << "synod-log: " << log.last().value - at.value + 1 << " more; continue with --from "
              << at.value << ", or raise --most\n";
  }
}

void reject(wishes const& wanted) {
  if (std::error_code unknown; std::filesystem::exists(wanted.directory + "/CURRENT", unknown))
    throw bad_input{wanted.directory + ": for a log on RocksDB, call synod::reject_command"};
  std::optional<synod_log::shard_logs> shards;
  log_identity const owner = [&] {  // the directory must be closed again
    recovered held = read(wanted.directory);
    if (tool::is_sharded(held.header.owner)) shards.emplace(held.log, wanted.directory);
    return held.header.owner;
  }();
  if (shards) {
    synod_log::reject_in_shard(wanted.directory, *shards, wanted.command, wanted.not_awaited);
  } else {
    any_log log = tool::open_plain_log(wanted.directory, owner);
    if (error const wrong = reject_command(log, wanted.command, wanted.not_awaited);
        wrong.code != errc::ok)
      throw bad_input{wanted.directory + ": " + wrong.what};
  }
  std::cout << ::text::escaped(to_text(owner)) << " will reject command " << wanted.command
            << " once every member has failed at it. Do this for every node, and start them.\n";
}

void leave_alone(wishes const& wanted) {
  auto const at = adapters::parse_peer_address(wanted.address);
  if (!at) throw bad_input{"'" + wanted.address + "': " + at.error().what};
  log_identity const owner = read(wanted.directory).header.owner;
  if (tool::is_sharded(owner)) {
    throw bad_input{wanted.directory +
                    ": the node is sharded, and cannot know by itself which survivors have newer "
                    "data. Run `synodctl recover collect`, `plan` and `apply`"};
  }
  if (!wanted.lost.empty()) throw bad_input{"--lost: use `synodctl recover plan`"};
  any_log log = tool::open_plain_log(wanted.directory, owner);
  if (std::string const protocol = log.note(protocol_note).value_or("raft");
      keeps_term_and_vote(protocol) && !wanted.is_offline) {
    if (auto const wrong =
            runtime::check_that_none_runs(owner.cluster, protocol, detail::known_nodes(log)))
      throw bad_input{wanted.directory + ": " + wrong->what()};
  }
  if (error const wrong =
          go_on_alone(log, owner.node, wanted.address, adapters::random_bits(), wanted.next_era);
      wrong.code != errc::ok) {
    throw bad_input{wanted.directory + ": " + to_text(wrong)};
  }
  std::cout << ::text::escaped(to_text(owner)) << " is now a single-node cluster, at "
            << ::text::escaped(wanted.address) << ". Never start the others again.\n"
            << tool::era_report(wanted.next_era) << '\n';
}

void play_trace(wishes const& wanted) {
  ::text::line_reader reader{
      tool::open_input(wanted.trace),
      {.max_bytes = std::uint64_t{4} << 30, .max_line_bytes = std::size_t{16} << 20}};
  std::vector<std::string> lines;
  std::vector<std::size_t> numbers;
  for (::text::line line; reader.next(line);) {
    lines.push_back(line.text);
    numbers.push_back(line.number);
  }
  if (lines.empty()) throw bad_input{reader.name() + ": the trace is empty"};
  if (std::size_t const wrong = wanted.plays(lines); wrong != 0) {
    std::size_t const number = wrong <= numbers.size() ? numbers[wrong - 1] : numbers.back() + 1;
    throw bad_input{tool::position(reader.name(), number) + ": the replay differs from the trace"};
  }
  std::cout << lines.size() << " lines: the core does the same\n";
}

}  // namespace

int main(int count, char** words) {
  wishes wanted;
  wanted.most = 100;
  CLI::App command_line{about, "synod-log"};
  command_line.require_subcommand(1);
  auto& summary = *command_line.add_subcommand("show", "summarize the log");
  auto& entries = *command_line.add_subcommand("entries", "list log entries");
  auto& alone = *command_line.add_subcommand(
      "alone", "force a single-node cluster on the only survivor; may lose acknowledged writes");
  auto& rejects =
      *command_line.add_subcommand("reject", "reject a committed command that stops every node");
  for (CLI::App* const each : {&summary, &entries, &alone, &rejects}) {
    each->add_option("DIRECTORY", wanted.directory, "data directory")->required();
  }
  rejects.add_option("ID", wanted.command, "from the message with which a node stopped")
      ->required();
  rejects
      .add_option("--lost", wanted.not_awaited,
                  "nodes that are gone for good; undoes the command if one of them executed it")
      ->delimiter(',')
      ->allow_extra_args(false);
  entries.add_option("--from", wanted.from, "the first index");
  entries.add_option("--most", wanted.most, "maximum number of entries")->capture_default_str();
  entries.add_option("--shard", wanted.shard, "of a sharded node: a number, or `metadata`");
  tool::add_format(entries, wanted.how);
  alone.add_option("ADDRESS", wanted.address, "HOST:PORT on which the node listens for peers")
      ->required();
  alone.add_flag("--offline", wanted.is_offline, "do not check that the other nodes have stopped");
  // Hidden: a runbook for shards gets the refusal above, which names the commands to use.
  alone.add_option("--lost", wanted.lost)->group("");
  tool::add_era_flags(alone, wanted.next_era);
  auto& again = *command_line.add_subcommand("replay", "replay a node's trace on a consensus core");
  again.add_option("FILE", wanted.trace, "trace from synod-server --trace")->required();
  tool::add_choice(again, "--protocol", wanted.plays, "the node's consensus protocol",
                   {{"raft", wanted.plays},
                    {"paxos", player{replay<paxos::with<any_storage, any_size>>}},
                    {"zab", player{replay<zab::with<any_storage, any_size>>}}});
  synod_log::backup_commands backups{command_line};
  return tool::run(command_line, count, words, [&] {
    if (backups.run()) return;
    if (again.parsed()) return play_trace(wanted);
    wanted.directory = tool::log_directory(wanted.directory);
    if (rejects.parsed()) return reject(wanted);
    if (alone.parsed()) return leave_alone(wanted);
    recovered held = read(wanted.directory);
    if (tool::is_sharded(held.header.owner)) {
      synod_log::shard_logs const logs{held.log, wanted.directory};
      if (entries.parsed()) return list(logs.log_of(wanted.shard), wanted, std::cout);
      return logs.show(held.header.owner, std::cout);
    }
    if (!wanted.shard.empty()) throw bad_input{"--shard: the node is not sharded"};
    if (entries.parsed()) return list(held.log, wanted, std::cout);
    show(held, std::cout);
  });
}
