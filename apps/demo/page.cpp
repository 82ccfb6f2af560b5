// SPDX-License-Identifier: BSL-1.0
#include "apps/demo/page.hpp"

#include <filesystem>
#include <system_error>

#include "apps/demo/screen.hpp"
#include "apps/tool/files.hpp"

namespace demo {
namespace {

constexpr char style[] = R"css(
:root {
  --page: #fbfbf9; --card: #ffffff; --ink: #1c2230; --soft: #667085; --rule: #e4e7ec;
  --main: #3566b0; --light: #a9c3e8; --fill: #3566b022; --bad: #c0362c; --good: #1f7a4d;
  --gap: #c0362c18;
}
@media (prefers-color-scheme: dark) {
  :root {
    --page: #12151b; --card: #191d25; --ink: #e7eaf0; --soft: #98a2b3; --rule: #2a303b;
    --main: #7aa7e8; --light: #3d5f92; --fill: #7aa7e822; --bad: #f0766b; --good: #5cc48d;
    --gap: #f0766b20;
  }
}
* { box-sizing: border-box; }
body { margin: 0; background: var(--page); color: var(--ink);
  font: 16px/1.5 system-ui, -apple-system, "Segoe UI", "DejaVu Sans", sans-serif; }
main { max-width: 940px; margin: 0 auto; padding: 40px 20px 60px; }
h1 { font-size: 28px; margin: 0 0 4px; letter-spacing: -0.01em; }
h2 { font-size: 20px; margin: 44px 0 4px; }
h3 { font-size: 15px; margin: 26px 0 8px; }
.card + p { margin-top: 18px; }
p { margin: 0 0 14px; color: var(--soft); max-width: 68ch; }
svg, img { display: block; width: 100%; height: auto; }
.card { background: var(--card); border: 1px solid var(--rule); border-radius: 10px;
  padding: 18px 20px; margin-top: 14px; }
.card h3:first-child { margin-top: 0; }
.figures { display: grid; grid-template-columns: repeat(auto-fit, minmax(150px, 1fr)); gap: 12px;
  margin: 16px 0; }
.figure { background: var(--card); border: 1px solid var(--rule); border-radius: 10px;
  padding: 12px 16px; }
.figure b { display: block; font-size: 25px; font-weight: 650; line-height: 1.25;
  font-variant-numeric: tabular-nums; }
.figure span { color: var(--soft); font-size: 13px; }
.good { color: var(--good); } .bad { color: var(--bad); }
.scroll { overflow-x: auto; }
table { border-collapse: collapse; width: 100%; font-size: 14px; font-variant-numeric: tabular-nums; }
th { text-align: right; font-weight: 500; color: var(--soft); padding: 6px 10px;
  border-bottom: 1px solid var(--rule); }
td { text-align: right; padding: 6px 10px; border-bottom: 1px solid var(--rule); }
tr:last-child td { border-bottom: 0; }
th:first-child, td:first-child { text-align: left; padding-left: 0; }
th:last-child, td:last-child { padding-right: 0; }
.key { font-size: 13px; color: var(--soft); margin: 0 0 10px; }
.key i { display: inline-block; width: 11px; height: 11px; border-radius: 2px; margin: 0 5px 0 14px;
  vertical-align: -1px; }
.key i:first-child { margin-left: 0; }
.key i.tick { width: 2px; height: 13px; border-radius: 0; vertical-align: -3px; }
.key i.swatch-main { background: var(--main); } .key i.swatch-light { background: var(--light); }
.key i.tick { background: var(--ink); } .key i.swatch-gap { background: var(--gap);
  outline: 1px solid var(--bad); }
svg text { fill: var(--ink); font-size: 13px; }
svg text.soft { fill: var(--soft); font-size: 12px; }
svg text.end { text-anchor: end; } svg text.soft.middle, svg text.middle { text-anchor: middle; }
svg text.kill { fill: var(--bad); font-size: 12px; } svg text.start { fill: var(--good); font-size: 12px; }
svg .main { fill: var(--main); } svg .light { fill: var(--light); } svg .gap { fill: var(--gap); }
svg .arrived { fill: var(--good); } svg .empty { fill: var(--rule); opacity: 0.5; }
svg .departed { fill: none; stroke: var(--soft); } svg .dead { fill: var(--bad); }
.key i.swatch-arrived { background: var(--good); } .key i.swatch-dead { background: var(--bad); }
.key i.swatch-departed { border: 1px solid var(--soft); }
svg .rule { stroke: var(--rule); stroke-width: 1; } svg .axis { stroke: var(--soft); stroke-width: 1; }
svg .target { stroke: var(--ink); stroke-width: 2; }
svg .area { fill: var(--fill); } svg .curve { fill: none; stroke: var(--main); stroke-width: 1.6;
  stroke-linejoin: round; }
svg .curve.thin { stroke: var(--light); stroke-width: 1.2; }
svg .kill { stroke: var(--bad); stroke-width: 1.5; } svg .start { stroke: var(--good);
  stroke-width: 1.5; stroke-dasharray: 4 3; }
svg text.kill, svg text.start { stroke: none; }
)css";

std::string attribute(std::string_view name, double value) {
  return " " + std::string{name} + "=\"" + coordinate(value) + "\"";
}
std::string with_class(std::string_view look) { return " class=\"" + std::string{look} + "\""; }

}  // namespace

