// SPDX-License-Identifier: BSL-1.0
//! Whole replicated logs: three nodes in this thread, in memory, each with the storage that comes
//! with its crate, if any. Messages are handed over as they are. A command is copied once, from the
//! caller; where a crate can share its bytes from there on, they are shared.

mod open_raft;

use crate::contender::{Contender, Input, Lookup};
use bytes::Bytes;
use omnipaxos::messages::Message as PaxosMessage;
use omnipaxos::storage::{Entry as PaxosEntry, NoSnapshot};
use omnipaxos::util::LogEntry;
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig};
use omnipaxos_storage::memory_storage::MemoryStorage;
use raft::eraftpb::{ConfState, Entry, EntryType, Message, MessageType};
use raft::storage::MemStorage;
use raft::{Config, RawNode};

const NODES: usize = 3;
const COMPACT_EVERY: usize = 1024;
const CHECKED: usize = 4096;

/// The state machine of every contender.
#[derive(Clone, Copy, Default)]
struct Machine {
    applied: u64,
    sum: u64,
}

impl Machine {
    #[inline(always)]
    fn apply(&mut self, command: &[u8]) {
        let ends = u64::from(command[0]) << 8 | u64::from(command[command.len() - 1]);
        self.sum = (self.sum ^ ends).wrapping_mul(0x9e3779b97f4a7c15);
        self.applied += 1;
    }
}

/// The first node leads.
trait Log {
    fn machine(&self, node: usize) -> Machine;
    fn propose(&mut self, commands: &[[u8; 64]]);
    /// The followers take their messages and answer, then the leader.
    fn exchange(&mut self);
    /// Tells the followers what is committed.
    fn spread_commit(&mut self);
    /// Forgets what all have applied.
    fn compact(&mut self);
}

struct Rounds<L> {
    log: L,
    commands: Vec<[u8; 64]>,
    outstanding: usize,
    next: usize,
    since_compaction: usize,
}

impl<L: Log> Rounds<L> {
    fn new(log: L, outstanding: usize) -> Rounds<L> {
        Rounds {
            log,
            commands: (0..=255).map(|byte| [byte; 64]).collect(),
            outstanding,
            next: 0,
            since_compaction: 0,
        }
    }

    fn round(&mut self) {
        let wanted = self.log.machine(0).applied + self.outstanding as u64;
        self.log
            .propose(&self.commands[self.next..self.next + self.outstanding]);
        while self.log.machine(0).applied < wanted {
            self.log.exchange();
        }
        self.next = (self.next + self.outstanding) % self.commands.len();
        self.since_compaction += self.outstanding;
        if self.since_compaction >= COMPACT_EVERY {
            self.log.compact();
            self.since_compaction = 0;
        }
    }
}

impl<L: Log> Lookup for Rounds<L> {
    fn run(&mut self, times: usize) -> u64 {
        for _ in 0..times / self.outstanding {
            self.round();
        }
        self.log.machine(0).sum
    }

    fn answers(&mut self) -> Vec<u64> {
        self.run(CHECKED);
        self.log.spread_commit();
        (0..NODES)
            .map(|node| self.log.machine(node))
            .flat_map(|machine| [machine.applied, machine.sum])
            .collect()
    }
}

// --- raft-rs ---

struct RaftNode {
    raft: RawNode<MemStorage>,
    storage: MemStorage,
    machine: Machine,
}

struct RaftLog {
    nodes: Vec<RaftNode>,
    inboxes: [Vec<Message>; NODES],
}

fn apply_raft(machine: &mut Machine, entries: Vec<Entry>) {
    for entry in entries {
        if entry.get_entry_type() == EntryType::EntryNormal && !entry.data.is_empty() {
            machine.apply(&entry.data);
        }
    }
}

impl RaftLog {
    fn start() -> RaftLog {
        let nodes = (1..=NODES as u64).map(|id| {
            let storage = MemStorage::new_with_conf_state(ConfState::from((vec![1, 2, 3], vec![])));
            let config = Config {
                id,
                max_size_per_msg: 1 << 20,
                skip_bcast_commit: true, // the next entries bring it
                batch_append: true,
                ..Config::default()
            };
            let silent = slog::Logger::root(slog::Discard, slog::o!());
            RaftNode {
                raft: RawNode::new(&config, storage.clone(), &silent).unwrap(),
                storage,
                machine: Machine::default(),
            }
        });
        let mut log = RaftLog {
            nodes: nodes.collect(),
            inboxes: Default::default(),
        };
        log.nodes[0].raft.campaign().unwrap();
        log.settle();
        log
    }

    fn settle(&mut self) {
        self.handle_ready(0);
        while self.inboxes.iter().any(|inbox| !inbox.is_empty()) {
            self.exchange();
        }
    }

    fn post(&mut self, messages: Vec<Message>) {
        for message in messages {
            self.inboxes[message.to as usize - 1].push(message);
        }
    }

    fn handle_ready(&mut self, at: usize) {
        let node = &mut self.nodes[at];
        if !node.raft.has_ready() {
            return;
        }
        let mut ready = node.raft.ready();
        let at_once = ready.take_messages();
        apply_raft(&mut node.machine, ready.take_committed_entries());
        {
            let mut storage = node.storage.wl();
            storage.append(ready.entries()).unwrap();
            if let Some(state) = ready.hs() {
                storage.set_hardstate(state.clone());
            }
        }
        let persisted = ready.take_persisted_messages();
        let mut light = node.raft.advance(ready);
        if let Some(commit) = light.commit_index() {
            node.storage.wl().mut_hard_state().set_commit(commit);
        }
        apply_raft(&mut node.machine, light.take_committed_entries());
        let last = light.take_messages();
        node.raft.advance_apply();
        self.post(at_once);
        self.post(persisted);
        self.post(last);
    }

