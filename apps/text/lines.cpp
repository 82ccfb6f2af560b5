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
#include "apps/text/utf8.hpp"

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
    : input_(std::move(input)), options_(options) {
  if (!options_.decode) return;
  if (skip("\xff\xfe\0\0"sv) || skip("\0\0\xfe\xff"sv)) {
    fail("UTF-32 is not supported; save the file as UTF-8");
  } else if (skip("\xff\xfe")) {
    encoding_ = encoding::utf16_little;
  } else if (skip("\xfe\xff")) {
    encoding_ = encoding::utf16_big;
  } else {
    skip(utf8_mark);
  }
}

bool line_reader::next(line& into) {
  while (has(1)) {
    into.number = ++number_;
    take_line(into.text);
    if (options_.decode) {
      // Concatenated files have a mark at the start of each part, and DOS ends them with Ctrl-Z.
      if (into.text.starts_with(utf8_mark)) into.text.erase(0, utf8_mark.size());
      if (into.text == "\x1a" && !has(1)) break;
    }
    if (options_.require_utf8 && into.text.find('\0') != std::string::npos) {
      fail("NUL byte: binary data, or UTF-16 without a byte order mark; save the file as UTF-8");
    }
    if (options_.skip_comments && trimmed(into.text).starts_with('#')) continue;
    if (options_.require_utf8 && !is_utf8(into.text)) fail("invalid UTF-8; save the file as UTF-8");
    if (!options_.trim) return true;
    into.text = std::string{trimmed(into.text)};
    if (!into.text.empty()) return true;
  }
  return false;
}

bool line_reader::has(std::size_t bytes) {
  while (buffer_.size() - position_ < bytes) {
    if (ended_) return false;
    std::string_view const chunk = input_.next();
    ended_ = chunk.empty();
    bytes_read_ += chunk.size();
    if (bytes_read_ > options_.max_bytes) {
      throw read_error{escaped(name()) + ": exceeds the limit of " +
                       std::to_string(options_.max_bytes) + " bytes"};
    }
    buffer_.erase(0, std::exchange(position_, 0)).append(chunk);
  }
  return true;
}

bool line_reader::skip(std::string_view bytes) {
  if (!has(bytes.size()) || buffer_.compare(position_, bytes.size(), bytes) != 0) return false;
  position_ += bytes.size();
  return true;
}

char32_t line_reader::take_unit() {
  if (encoding_ == encoding::utf8) return static_cast<unsigned char>(buffer_[position_++]);
  if (!has(2)) fail("truncated UTF-16 character");
  char32_t const first = static_cast<unsigned char>(buffer_[position_++]);
  char32_t const second = static_cast<unsigned char>(buffer_[position_++]);
  return encoding_ == encoding::utf16_big ? first << 8 | second : second << 8 | first;
}

char32_t line_reader::take_utf16_character(char32_t first) {
  if (first < 0xd800 || first > 0xdfff) return first;
  char32_t const second = first < 0xdc00 ? take_unit() : 0;
  if (second < 0xdc00 || second > 0xdfff) fail("unpaired UTF-16 surrogate");
  return 0x10000 + ((first - 0xd800) << 10) + (second - 0xdc00);
}

void line_reader::take_line(std::string& into) {
  into.clear();
  while (has(1)) {
    char32_t const unit = take_unit();
    if (unit == '\n') return;
    if (unit == '\r' && options_.decode) {
      skip(encoding_ == encoding::utf8        ? "\n"sv
           : encoding_ == encoding::utf16_big ? "\0\n"sv
                                              : "\n\0"sv);
      return;
    }
    if (encoding_ == encoding::utf8) {
      into += static_cast<char>(unit);
    } else {
      append_utf8(into, take_utf16_character(unit));
    }
    if (into.size() > options_.max_line_bytes) {
      fail("line exceeds the limit of " + std::to_string(options_.max_line_bytes) + " bytes");
    }
  }
}

void line_reader::fail(std::string const& cause) const {
  throw read_error{escaped(name()) + ":" + std::to_string(number_ == 0 ? 1 : number_) + ": " +
                   cause};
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
