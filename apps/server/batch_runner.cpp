// SPDX-License-Identifier: BSL-1.0
#include "apps/server/batch_runner.hpp"

#include "apps/server/database.hpp"
#include "apps/server/key_commands.hpp"
#include "apps/server/lua_script.hpp"

namespace synod_server {

using namespace arguments;

namespace {

class batch_runner {
 public:
  batch_runner(command_batch const& batch, synod::log_index index, keyspace& keys,
               synod::machine::kv& scripts, std::size_t max_response_bytes)
      : batch_(batch),
        index_(index),
        keys_(keys),
        budget_(keys.budget()),
        scripts_(scripts),
        max_response_bytes_(max_response_bytes),
        bytes_before_(keys.data().state_bytes()) {}

  std::string run() {
    auto const queued = split_list(batch_.commands);
    bool const is_transaction = batch_.kind == batch_kind::transaction;
    if (batch_.kind == batch_kind::watch) {
      watch(split_list(bytes_of(queued.front())));
    } else if (!watches_hold()) {
      reply_.null_array();
    } else {
      if (is_transaction) reply_.array(queued.size());
      for (std::size_t i = 0; i < queued.size() && budget_.error() == nullptr; ++i) {
        run_queued(split_list(bytes_of(queued[i])));
        if (out_.size() > max_response_bytes_) budget_.fail(response_too_long);
      }
    }
    if (budget_.error() != nullptr) {
      keys_.roll_back();
      scripts_.roll_back();
      out_.clear();
      bool const names_option =
          batch_.limits.response_mib != 0 && std::string_view{budget_.error()} == response_too_long;
      reply_.error(std::string{is_transaction ? discarded_because : ""} +
                   (names_option ? response_beyond_option : budget_.error()));
    }
    scripts_.evict_down_to(batch_.limits.script_cache_mib, index_);
    return std::move(out_);
  }

 private:
  void watch(argument_list words) {
    keys_.watch(words.subspan(1), index_, batch_.limits.watch_memory_mib);
    reply_.integer(static_cast<std::int64_t>(index_.value));
  }
  bool watches_hold() const {
    auto const pairs = split_list(batch_.watched);
    for (std::size_t i = 0; i < pairs.size(); i += 2) {
      if (!keys_.is_unchanged(pairs[i], integer_in(pairs[i + 1]).value_or(0))) return false;
    }
    return true;
  }

  void run_queued(argument_list words) {
    if (words.size() == 2 && words[0].empty()) return reply_.raw(words[1]);
    command_info const* const what = find_command(words[0]);
    if (what == nullptr || !what->takes(words.size())) return reply_.error(syntax_error);
    if (what->what == verb::script) return script(words);
    if (what->group == "scripting") return eval(*what, words);
    if (!runs_in_machine(*what, words)) return reply_.error(syntax_error);
    execute(*what, words, reply_);
  }
  void call_from_script(argument_list words, bool read_only, reply_writer& reply) {
    command_info const* const what = find_command(words[0]);
    if (what == nullptr) return reply.error("ERR Unknown Redis command called from script");
    if (!what->takes(words.size())) {
      return reply.error("ERR Wrong number of args calling Redis command from script");
    }
    if (!runs_in_machine(*what, words)) {
      return reply.error("ERR This Redis command is not allowed from script");
    }
    if (read_only && what->has_flag("write")) {
      return reply.error("ERR Write commands are not allowed from read-only scripts.");
    }
    execute(*what, words, reply);
  }
  void execute(command_info const& what, argument_list words, reply_writer& reply) {
    std::uint64_t cost = 30;
    for (auto const word : words) cost += 10 + word.size() / step_budget::bytes_per_step;
    if (!budget_.charge(cost)) return;
    run_key_command({what, words, keys_, reply, max_response_bytes_});
    if (!what.has_flag("denyoom")) return;
    std::uint64_t const size = keys_.data().state_bytes();
    if (size > batch_.limits.quota_bytes) {
      budget_.fail("OOM not executed: no room within --quota-mib or --disk-reserve-mib");
    }
    if (size > bytes_before_ + memory_bytes()) budget_.fail(out_of_script_memory);
  }

