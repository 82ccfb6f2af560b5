// SPDX-License-Identifier: BSL-1.0
// One process of a replicated map on the bare Raft core; see docs/custom-policies.md.
#include <arpa/inet.h>
#include <poll.h>
#include <unistd.h>

#include <iostream>
#include <map>
#include <sstream>

#include "policies.hpp"
#include "synod/base/chrono.hpp"
#include "synod/replica/core_host.hpp"

namespace {

void require(bool holds, char const* what) {
  if (!holds) throw std::runtime_error(what);
}
template <class T>
T checked(synod::result<T> made) {
  if (!made) throw std::runtime_error(made.error().what);
  return *made;
}
synod::instant now() { return synod::from_chrono(std::chrono::steady_clock::now()); }
void say(auto const&... parts) { (std::cout << ... << parts) << '\n' << std::flush; }

std::optional<sockaddr_in> parse_address(std::string text) {
  std::ranges::replace(text, ':', ' ');
  std::uint16_t port = 0;
  sockaddr_in address{};
  if (!(std::istringstream{text} >> text >> port) ||
      inet_pton(AF_INET, text.c_str(), &address.sin_addr) != 1)
    return {};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  return address;
}

struct udp {  // unauthenticated: for trusted networks only
  std::uint64_t self = 0;
  std::map<std::uint64_t, sockaddr_in> addresses;
  int socket = ::socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);

  void send(synod::node_id to, pb::Header const& header, synod::payload data) noexcept {
    pb::Packet packet;
    packet.set_sender(self);
    *packet.mutable_header() = header;
    packet.mutable_payload()->append(reinterpret_cast<char const*>(data.bytes.data()),
                                     data.bytes.size());
    std::string const out = packet.SerializeAsString();
    if (auto const peer = addresses.find(to.value); peer != addresses.end())
      sendto(socket, out.data(), out.size(), 0, reinterpret_cast<sockaddr*>(&peer->second),
             sizeof peer->second);
  }
};

struct node {
  synod::core_host<core, store, udp> host;
  pb::State state{};
  synod::log_index applied{};
  // The one request in progress: a write at this position, or a read from this index on.
  std::optional<synod::log_position> write{};
  std::optional<synod::log_index> read{};
  std::string key{};
  std::uint64_t newcomer = 0;
  bool is_busy = false;

  // begin sink
  void reply(auto const&... parts) { say(parts...), is_busy = false; }
  void appended(synod::log_position at) noexcept { write = at; }
  void read_ready(synod::ticket, synod::log_index from) noexcept { read = from; }
  void refused(synod::refusal, std::optional<synod::node_id> leader, synod::error why) noexcept {
    reply("refused: ", why, "; leader ", leader.value_or(synod::node_id{}).value);
  }
  void read_failed(synod::ticket, synod::refusal kind, std::optional<synod::node_id> leader,
                   synod::error why) noexcept {
    refused(kind, leader, why);
  }
  void leader_changed(synod::leadership) noexcept {
    if (std::exchange(write, {})) reply("unknown");  // the next leader may still commit it
  }
  static void members_changed(synod::configuration const& latest, bool is_committed) noexcept {
    if (is_committed) std::cerr << latest.who << '\n';
  }
  // end sink

  void request(std::string const& line) {
    std::string verb;
    std::string value;
    std::getline(std::istringstream{line} >> verb >> key >> std::ws, value);
    is_busy = true;
    if (verb == "get") return host.step(synod::read_index{}, {}, now(), *this);
    pb::State command;
    newcomer = verb == "add" && parse_address(value) ? std::strtoull(key.c_str(), nullptr, 10) : 0;
    if (newcomer != 0) (*command.mutable_addresses())[newcomer] = value;
    if (verb == "put") (*command.mutable_values())[key] = value;
    std::string const entry = command.SerializeAsString();
    if (entry.empty() || !command.ParseFromString(entry))  // a key must be UTF-8
      return reply("usage: get KEY | put KEY VALUE | add ID IP:PORT");
    std::vector<std::byte> framed(synod::framed_bytes(entry.size()));
    synod::frame_entry(std::as_bytes(std::span{entry}), framed.data());
    host.step(synod::propose{}, {framed, 1}, now(), *this);
  }
  void receive() {
    std::array<char, 65536> in{};
    sockaddr_in from{};
    socklen_t length = sizeof from;
    auto const size = recvfrom(host.net().socket, in.data(), in.size(), 0,
                               reinterpret_cast<sockaddr*>(&from), &length);
    pb::Packet packet;
    if (size <= 0 || !packet.ParseFromArray(in.data(), static_cast<int>(size))) return;
    host.net().addresses.try_emplace(packet.sender(), from);  // a leader may be newer than `state`
    bytes const data = std::as_bytes(std::span{packet.payload()});
    auto const content =
        core::chunk_of(packet.header()) ? synod::payload{data, 0} : synod::parse_payload(data);
    if (content)
      host.step(synod::received<pb::Header>{{packet.sender()}, packet.header()}, *content, now(),
                *this);
  }

