// SPDX-License-Identifier: BSL-1.0
#include "apps/server/lua_pattern_cost.hpp"

#include <algorithm>
#include <array>
#include <cctype>

namespace synod_server::lua {

namespace {

bool is_in_class(unsigned char c, unsigned char name) {
  auto const result = [name](int found) { return (found != 0) == (std::islower(name) != 0); };
  switch (std::tolower(name)) {
    case 'a': return result(std::isalpha(c));
    case 'c': return result(std::iscntrl(c));
    case 'd': return result(std::isdigit(c));
    case 'l': return result(std::islower(c));
    case 'p': return result(std::ispunct(c));
    case 's': return result(std::isspace(c));
    case 'u': return result(std::isupper(c));
    case 'w': return result(std::isalnum(c));
    case 'x': return result(std::isxdigit(c));
    case 'z': return result(c == 0 ? 1 : 0);
    default: return c == name;
  }
}

// `s` is an offset into the subject, and `p` one into the pattern.
class dry_run {
 public:
  static constexpr std::size_t mismatch = SIZE_MAX;
  static constexpr std::size_t stop = SIZE_MAX - 1;  // Lua will raise an error, or a limit was hit

  dry_run(pattern_search const& search, step_budget& budget)
      : subject_(search.subject), pattern_(search.pattern), budget_(budget) {}

  std::size_t match_at(std::size_t s) {
    count_ = 0;
    return match(s, 0, 0);
  }

 private:
  static constexpr std::size_t unclosed = SIZE_MAX;
  static constexpr std::size_t position = SIZE_MAX - 1;
  struct capture {
    std::size_t start, length;
  };

  static unsigned char byte_at(std::string_view text, std::size_t i) {
    return static_cast<unsigned char>(i < text.size() ? text[i] : '\0');
  }
  unsigned char at(std::size_t p) const { return byte_at(pattern_, p); }

  std::size_t match(std::size_t s, std::size_t p, int depth) {
    if (depth > max_nesting) budget_.fail(nested_too_deeply);
    while (s < stop) {
      if (!budget_.charge(1)) return stop;
      if (at(p) == 0) return s;
      if (at(p) == '(') return open(s, p + 1, depth + 1);
      if (at(p) == ')') return close(s, p + 1, depth + 1);
      if (at(p) == '$' && at(p + 1) == 0) return s == subject_.size() ? s : mismatch;
      if (at(p) == '%' && step_over_special(s, p)) continue;
      std::size_t const end = item_end(p);
      if (end == stop) return stop;
      if (at(end) == '*' || at(end) == '+' || at(end) == '-' || at(end) == '?') {
        return repeat(s, p, end, depth + 1);
      }
      s = accepts(s, p, end) ? s + 1 : mismatch;
      p = end;
    }
    return s;
  }

  std::size_t repeat(std::size_t s, std::size_t p, std::size_t end, int depth) {
    if (at(end) == '-') {
      for (;; ++s) {
        std::size_t const result = match(s, end + 1, depth);
        if (result != mismatch || !accepts(s, p, end)) return result;
      }
    }
    std::size_t taken = 0;
    while ((at(end) != '?' || taken == 0) && accepts(s + taken, p, end)) ++taken;
    for (std::size_t tries = taken + (at(end) == '+' ? 0 : 1); tries != 0; --tries, --taken) {
      std::size_t const result = match(s + taken, end + 1, depth);
      if (result != mismatch) return result;
    }
    return mismatch;
  }

  std::size_t open(std::size_t s, std::size_t p, int depth) {
    if (count_ == captures_.size()) return stop;
    captures_[count_++] = {s, at(p) == ')' ? position : unclosed};
    std::size_t const result = match(s, at(p) == ')' ? p + 1 : p, depth);
    --count_;
    return result;
  }
  std::size_t close(std::size_t s, std::size_t p, int depth) {
    for (std::size_t i = count_; i-- != 0;) {
      if (captures_[i].length != unclosed) continue;
      captures_[i].length = s - captures_[i].start;
      std::size_t const result = match(s, p, depth);
      captures_[i].length = unclosed;
      return result;
    }
    return stop;
  }