  std::size_t memory_bytes() const { return std::size_t{batch_.limits.script_memory_mib} << 20; }
  lua::script script_of(std::string_view source, std::string_view sha) {
    if (source.size() > keys_.data().limits().max_value_bytes) {
      budget_.fail("LIMIT not executed: the script is longer than 1 MiB");
    }
    return {source, sha, budget_, reply_, memory_bytes(), max_response_bytes_};
  }

  void eval(command_info const& what, argument_list words) {
    constexpr char const* no_script = "NOSCRIPT No matching script. Please use EVAL.";
    bool const by_sha = what.what == verb::evalsha;
    if (by_sha && words[1].size() != 40) return reply_.error(no_script);
    auto const count = integer_in(words[2]);
    argument_list const rest = words.subspan(3);
    if (!count) return reply_.error(not_an_integer);
    if (*count < 0) return reply_.error("ERR Number of keys can't be negative");
    if (*count > std::ssize(rest)) {
      return reply_.error("ERR Number of keys can't be greater than number of args");
    }
    std::string const sha = by_sha ? lowercase(words[1]) : lua::sha1_hex(words[1]);
    auto const* const cached = scripts_.find(sha);
    if (by_sha && cached == nullptr) return reply_.error(no_script);
    lua::script call = script_of(by_sha ? text_of_bytes(cached->value()) : words[1], sha);
    call.keys = rest.first(static_cast<std::size_t>(*count));
    call.values = rest.subspan(call.keys.size());
    call.seed = index_.value << 20 ^ out_.size();
    call.read_only = what.has_flag("readonly");
    call.execute = [this](argument_list inner, bool read_only, reply_writer& reply) {
      call_from_script(inner, read_only, reply);
    };
    if (lua::run(call)) scripts_.use(sha, call.source, index_);
  }

  void script(argument_list words) {
    std::string const sub = lowercase(words[1]);
    argument_list const rest = words.subspan(2);
    if (auto const wrong = script_usage_error(words); !wrong.empty()) return reply_.error(wrong);
    if (sub == "load") return load_script(rest[0]);
    if (sub == "flush") return flush_scripts(rest);
    if (sub == "kill") return reply_.error("NOTBUSY No scripts in execution right now.");
    if (sub == "help") {
      reply_.array(1);
      return reply_.simple("SCRIPT LOAD script | EXISTS sha1... | FLUSH [ASYNC|SYNC] | KILL");
    }
    reply_.array(rest.size());
    for (auto const sha : rest) reply_.integer(scripts_.find(lowercase(sha)) != nullptr ? 1 : 0);
  }
  void load_script(std::string_view source) {
    std::string const sha = lua::sha1_hex(source);
    if (!lua::run(script_of(source, sha))) return;
    scripts_.use(sha, source, index_);
    reply_.bulk(sha);
  }
  void flush_scripts(argument_list mode) {
    if (mode.size() > 1 ||
        (!mode.empty() && !same_word(mode[0], "sync") && !same_word(mode[0], "async"))) {
      return reply_.error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
    }
    scripts_.clear();
    reply_.simple("OK");
  }

  command_batch const& batch_;
  synod::log_index index_;
  keyspace& keys_;
  step_budget& budget_;
  undoable_table scripts_;
  std::size_t max_response_bytes_;
  std::uint64_t bytes_before_;
  std::string out_;
  reply_writer reply_{out_, batch_.resp};
};

}  // namespace

std::string run_batch(command_batch const& batch, synod::log_index index, keyspace& keys,
                      synod::machine::kv& scripts, std::size_t max_response_bytes) {
  return batch_runner{batch, index, keys, scripts, max_response_bytes}.run();
}

}  // namespace synod_server
