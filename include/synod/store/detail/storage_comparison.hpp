// SPDX-License-Identifier: BSL-1.0
// Compares everything that can be read from a store with the model of `check_storage`.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/consensus/detail/print.hpp"
#include "synod/store/detail/storage_model.hpp"
#include "synod/store/detail/storage_report.hpp"
#include "synod/store/detail/store_under_test.hpp"
#include "synod/text.hpp"

namespace synod::inline SYNOD_ABI::detail::conformance {

using finding = std::optional<storage_violation>;

/// The laws that a run has tested.
struct coverage {
  std::array<bool, storage_law_count> tested{};
  void add(storage_law law) { tested[static_cast<std::size_t>(law)] = true; }
};

template <class T>
std::string show(T const& value) {
  return to_text(value);
}
inline std::string show(std::string const& text) { return text; }
inline std::string show(char const* text) { return text; }
inline std::string show(std::uint64_t number) { return std::to_string(number); }
inline std::string show(hard_state const& hard) {
  return "{" + show(hard.words[0]) + ", " + show(hard.words[1]) + ", " + show(hard.words[2]) + "}";
}
inline std::string show(entry_run const& run) {
  return run.kind > entry_kind::configuration ? "a run of an invalid kind" : to_text(run);
}
inline std::string show(configuration const& one) {
  return to_text(one) + (one.who.auto_leave ? ", auto_leave" : "");
}
inline std::string show(snapshot_info const& one) {
  return to_text(one) + (one.who.auto_leave ? ", auto_leave" : "");
}
inline std::string show(payload const& one) {
  return std::to_string(one.entries) + " entries in " + std::to_string(one.bytes.size()) + " bytes";
}
inline std::string show(std::span<std::byte const> bytes) {
  return std::to_string(bytes.size()) + " bytes";
}
template <class T>
std::string show(std::optional<T> const& value) {
  return value ? show(*value) : "nothing";
}

template <class First, class... Rest>
std::string call_text(char const* name, First const& first, Rest const&... rest) {
  return ((name + ("(" + show(first))) + ... + (", " + show(rest))) + ")";
}
template <class Expected, class Actual>
finding violates(storage_law law, std::string const& call, Expected const& expected,
                 Actual const& actual) {
  return storage_violation{law, call, show(expected), show(actual)};
}

/// Stops at the first difference. The shape of the log comes first, so that calls with
/// preconditions are made only for entries that the store claims to have.
template <class Store>
class comparison {
 public:
  comparison(Store const& store, model const& log, coverage& covered, std::uint64_t seed)
      : store_(store), log_(log), runs_(log.runs()), covered_(covered), random_(seed) {}

  /// A wrong base, run or snapshot is attributed to `cause`, the law of the last operation.
  finding contents(storage_law cause) {
    covered_.add(cause);
    if (auto bad = shape(cause)) return bad;
    if (auto bad = configurations()) return bad;
    for (entry_run const& run : runs_) {
      if (auto bad = payloads(run)) return bad;
    }
    if constexpr (has_read<Store>) {
      if (auto bad = stale_reads()) return bad;
    }
    if constexpr (has_bytes_of<Store>) {
      if (auto bad = sizes()) return bad;
    }
    if constexpr (snapshot_store<Store>) {
      if (auto bad = snapshot(cause)) return bad;
    }
    return {};
  }

  /// Compares the description of the log that `recover` returned. It may omit the oldest runs and
  /// configurations.
  finding description(recovered_log const& got) {
    constexpr auto law = storage_law::recovery;
    covered_.add(law);
    if (got.base != log_.base) return violates(law, "recover().base", log_.base, got.base);
    if (auto bad = suffix("recover().runs", runs_, got.runs)) return bad;
    if (auto bad = suffix("recover().configurations", log_.configurations, got.configurations))
      return bad;
    log_index const least = log_.snapshot_index();
    log_index const most = (std::min)((std::max)(least, log_index{1}), log_.last());
    if (least <= got.commit && got.commit <= most) return {};
    return violates(law, "recover().commit", most, got.commit);
  }

 private:
  static bool matches(entry_run const& want, entry_run const& got) { return want == got; }
  // A compacted configuration may take the position of a snapshot that replaced its entry.
  bool matches(configuration const& want, configuration const& got) const {
    bool const moved = want.at.index < got.at.index && got.at.index <= log_.base.index;
    return want.who == got.who && (want.at == got.at || moved);
  }

