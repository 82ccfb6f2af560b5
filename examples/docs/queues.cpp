// SPDX-License-Identifier: BSL-1.0
// The code of docs/queues.md.
#include <chrono>
#include <cstddef>
#include <iostream>
#include <string>
#include <vector>

#include "synod/coordination/queue.hpp"
#include "synod/local_cluster.hpp"

using namespace std::chrono_literals;

int main() {
  // begin start
  namespace coordination = synod::coordination;
  synod::local_cluster<synod::with_leases<coordination::queue_machine>> cluster{3};
  coordination::queue const jobs{cluster};
  jobs.produce({.topic = "mail", .key = "user-7", .body = "welcome"}).value();

  auto const worker = jobs.consumer("mail", "senders");
  coordination::message const job = worker.receive().value();
  std::cout << job.body << '\n';
  worker.acknowledge(job).value();
  // end start

  // begin process
  jobs.produce_after(30s, {.topic = "mail", .body = "reminder"}).value();
  worker.process([](coordination::message const& due) { std::cout << due.body << '\n'; }).value();
  // end process

  std::vector<std::string> const rows{"invoice", "reminder"};
  // begin producer
  auto const importer = jobs.producer("importer").value();
  while (importer.next_sequence() < rows.size()) {
    auto const row = static_cast<std::size_t>(importer.next_sequence());
    auto const sent = importer.produce(row, {.topic = "mail", .body = rows[row]});
    if (!sent.unknown()) sent.value();  // an unknown outcome is simply repeated
  }
  // end producer

  worker.dead_letter(worker.receive_batch(10, {.timeout = 5s}).value()).value();
  // begin redrive
  for (auto const& letter : jobs.dead_letters("mail", "senders").value()) {
    jobs.redrive("mail", "senders", {letter.offset}).value();
  }
  // end redrive

  // begin configure
  jobs.configure("metrics", {.max_messages = 10'000, .drop_oldest = true}).value();
  // end configure
  // begin backoff
  jobs.set_backoff("mail", {.initial = 10s, .max = 1h}).value();
  // end backoff
  return job.body == "welcome" && jobs.statistics("mail")->groups.at("senders").ready == 2 ? 0 : 1;
}