  // Handles %b, %f and back-references. Returns false for other escapes.
  bool step_over_special(std::size_t& s, std::size_t& p) {
    unsigned char const kind = at(p + 1);
    if (kind != 'b' && kind != 'f' && std::isdigit(kind) == 0) return false;
    p += 2;
    if (kind == 'b') {
      s = balanced(s, at(p), at(p + 1));
      p += 2;
    } else if (kind == 'f') {
      std::size_t const end = at(p) == '[' ? item_end(p) : stop;
      s = end == stop ? stop : frontier(s, p, end);
      p = end;
    } else {
      s = repeated_capture(s, static_cast<std::size_t>(kind - '1'));
    }
    return true;
  }
  std::size_t frontier(std::size_t s, std::size_t p, std::size_t end) const {
    bool const was_inside = is_in_set(byte_at(subject_, s - 1), p, end);
    return !was_inside && is_in_set(byte_at(subject_, s), p, end) ? s : mismatch;
  }
  std::size_t balanced(std::size_t s, unsigned char opener, unsigned char closer) {
    if (closer == 0) return stop;
    if (byte_at(subject_, s) != opener) return mismatch;
    std::size_t level = 1;
    for (++s; s < subject_.size() && budget_.charge(1); ++s) {
      unsigned char const c = byte_at(subject_, s);
      level = c == closer ? level - 1 : level + (c == opener ? 1 : 0);
      if (level == 0) return s + 1;
    }
    return mismatch;
  }
  std::size_t repeated_capture(std::size_t s, std::size_t which) {
    if (which >= count_ || captures_[which].length == unclosed) return stop;
    auto const [start, length] = captures_[which];
    if (length > subject_.size() - s) return mismatch;
    budget_.charge(length / step_budget::bytes_per_step);
    return subject_.substr(s, length) == subject_.substr(start, length) ? s + length : mismatch;
  }

  // The end of the character, class or set at `p`.
  std::size_t item_end(std::size_t p) {
    if (at(p) == '%') return at(p + 1) == 0 ? stop : p + 2;
    if (at(p) != '[') return p + 1;
    std::size_t end = p + (at(p + 1) == '^' ? 2 : 1);
    do {
      end += at(end) == '%' ? 2U : 1U;
    } while (at(end) != ']' && at(end) != 0);
    budget_.charge((end - p) / 4);
    return at(end) == 0 ? stop : end + 1;
  }
  bool accepts(std::size_t s, std::size_t p, std::size_t end) {
    if (s >= subject_.size() || !budget_.charge(1 + (end - p) / 4)) return false;
    unsigned char const c = byte_at(subject_, s);
    if (at(p) == '[') return is_in_set(c, p, end);
    return at(p) == '%' ? is_in_class(c, at(p + 1)) : at(p) == '.' || at(p) == c;
  }
  bool is_in_set(unsigned char c, std::size_t p, std::size_t end) const {
    bool const is_inverted = at(p + 1) == '^';
    bool found = false;
    for (p += is_inverted ? 2 : 1; p < end - 1 && !found; ++p) {
      if (at(p) == '%') {
        found = is_in_class(c, at(++p));
      } else if (at(p + 1) == '-' && p + 2 < end - 1) {
        found = at(p) <= c && c <= at(p + 2);
        p += 2;
      } else {
        found = at(p) == c;
      }
    }
    return found != is_inverted;
  }

  std::string_view subject_;
  std::string_view pattern_;
  step_budget& budget_;
  std::array<capture, 32> captures_{};
  std::size_t count_ = 0;
};

}  // namespace

std::uint64_t charge_search(pattern_search search, step_budget& budget) {
  search.pattern = search.pattern.substr(0, search.pattern.find('\0'));
  bool const is_anchored = search.may_anchor && search.pattern.starts_with('^');
  if (is_anchored) search.pattern.remove_prefix(1);
  dry_run matcher{search, budget};
  std::int64_t matches = 0;
  for (std::size_t s = search.start; s <= search.subject.size() && matches < search.max_matches;) {
    std::size_t const end = matcher.match_at(s);
    if (end < dry_run::stop) ++matches;
    if (end == dry_run::stop || is_anchored) break;
    s = end == dry_run::mismatch ? s + 1 : std::max(end, s + 1);
  }
  return static_cast<std::uint64_t>(matches);
}

void charge_plain_search(pattern_search const& search, step_budget& budget) {
  std::string_view rest = search.subject.substr(search.start);
  while (!rest.empty() && !rest.starts_with(search.pattern)) {
    std::size_t const skipped = std::min(rest.find(search.pattern[0], 1), rest.size());
    if (!budget.charge(1 + (skipped + search.pattern.size()) / step_budget::bytes_per_step)) return;
    rest.remove_prefix(skipped);
  }
}

}  // namespace synod_server::lua