  template <class T>
  finding suffix(std::string const& call, std::vector<T> const& want,
                 std::span<T const> got) const {
    constexpr auto law = storage_law::recovery;
    if (got.empty() && !want.empty()) return violates(law, call, want.back(), "nothing");
    for (std::size_t n = 1; n <= got.size(); ++n) {
      std::size_t const i = got.size() - n;
      std::optional<T> wanted;
      if (n <= want.size()) wanted = want[want.size() - n];
      if (wanted && matches(*wanted, got[i])) continue;
      return violates(law, call + "[" + std::to_string(i) + "]", wanted, got[i]);
    }
    return {};
  }

  finding shape(storage_law law) const {
    if (auto const got = store_.base(); got != log_.base)
      return violates(law, "base()", log_.base, got);
    for (entry_run const& run : runs_) {
      for (log_index i = run.first.index; i <= run.last; i = next(i)) {
        auto const got = store_.run_at(i);
        if (got != run) return violates(law, call_text("run_at", i), run, got);
      }
    }
    for (log_index const i :
         {next(log_.last()), next(next(log_.last())), log_.base.index, log_index{}}) {
      if (auto const got = store_.run_at(i))
        return violates(law, call_text("run_at", i), "nothing", got);
    }
    return {};
  }

  finding configurations() {
    covered_.add(storage_law::configurations);
    for (log_index i = next(log_.base.index); i <= next(log_.last()); i = next(i)) {
      auto const want = log_.configuration_before(i);
      auto const got = store_.configuration_before(i);
      if (want && got ? matches(*want, *got) : !want && !got) continue;
      return violates(storage_law::configurations, call_text("configuration_before", i), want, got);
    }
    return {};
  }

  // Reads the whole run piece by piece, then a random part of it under several limits.
  finding payloads(entry_run const& run) {
    if (run.kind != entry_kind::payload) return {};
    covered_.add(storage_law::fits);
    for (entry_run piece = run; piece.first.index <= run.last;
         piece.first.index = next(piece.last)) {
      piece.last = run.last;
      if (auto bad = read_first_piece(piece)) return bad;
    }
    entry_run part = run;
    part.first.index.value += random_.below(part.length());
    part.last.value -= random_.below(part.length());
    entry_run piece = part;
    if (auto bad = read_first_piece(piece)) return bad;
    log_index const first = part.first.index;
    log_index const end{first.value + random_.below(piece.length())};
    std::uint64_t const size = log_.bytes_of(first, end);
    if (auto bad = limited(part, size, end)) return bad;
    if (auto bad = limited(part, size - 1, (std::max)(first, previous(end)))) return bad;
    return limited(part, 1, first);
  }
  finding limited(entry_run const& part, std::uint64_t limit, log_index want) const {
    log_index const got = store_.fits(part.first.index, part.last, limit);
    if (got == want) return {};
    return violates(storage_law::fits, call_text("fits", part.first.index, part.last, limit), want,
                    got);
  }
  // Shortens `run` to what is contiguous in memory.
  finding read_first_piece(entry_run& run) {
    constexpr std::uint64_t no_limit = ~std::uint64_t{0};
    log_index const end = store_.fits(run.first.index, run.last, no_limit);
    if (!run.contains(end)) {
      return violates(storage_law::fits, call_text("fits", run.first.index, run.last, no_limit),
                      "an index in that range", end);
    }
    run.last = end;
    if constexpr (has_read<Store>) {
      if (auto bad = read(run)) return bad;
    }
    return {};
  }
  finding read(entry_run const& run) {
    constexpr auto law = storage_law::read;
    covered_.add(law);
    buffer bytes;
    for (log_index i = run.first.index; i <= run.last; i = next(i)) {
      bytes.insert(bytes.end(), log_.at(i).framed.begin(), log_.at(i).framed.end());
    }
    payload const want{bytes, static_cast<std::uint32_t>(run.length())};
    std::optional<payload> const got = store_.read(run);
    if (!got || got->entries != want.entries)
      return violates(law, call_text("read", run), want, got);
    if (auto bad = same_bytes(law, "read", run, bytes, got->bytes)) return bad;
    // Detects a reused buffer by its address: the earlier result may already be dangling.
    auto const address = reinterpret_cast<std::uintptr_t>(got->bytes.data());
    std::size_t const shared = (std::min)(bytes.size(), last_read_.size());
    if (address == last_address_ && std::memcmp(bytes.data(), last_read_.data(), shared) != 0) {
      return violates(law, call_text("read", run), "the previous result stays valid",
                      "its memory was overwritten");
    }
    last_address_ = address;
    last_read_.swap(bytes);
    return {};
  }
  template <class Argument>
  static finding same_bytes(storage_law law, char const* name, Argument const& argument,
                            std::span<std::byte const> want, std::span<std::byte const> got) {
    if (want.size() != got.size()) return violates(law, call_text(name, argument), want, got);
    if (std::memcmp(want.data(), got.data(), want.size()) == 0) return {};
    std::size_t i = 0;
    while (i + 1 < want.size() && want[i] == got[i]) ++i;
    return violates(law, call_text(name, argument) + ", byte " + std::to_string(i),
                    std::to_integer<std::uint64_t>(want[i]),
                    std::to_integer<std::uint64_t>(got[i]));
  }