  void merge(bytes encoded) {
    pb::State change;
    require(change.ParseFromArray(encoded.data(), static_cast<int>(encoded.size())), "bad entry");
    state.MergeFrom(change);
    for (auto const& [id, text] : change.addresses())
      host.net().addresses[id] = parse_address(text).value();
  }
  void apply() {
    store& log = host.store();
    synod::snapshot_info const saved = log.snapshot().value_or(synod::snapshot_info{});
    if (applied < saved.at.index) {  // after a restart, or from the leader
      auto const whole =
          log.read_snapshot({saved.at, 0, static_cast<std::uint32_t>(saved.bytes), saved.bytes})
              .value();
      state.Clear();
      merge(checked(synod::read_frame(1, whole, whole.size())).payload);
      applied = saved.at.index;
    }
    while (applied < host.core().commit()) {
      applied = next(applied);
      synod::entry_run const run = *log.run_at(applied);
      if (run.kind != synod::entry_kind::payload) continue;
      merge(synod::payload_reader{log.read({{applied, run.first.ballot}, applied}).value()}.next());
    }
    if (applied.value < saved.at.index.value + 100) return;
    std::vector<std::byte> frame(synod::frame_overhead + state.ByteSizeLong());
    state.SerializeToArray(frame.data() + synod::frame_overhead, state.GetCachedSize());
    checked(synod::seal_frame(1, frame.size() - synod::frame_overhead, frame));
    synod::log_position const at{applied, log.run_at(applied)->first.ballot};
    log.keep_snapshot({at, log.configuration_before(next(applied))->who, frame.size()}, frame);
    log.compact({applied.value - 20});  // followers that are a little behind need no snapshot
  }
  void respond() {
    if (read && *read <= applied) {
      read.reset();
      state.values().contains(key) ? reply("value ", state.values().at(key)) : reply("absent");
    }
    if (!write || applied < write->index) return;
    write.reset();  // the leader has not changed, so this index holds the request
    if (newcomer == 0) return reply("ok");
    synod::change_members change;  // the address is in the log, so every later leader has it
    change.changes.push_back({{std::exchange(newcomer, 0)}, synod::role_change::voter});
    host.step(change, {}, now(), *this);
  }

  // begin loop
  void run() {
    for (std::string line; host.is_running(); apply(), respond()) {
      auto const due = host.store().next_completion().value_or(*host.core().next_deadline());
      auto const wait_ms = static_cast<int>((std::max(due, now()) - now()).ns / 1'000'000);
      pollfd inputs[] = {{host.net().socket, POLLIN, 0}, {is_busy ? -1 : STDIN_FILENO, POLLIN, 0}};
      poll(inputs, 2, due <= now() ? 0 : wait_ms + 1);
      if (inputs[0].revents != 0) receive();
      if (char typed = 0; inputs[1].revents != 0) {
        if (::read(STDIN_FILENO, &typed, 1) != 1) return;
        typed == '\n' ? request(std::exchange(line, {})) : line.push_back(typed);
      }
      host.complete_writes(now(), *this);
      host.step(synod::timer_expired{}, {}, now(), *this);
    }
    throw std::runtime_error(host.stopped().what);
  }
  // end loop
};

}  // namespace

int main(int argc, char** argv) try {
  std::string const mode = argc > 4 ? argv[1] : "";
  require(mode == "bootstrap" || mode == "start", "usage: bootstrap|start ID FILE ID=IP:PORT...");
  udp net{std::stoull(argv[2]), {}};
  std::vector<synod::node_id> ids;
  for (std::string const peer : std::span{argv + 4, argv + argc}) {
    ids.push_back({std::stoull(peer)});
    net.addresses[ids.back().value] = parse_address(peer.substr(peer.find('=') + 1)).value();
  }
  require(bind(net.socket, reinterpret_cast<sockaddr*>(&net.addresses.at(net.self)),
               sizeof(sockaddr_in)) == 0,
          "cannot bind this node's address");
  store log{argv[3]};
  if (mode == "bootstrap") checked(log.bootstrap(checked(synod::membership::make(ids))));
  synod::raft::options const options{.self = {net.self}, .joins = true, .max_message_bytes = 32768};
  node{{checked(core::start(options, checked(log.recover()), now())), log, net}}.run();
} catch (std::exception const& failure) {
  return std::cerr << failure.what() << '\n', 1;
}
