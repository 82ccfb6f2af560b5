// SPDX-License-Identifier: BSL-1.0
// ./dev demo --sharded
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <system_error>

#include "apps/demo/page.hpp"
#include "apps/demo/sharded/nodes.hpp"
#include "apps/demo/sharded/report.hpp"
#include "apps/demo/sharded/scenario.hpp"
#include "apps/text/escape.hpp"
#include "apps/tool/command_line.hpp"

namespace demo::sharded {
namespace {

std::string new_folder_in(std::string const& parent) {
  std::filesystem::create_directories(parent);
  std::string folder = std::filesystem::absolute(parent) / "demo-sharded-XXXXXX";
  if (mkdtemp(folder.data()) == nullptr)
    throw std::system_error{errno, std::generic_category(), parent};
  return folder;
}

void run_demo(std::string const& data, std::string const& report) {
  std::string const folder = new_folder_in(data);
  history const seen = run_scenario(folder);
  if (seen.failure.empty() || interrupted() != 0) std::filesystem::remove_all(folder);
  if (interrupted() != 0) return;
  call_counts const& calls = seen.calls;
  std::cout << "transfers: committed " << calls.transfers << ", rejected as overdrafts "
            << calls.overdrawn << ", not done " << calls.not_done << ", unknown " << calls.unknown
            << "\naudits: exact " << calls.audits - calls.wrong_audits << ", wrong "
            << calls.wrong_audits << "\nreplicas moved " << seen.moved() << ", balances verified "
            << seen.balances_verified << std::endl;
  write_page(report, report_of(seen));
  std::cout << "report: " << text::escaped(report) << std::endl;
  if (!seen.failure.empty())
    throw std::runtime_error{"FAILED: " + seen.failure + " (logs in " + folder + ")"};
}

}  // namespace
}  // namespace demo::sharded

int main(int count, char** words) {
  CLI::App command_line{
      "A bank on 64 shards grows from three processes to five and loses one, while transfers run "
      "and an auditor reads the total. A failed check exits with 1.",
      "synod-sharded-demo"};
  std::string report = "build/demo-sharded-report.html";
  std::string data = "build";
  command_line.add_option("--report", report, "the HTML page to write")
      ->check(tool::file_name_error)
      ->capture_default_str();
  command_line.add_option("--data", data, "where to create the nodes' temporary directory")
      ->check(tool::file_name_error)
      ->capture_default_str();

  synod::sharded_options options;
  CLI::App& node = *command_line.add_subcommand("node", "one node; the demo starts these itself");
  node.add_option("id", options.id)->required();
  node.add_option("peers", options.peers)->required();
  node.add_option("directory", options.data)->required();
  node.add_option("clients", options.clients)->required();

  demo::catch_signals();
  int const status = tool::run(command_line, count, words, [&] {
    try {
      if (node.parsed()) return demo::sharded::serve(options);
      demo::sharded::run_demo(data, report);
    } catch (std::runtime_error const& failure) {
      throw tool::bad_input{failure.what()};
    }
  });
  return demo::interrupted() != 0 ? 128 + demo::interrupted() : status;
}