  finding stale_reads() {
    std::vector<entry_run> absent;
    for (entry_run const& run : runs_) {
      if (run.kind != entry_kind::payload) continue;
      ballot const term = run.first.ballot;
      absent.push_back({{run.last, previous(term)}, run.last});
      absent.push_back({{run.last, next(term)}, run.last});
      log_index const after = next(run.last);
      if (log_.contains(after) && log_.at(after).term == term) continue;
      absent.push_back({{run.last, term}, after});
      absent.push_back({{after, term}, after});
    }
    if (log_.base.index != log_index{}) absent.push_back({log_.base, log_.base.index});
    for (entry_run const& run : absent) {
      covered_.add(storage_law::stale_read);
      if (auto const got = store_.read(run)) {
        return violates(storage_law::stale_read, call_text("read", run), "nothing", got);
      }
    }
    return {};
  }

  finding sizes() {
    if (log_.entries.empty()) return {};
    covered_.add(storage_law::bytes_of);
    log_index const earlier{log_.last().value - random_.below(log_.entries.size())};
    for (log_index const last : {log_.last(), earlier}) {
      std::uint64_t want = 0;
      for (log_index i = last; i > log_.base.index; i = previous(i)) {
        want += log_.at(i).framed.size();
        std::uint64_t const got = store_.bytes_of(i, last);
        if (got != want)
          return violates(storage_law::bytes_of, call_text("bytes_of", i, last), want, got);
      }
    }
    return {};
  }

  finding snapshot(storage_law cause) {
    std::optional<snapshot_info> want;
    if (log_.snapshot) want = log_.snapshot->info;
    if (auto const got = store_.snapshot(); got != want)
      return violates(cause, "snapshot()", want, got);
    if (!want) return {};
    covered_.add(storage_law::snapshot_read);
    auto const size = static_cast<std::uint32_t>(want->bytes);
    if (auto bad = snapshot_bytes(*log_.snapshot, 0, size)) return bad;
    if (auto bad = snapshot_bytes(*log_.snapshot, size / 3, size / 3)) return bad;
    snapshot_chunk const other{{next(want->at.index), want->at.ballot}, 0, size, size};
    auto const got = store_.read_snapshot(other);
    if (!got) return {};
    return violates(storage_law::snapshot_read, call_text("read_snapshot", other), "nothing", got);
  }
  finding snapshot_bytes(model_snapshot const& of, std::uint32_t offset,
                         std::uint32_t count) const {
    constexpr auto law = storage_law::snapshot_read;
    snapshot_chunk const chunk{of.info.at, offset, count, of.info.bytes};
    std::span<std::byte const> const want(of.bytes.data() + offset, count);
    auto const got = store_.read_snapshot(chunk);
    if (!got) return violates(law, call_text("read_snapshot", chunk), want, got);
    return same_bytes(law, "read_snapshot", chunk, want, *got);
  }

  Store const& store_;
  model const& log_;
  std::vector<entry_run> runs_;
  coverage& covered_;
  splitmix64 random_;
  std::uintptr_t last_address_ = 0;
  buffer last_read_;
};

}  // namespace synod::inline SYNOD_ABI::detail::conformance