    fn take_messages(&mut self, at: usize) {
        let mut arrived = std::mem::take(&mut self.inboxes[at]);
        for message in arrived.drain(..) {
            self.nodes[at].raft.step(message).unwrap();
        }
        self.inboxes[at] = arrived;
        self.handle_ready(at);
    }
}

impl Log for RaftLog {
    fn machine(&self, node: usize) -> Machine {
        self.nodes[node].machine
    }

    // In one message: RawNode::propose has one for each.
    fn propose(&mut self, commands: &[[u8; 64]]) {
        let entries = commands.iter().map(|command| Entry {
            data: Bytes::copy_from_slice(command),
            ..Entry::default()
        });
        let mut message = Message::default();
        message.set_msg_type(MessageType::MsgPropose);
        message.from = 1;
        message.entries = entries.collect::<Vec<_>>().into();
        self.nodes[0].raft.step(message).unwrap();
        self.handle_ready(0);
    }

    fn exchange(&mut self) {
        self.take_messages(1);
        self.take_messages(2);
        self.take_messages(0);
    }

    fn spread_commit(&mut self) {
        self.nodes[0].raft.ping();
        self.settle();
    }

    fn compact(&mut self) {
        let all_have = |node: &RaftNode| node.raft.raft.raft_log.applied;
        let upto = self.nodes.iter().map(all_have).min().unwrap();
        for node in &self.nodes {
            node.storage.wl().compact(upto).unwrap();
        }
    }
}

// --- OmniPaxos ---

#[derive(Clone, Debug)]
struct Command([u8; 64]);

impl PaxosEntry for Command {
    type Snapshot = NoSnapshot;
}

struct PaxosNode {
    paxos: OmniPaxos<Command, MemoryStorage<Command>>,
    machine: Machine,
    applied: usize,
}

struct PaxosLog {
    nodes: Vec<PaxosNode>,
    inboxes: [Vec<PaxosMessage<Command>>; NODES],
    outgoing: Vec<PaxosMessage<Command>>,
}

impl PaxosLog {
    fn start(batch_size: usize) -> PaxosLog {
        let nodes = (1..=NODES as u64).map(|pid| {
            let cluster = ClusterConfig {
                configuration_id: 1,
                nodes: vec![1, 2, 3],
                flexible_quorum: None,
            };
            let server = ServerConfig {
                pid,
                batch_size,
                ..ServerConfig::default()
            };
            PaxosNode {
                paxos: cluster
                    .build_for_server(server, MemoryStorage::default())
                    .unwrap(),
                machine: Machine::default(),
                applied: 0,
            }
        });
        let mut log = PaxosLog {
            nodes: nodes.collect(),
            inboxes: Default::default(),
            outgoing: Vec::new(),
        };
        log.nodes[0].paxos.try_become_leader();
        log.settle();
        log
    }

    fn settle(&mut self) {
        self.finish(0);
        while self.inboxes.iter().any(|inbox| !inbox.is_empty()) {
            self.exchange();
        }
    }

    fn finish(&mut self, at: usize) {
        let node = &mut self.nodes[at];
        if node.paxos.get_decided_idx() > node.applied {
            for entry in node.paxos.read_decided_suffix(node.applied).unwrap() {
                if let LogEntry::Decided(command) = entry {
                    node.machine.apply(&command.0);
                    node.applied += 1;
                }
            }
        }
        node.paxos.take_outgoing_messages(&mut self.outgoing);
        for message in self.outgoing.drain(..) {
            self.inboxes[message.get_receiver() as usize - 1].push(message);
        }
    }

    fn take_messages(&mut self, at: usize) {
        let mut arrived = std::mem::take(&mut self.inboxes[at]);
        for message in arrived.drain(..) {
            self.nodes[at].paxos.handle_incoming(message);
        }
        self.inboxes[at] = arrived;
        self.finish(at);
    }
}

impl Log for PaxosLog {
    fn machine(&self, node: usize) -> Machine {
        self.nodes[node].machine
    }

    fn propose(&mut self, commands: &[[u8; 64]]) {
        for command in commands {
            self.nodes[0].paxos.append(Command(*command)).unwrap();
        }
        self.finish(0);
    }

    fn exchange(&mut self) {
        self.take_messages(1);
        self.take_messages(2);
        self.take_messages(0);
    }

    fn spread_commit(&mut self) {
        self.settle();
    }

    fn compact(&mut self) {
        self.settle();
        self.nodes[0].paxos.trim(None).unwrap();
    }
}

pub fn contenders() -> Vec<Contender> {
    let log = |name, counts, package, make| Contender {
        name,
        argument: "outstanding",
        counts,
        agreement: "log",
        package,
        licence: "Apache-2.0",
        make,
    };
    type Make = fn(&'static Input, usize) -> Box<dyn Lookup>;
    let raft: Make = |_, n| Box::new(Rounds::new(RaftLog::start(), n));
    let paxos: Make = |_, n| Box::new(Rounds::new(PaxosLog::start(1), n));
    // It leaves when so many commands are there: for who knows how many will come.
    let full_batches: Make = |_, n| Box::new(Rounds::new(PaxosLog::start(n), n));
    let open_raft: Make = |_, n| Box::new(Rounds::new(open_raft::Cluster::start(), n));
    vec![
        log("log/openraft", "1,64,256", "openraft", open_raft),
        log("log/raft_rs", "1,64,256", "raft", raft),
        log("log/omnipaxos", "1,64,256", "omnipaxos", paxos),
        log(
            "log/omnipaxos_full_batches",
            "64,256",
            "omnipaxos",
            full_batches,
        ),
    ]
}
