// SPDX-License-Identifier: BSL-1.0
// LCS: the longest common subsequence of two values.
#include <algorithm>

#include "apps/server/key_commands.hpp"

namespace synod_server {

namespace {

struct common_run {
  std::size_t in_a, in_b, length;
};

// The contiguous runs of the subsequence, last first. Takes one bit per pair of positions.
std::vector<common_run> common_runs(std::string_view a, std::string_view b) {
  std::vector<bool> skips_a(a.size() * b.size());
  std::vector<std::uint32_t> above(b.size() + 1), row(b.size() + 1);
  for (std::size_t i = 0; i < a.size(); ++i, above.swap(row)) {
    for (std::size_t j = 0; j < b.size(); ++j) {
      skips_a[i * b.size() + j] = above[j + 1] > row[j];
      row[j + 1] = a[i] == b[j] ? above[j] + 1 : std::max(above[j + 1], row[j]);
    }
  }
  std::vector<common_run> runs;
  for (std::size_t i = a.size(), j = b.size(); i != 0 && j != 0;) {
    std::size_t length = 0;
    for (; i != 0 && j != 0 && a[i - 1] == b[j - 1]; --i, --j) ++length;
    if (length != 0) {
      runs.push_back({i, j, length});
    } else {
      --(skips_a[(i - 1) * b.size() + j - 1] ? i : j);
    }
  }
  return runs;
}

void write_runs(std::vector<common_run> const& runs, bool with_length, reply_writer& reply) {
  reply.array(runs.size());
  for (common_run const& each : runs) {
    reply.array(with_length ? 3 : 2);
    for (std::size_t const start : {each.in_a, each.in_b}) {
      reply.array(2);
      reply.integer(static_cast<std::int64_t>(start));
      reply.integer(static_cast<std::int64_t>(start + each.length - 1));
    }
    if (with_length) reply.integer(static_cast<std::int64_t>(each.length));
  }
}

struct lcs_options {
  bool len = false, idx = false, with_length = false;
  std::int64_t min_length = 0;

  // Returns the error, or null.
  char const* parse(argument_list words) {
    for (std::size_t i = 0; i < words.size(); ++i) {
      if (same_word(words[i], "len") || same_word(words[i], "idx")) {
        (same_word(words[i], "len") ? len : idx) = true;
      } else if (same_word(words[i], "withmatchlen")) {
        with_length = true;
      } else if (same_word(words[i], "minmatchlen") && i + 1 < words.size()) {
        auto const least = arguments::integer_in(words[++i]);
        if (!least) return arguments::not_an_integer;
        min_length = *least;
      } else {
        return arguments::syntax_error;
      }
    }
    return len && idx ? "ERR If you want both the length and indexes, please just use IDX."
                      : nullptr;
  }
};

}  // namespace

void run_lcs(key_command const& call) {
  lcs_options given;
  if (char const* const wrong = given.parse(call.words.subspan(3))) return call.reply.error(wrong);
  std::string_view const a = call.keys.get(call.words[1]).value_or("");
  std::string_view const b = call.keys.get(call.words[2]).value_or("");
  if (!call.keys.budget().charge(std::uint64_t{a.size() + 1} * (b.size() + 1) / 2)) return;
  auto runs = common_runs(a, b);
  std::string common;
  for (auto each = runs.rbegin(); each != runs.rend(); ++each) {
    common += a.substr(each->in_a, each->length);
  }
  if (given.len) return call.reply.integer(std::ssize(common));
  if (!given.idx) return call.reply.bulk(common);
  std::erase_if(runs,
                [&](auto const& each) { return std::cmp_less(each.length, given.min_length); });
  call.reply.map(2);
  call.reply.bulk("matches");
  write_runs(runs, given.with_length, call.reply);
  call.reply.bulk("len");
  call.reply.integer(std::ssize(common));
}

}  // namespace synod_server