std::string escaped(std::string_view text) {
  std::string out;
  for (char const c : text) {
    switch (c) {
      case '<': out += "&lt;"; break;
      case '>': out += "&gt;"; break;
      case '&': out += "&amp;"; break;
      case '"': out += "&quot;"; break;
      case '\'': out += "&#39;"; break;
      default: out += c;
    }
  }
  return out;
}

std::string coordinate(double at) { return fixed(at, 1); }

drawing::drawing(double width, double height, std::string_view title)
    : head_("<svg role=\"img\" viewBox=\"0 0 " + coordinate(width) + " " + coordinate(height) +
            "\" aria-label=\"" + escaped(title) + "\">\n") {}

void drawing::rect(double x, double y, double width, double height, std::string_view look,
                   std::string_view hint) {
  content_ += "<rect" + with_class(look) + attribute("x", x) + attribute("y", y) +
              attribute("width", width) + attribute("height", height);
  content_ += hint.empty() ? "/>\n" : "><title>" + escaped(hint) + "</title></rect>\n";
}

void drawing::line(double x1, double y1, double x2, double y2, std::string_view look) {
  content_ += "<line" + with_class(look) + attribute("x1", x1) + attribute("y1", y1) +
              attribute("x2", x2) + attribute("y2", y2) + "/>\n";
}

void drawing::path(std::string_view commands, std::string_view look) {
  content_ += "<path" + with_class(look) + " d=\"" + std::string{commands} + "\"/>\n";
}

void drawing::text(double x, double y, std::string_view content, std::string_view look) {
  content_ += "<text" + with_class(look) + attribute("x", x) + attribute("y", y) + ">" +
              escaped(content) + "</text>\n";
}

std::string element(std::string_view tag, std::string_view content) {
  std::string const name{tag};
  return "<" + name + ">" + escaped(content) + "</" + name + ">";
}

std::string figure(std::string_view number, std::string_view what, std::string_view look) {
  return "<div class=\"figure\"><b class=\"" + std::string{look} + "\">" + escaped(number) +
         "</b><span>" + escaped(what) + "</span></div>\n";
}

std::string row(std::vector<std::string> const& cells, std::string_view cell) {
  std::string out = "<tr>";
  for (std::string const& each : cells) out += element(cell, each);
  return out + "</tr>\n";
}

std::string card(std::string_view title, std::string const& content) {
  return "<div class=\"card\">" + element("h3", title) + "\n" + content + "</div>\n";
}

std::string page(std::string_view title, std::string const& content) {
  std::string out = "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n";
  out += "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n";
  out += "<meta name=\"color-scheme\" content=\"light dark\">\n";
  out += element("title", title) + "\n<style>" + style + "</style>\n</head>\n<body><main>\n";
  out += element("h1", title) + "\n";
  out += element("p", "Measured on this machine, in one run.") + "\n";
  return out + content + "</main></body>\n</html>\n";
}

void write_page(std::string const& file, std::string const& page) {
  std::filesystem::path const path{file};
  std::error_code failed;
  if (path.has_parent_path()) std::filesystem::create_directories(path.parent_path(), failed);
  tool::write_file(file, page);
}

}  // namespace demo
