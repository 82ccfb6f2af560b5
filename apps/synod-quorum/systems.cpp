// SPDX-License-Identifier: BSL-1.0
#include "apps/synod-quorum/systems.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

#include "apps/text/escape.hpp"
#include "apps/text/width.hpp"
#include "synod/quorum/bounded_search.hpp"

namespace synod_quorum {
namespace {

using text::trimmed;

constexpr std::size_t max_systems = 100'000;

// A name, which ends at '=', may contain '#'.
std::string_view without_comment(std::string_view line) {
  std::size_t const equals = line.find('=');
  std::size_t comment = text::find_trailing_comment(line);
  if (equals != line.npos && comment < equals && line.find_first_of("(*+&|") > comment)
    comment = text::find_trailing_comment(line, equals);
  bool const is_in_quotes =
      trimmed(line).starts_with('"') && comment < line.find('"', line.find('"') + 1);
  return line.substr(0, is_in_quotes ? line.npos : comment);
}

// Removes what a spreadsheet puts around a cell: quotes and empty columns. A single trailing
// semicolon stays, because WRITES may be missing. Padding keeps the columns of errors right.
std::string cell_in(std::string_view line) {
  std::string_view cell = trimmed(line);
  std::string_view const bare = cell.substr(0, cell.find_last_not_of(",;\t ") + 1);
  if (bare.empty() || bare == "sep=") return {};
  if (bare.size() > 1 && bare.starts_with('"') && bare.ends_with('"')) {
    cell = trimmed(bare.substr(1, bare.size() - 2));
  } else if (trimmed(cell.substr(bare.size())) != ";") {
    cell = bare;
  }
  if (cell.empty() || cell.starts_with('#')) return {};
  auto const indent = static_cast<std::size_t>(cell.data() - line.data());
  return std::string(text::width(line.substr(0, indent)), ' ').append(cell);
}

// What is wrong, the line where it is, and a caret under the very place. Of a long line what is
// around.
bad_input pointing_at(std::string const& text, std::size_t offset, std::string const& place,
                      std::string const& what) {
  constexpr std::size_t around = 60;
  offset = std::min(offset, text.size());
  std::size_t begin = offset > around ? offset - around : 0;
  while (begin < offset && (static_cast<unsigned char>(text[begin]) & 0xc0) == 0x80) ++begin;
  std::string shown = text.substr(begin, offset - begin + around);
  for (char& c : shown) {
    if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) c = ' ';
  }
  std::string const caret(text::width(text::escaped(shown.substr(0, offset - begin))), ' ');
  return {
      place + ", column " + std::to_string(text::width(text.substr(0, offset)) + 1) + ": " + what,
      "  " + text::escaped(shown) + "\n  " + caret + "^\n"};
}

// A part of the text.
struct part {
  std::string_view text;
  std::size_t offset = 0;
};

synod::quorum_expression parse_part(part const& of, std::string const& whole,
                                    std::string const& place) {
  auto parsed = synod::quorum_expression::parse(of.text);
  if (parsed) return *std::move(parsed);
  throw pointing_at(whole, of.offset + parsed.error().place, place, parsed.error().what);
}

std::vector<std::string> names_of(named_system const& system) {
  auto const common = synod::common_names(system.reads, system.writes);
  return {common.names, common.names + common.count};
}

// Throws unless every read quorum meets every write quorum.
void check_that_they_meet(named_system const& system, std::string const& place) {
  auto const disjoint = synod::find_disjoint(system.reads, system.writes);
  if (!disjoint) throw bad_input{place + ": " + disjoint.error().what};
  if (!*disjoint) return;
  auto const names = names_of(system);
  throw bad_input{place + ": " +
                  (system.is_pair ? "a read quorum and a write quorum" : "two quorums") +
                  " have no member in common: " + members_of((*disjoint)->first, names) + " and " +
                  members_of((*disjoint)->second, names)};
}

}  // namespace

named_system parse_system(std::string const& given, std::string const& place) {
  std::size_t const name_size = given.find('=') + 1;
  std::string const text =
      given.substr(0, name_size) + text::with_plain_spaces(given.substr(name_size));
  named_system made;
  part rest{text, 0};
  if (auto const equals = text.find('='); equals != text.npos) {
    made.name = trimmed(rest.text.substr(0, equals));
    if (made.name.empty()) throw pointing_at(text, 0, place, "a name is missing");
    rest = {rest.text.substr(equals + 1), equals + 1};
  }
  auto const semicolon = rest.text.find(';');
  made.is_pair = semicolon != rest.text.npos;
  made.reads = parse_part({rest.text.substr(0, semicolon), rest.offset}, text, place);
  if (!made.is_pair) {
    made.writes = made.reads;
  } else {
    part const writes{rest.text.substr(semicolon + 1), rest.offset + semicolon + 1};
    made.writes =
        trimmed(writes.text) == "dual" ? made.reads.dual() : parse_part(writes, text, place);
  }
  if (made.name.empty()) made.name = trimmed(text);
  check_that_they_meet(made, place);
  made.names = names_of(made);
  return made;
}

std::vector<named_system> read_systems(text::source input, tool::warning_handler const& warn) {
  text::line_reader reader{std::move(input),
                           {.max_line_bytes = std::size_t{1} << 20, .trim = false}};
  std::vector<text::line> lines;
  for (text::line line; reader.next(line);) {
    line.text = std::string{without_comment(cell_in(without_comment(line.text)))};
    if (line.text.empty()) continue;
    if (lines.size() == max_systems) {
      throw bad_input{tool::position(reader.name(), line.number) + ": more than " +
                      std::to_string(max_systems) + " systems"};
    }
    lines.push_back(line);
  }
  std::vector<named_system> all;
  all.reserve(lines.size());
  for (auto const& line : lines) {
    all.push_back(parse_system(line.text, tool::position(reader.name(), line.number)));
  }
  if (all.size() > 1 && all[0].names == std::vector<std::string>{all[0].name}) {
    warn(tool::position(reader.name(), lines[0].number) + ": " + text::excerpt(all[0].name) +
         " is read as a system of one node; start a title with #");
  }
  return all;
}

synod::rational parse_number(std::string const& text, std::string const& whole, std::size_t offset,
                             std::string const& place) {
  auto parsed = synod::parse_rational(text);
  if (parsed) return *std::move(parsed);
  throw pointing_at(whole, offset + parsed.error().place, place, parsed.error().what);
}

std::string members_of(synod::voter_set set, std::vector<std::string> const& names) {
  std::string text = "{";
  for (std::size_t slot = 0; slot < names.size(); ++slot) {
    if (!set.contains(slot)) continue;
    if (text.size() > 1) text += ", ";
    text += names[slot];
  }
  return text + "}";
}

}  // namespace synod_quorum
