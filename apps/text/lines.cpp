// SPDX-License-Identifier: BSL-1.0
#include "apps/text/lines.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <system_error>
#include <utility>

#include "apps/text/escape.hpp"
#include "synod/base/detail/utf8.hpp"

namespace text {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view utf8_mark = "\xef\xbb\xbf";

constexpr std::array blanks{" "sv,      "\t"sv,     "\f"sv,     "\v"sv,     "\u00a0"sv,
                            "\u2007"sv, "\u200b"sv, "\u202f"sv, "\u3000"sv, utf8_mark};

// Owns a descriptor. A negative one reports `errno`.
class input_file {
 public:
  input_file(int descriptor, std::string name) : descriptor_(descriptor), name_(std::move(name)) {
    if (descriptor_ < 0) fail(errno);
  }
  input_file(input_file const&) = delete;
  input_file& operator=(input_file const&) = delete;
  ~input_file() { ::close(descriptor_); }

  std::string_view next() {
    for (;;) {
      auto const size = ::read(descriptor_, chunk_.data(), chunk_.size());
      if (size >= 0) return {chunk_.data(), static_cast<std::size_t>(size)};
      if (errno != EINTR) fail(errno);
    }
  }

 private:
  [[noreturn]] void fail(int error) const {
    if (error == EISDIR) throw read_error{escaped(name_) + ": is a directory"};
    throw read_error{escaped(name_) +
                     ": cannot be read: " + std::generic_category().message(error)};
  }

  int descriptor_;
  std::string name_;
  std::array<char, 65536> chunk_{};
};

source from_descriptor(int descriptor, std::string const& name) {
  auto const file = std::make_shared<input_file>(descriptor, name);
  return {name, [file] { return file->next(); }};
}

}  // namespace

source from_file(std::string const& path) {
  if (path.empty()) throw read_error{"the file name is empty"};
  return from_descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC), path);
}

source from_standard_input() {
  return from_descriptor(::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 3), "standard input");
}

source from_memory(std::string_view bytes, std::string name) {
  return {std::move(name), [bytes]() mutable { return std::exchange(bytes, {}); }};
}

line_reader::line_reader(source input, read_options const& options)
    : input_(std::move(input)), options_(options) {}

bool line_reader::next(line& into) {
  while (has_input()) {
    into.number = ++number_;
    take_line(into.text);
    if (!options_.exact) {
      // Concatenated files have a mark at the start of each part, and DOS ends them with Ctrl-Z.
      if (into.text.starts_with(utf8_mark)) into.text.erase(0, utf8_mark.size());
      if (into.text == "\x1a" && !has_input()) break;
      if (into.text.find('\0') != std::string::npos)
        fail("NUL byte: binary data, or another encoding; save the file as UTF-8");
    }
    if (options_.require_utf8 && !synod::detail::is_utf8(into.text))
      fail("invalid UTF-8; save the file as UTF-8");
    if (options_.skip_comments && trimmed(into.text).starts_with('#')) continue;
    if (!options_.trim) return true;
    into.text = std::string{trimmed(into.text)};
    if (!into.text.empty()) return true;
  }
  return false;
}

bool line_reader::has_input() {
  if (chunk_.empty() && !ended_) {
    chunk_ = input_.next();
    ended_ = chunk_.empty();
    bytes_read_ += chunk_.size();
    if (bytes_read_ > options_.max_bytes) {
      throw read_error{escaped(name()) + ": exceeds the limit of " +
                       std::to_string(options_.max_bytes) + " bytes"};
    }
  }
  return !ended_;
}

// `std::getline` would neither stop at a CR nor limit the length.
void line_reader::take_line(std::string& into) {
  auto const ends_line = [this](char c) { return c == '\n' || (c == '\r' && !options_.exact); };
  into.clear();
  while (has_input()) {
    auto const size = static_cast<std::size_t>(
        std::find_if(chunk_.begin(), chunk_.end(), ends_line) - chunk_.begin());
    if (into.size() + size > options_.max_line_bytes)
      fail("line exceeds the limit of " + std::to_string(options_.max_line_bytes) + " bytes");
    into += chunk_.substr(0, size);
    chunk_.remove_prefix(size);
    if (chunk_.empty()) continue;
    bool const is_return = chunk_.starts_with('\r');
    chunk_.remove_prefix(1);
    if (is_return && has_input() && chunk_.starts_with('\n')) chunk_.remove_prefix(1);
    return;
  }
}

void line_reader::fail(std::string const& cause) const {
  throw read_error{escaped(name()) + ":" + std::to_string(number_) + ": " + cause};
}

std::vector<line> read_lines(source input, read_options const& options) {
  line_reader reader{std::move(input), options};
  std::vector<line> lines;
  for (line next; reader.next(next);) lines.push_back(next);
  return lines;
}

std::string_view trimmed(std::string_view text) {
  auto const visible = [](char c) { return c > ' ' && c <= '~'; };
  while (!text.empty() && !(visible(text.front()) && visible(text.back()))) {
    std::size_t const before = text.size();
    for (std::string_view const blank : blanks) {
      if (text.starts_with(blank)) text.remove_prefix(blank.size());
      if (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
    if (text.size() == before) break;
  }
  return text;
}

std::string with_plain_spaces(std::string_view text) {
  std::string plain;
  while (!text.empty()) {
    auto const* const blank = std::find_if(
        blanks.begin(), blanks.end(),
        [&](std::string_view each) { return each.size() > 1 && text.starts_with(each); });
    bool const is_blank = blank != blanks.end();
    if (!is_blank || (*blank != "\u200b"sv && *blank != utf8_mark))
      plain += is_blank ? ' ' : text.front();
    text.remove_prefix(is_blank ? blank->size() : 1);
  }
  return plain;
}

std::size_t find_trailing_comment(std::string_view text, std::size_t from) {
  for (auto at = text.find('#', from); at != text.npos; at = text.find('#', at + 1)) {
    auto const precedes = [&](std::string_view blank) {
      return text.substr(0, at).ends_with(blank);
    };
    if (std::any_of(blanks.begin(), blanks.end(), precedes)) return at;
  }
  return text.npos;
}

}  // namespace text
