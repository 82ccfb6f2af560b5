// SPDX-License-Identifier: BSL-1.0
//! openraft on a single-threaded runtime, without ticks, tracing, locks or replies to clients.
//! The crate has no storage, so the log is a `VecDeque`; an RPC is a direct call.

use super::{Command, Log, Machine, NODES};
use openraft::error::{Infallible, InstallSnapshotError, RPCError, RaftError};
use openraft::network::RPCOption;
use openraft::raft::responder::Responder;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, ClientWriteResult, InstallSnapshotRequest,
    InstallSnapshotResponse, VoteRequest, VoteResponse,
};
use openraft::storage::{LogFlushed, RaftLogStorage, RaftStateMachine};
use openraft::{
    Config, EmptyNode, Entry, EntryPayload, LogId, LogState, Raft, RaftLogReader, RaftNetwork,
    RaftNetworkFactory, RaftSnapshotBuilder, ServerState, Snapshot, SnapshotMeta, SnapshotPolicy,
    StorageError, StoredMembership, Vote,
};
use std::cell::{Cell, OnceCell, RefCell};
use std::collections::{BTreeSet, VecDeque};
use std::future::Future;
use std::io::Cursor;
use std::ops::{Bound, RangeBounds};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::Notify;
use tokio::task::LocalSet;

#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
struct Types;

impl openraft::RaftTypeConfig for Types {
    type D = Command;
    type R = ();
    type NodeId = u64;
    type Node = EmptyNode;
    type Entry = Entry<Types>;
    type SnapshotData = Image;
    type AsyncRuntime = openraft::TokioRuntime;
    type Responder = NoReply;
}

type Image = Cursor<Vec<u8>>;
type Members = StoredMembership<u64, EmptyNode>;
type Stored<T> = Result<T, StorageError<u64>>;
type Reply<T, E = Infallible> = Result<T, RPCError<u64, EmptyNode, RaftError<u64, E>>>;

const PATIENCE: Duration = Duration::from_secs(60);
const NO_LAG: &str = "no follower falls behind the leader's log";

struct NoReply;

impl Responder<Types> for NoReply {
    type Receiver = ();

    fn from_app_data(command: Command) -> (Command, Self, ()) {
        (command, NoReply, ())
    }

    fn send(self, result: ClientWriteResult<Types>) {
        assert!(result.is_ok(), "openraft rejected a command");
    }
}

#[derive(Default)]
struct State {
    entries: RefCell<VecDeque<Entry<Types>>>,
    purged: Cell<Option<LogId<u64>>>,
    vote: Cell<Option<Vote<u64>>>,
    machine: Cell<Machine>,
    applied: Cell<Option<LogId<u64>>>,
    members: RefCell<Members>,
    snapshot: RefCell<Option<Snapshot<Types>>>,
    progress: Notify,
}

/// The log and the state machine of one node.
#[derive(Clone, Default)]
struct Store(Rc<State>);

impl Store {
    /// The number of stored entries before `index`.
    fn offset(&self, index: u64) -> usize {
        let first = self.0.purged.get().map_or(0, |id| id.index + 1);
        (index.saturating_sub(first) as usize).min(self.0.entries.borrow().len())
    }

    async fn until_applied(&self, commands: u64) {
        while self.0.machine.get().applied < commands {
            self.0.progress.notified().await;
        }
    }
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<R: RangeBounds<u64>>(
        &mut self,
        range: R,
    ) -> Stored<Vec<Entry<Types>>> {
        let begin = self.offset(match range.start_bound() {
            Bound::Included(&index) => index,
            Bound::Excluded(&index) => index + 1,
            Bound::Unbounded => 0,
        });
        let end = self.offset(match range.end_bound() {
            Bound::Included(&index) => index + 1,
            Bound::Excluded(&index) => index,
            Bound::Unbounded => u64::MAX,
        });
        Ok(self.0.entries.borrow().range(begin..end).cloned().collect())
    }
}

impl RaftLogStorage<Types> for Store {
    type LogReader = Store;

    async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
        let last = self.0.entries.borrow().back().map(|entry| entry.log_id);
        Ok(LogState {
            last_purged_log_id: self.0.purged.get(),
            last_log_id: last.or(self.0.purged.get()),
        })
    }

    async fn get_log_reader(&mut self) -> Store {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Stored<()> {
        self.0.vote.set(Some(*vote));
        Ok(())
    }

    async fn read_vote(&mut self) -> Stored<Option<Vote<u64>>> {
        Ok(self.0.vote.get())
    }

    async fn append<I>(&mut self, entries: I, flushed: LogFlushed<Types>) -> Stored<()>
    where
        I: IntoIterator<Item = Entry<Types>>,
    {
        self.0.entries.borrow_mut().extend(entries);
        flushed.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, from: LogId<u64>) -> Stored<()> {
        let kept = self.offset(from.index);
        self.0.entries.borrow_mut().truncate(kept);
        Ok(())
    }

    async fn purge(&mut self, upto: LogId<u64>) -> Stored<()> {
        let dropped = self.offset(upto.index + 1);
        self.0.entries.borrow_mut().drain(..dropped);
        self.0.purged.set(Some(upto));
        Ok(())
    }
}

impl RaftSnapshotBuilder<Types> for Store {
    async fn build_snapshot(&mut self) -> Stored<Snapshot<Types>> {
        let Machine { applied, sum } = self.0.machine.get();
        let (last_log_id, last_membership) = self.applied_state().await?;
        let snapshot = Snapshot {
            meta: SnapshotMeta {
                last_log_id,
                last_membership,
                snapshot_id: applied.to_string(),
            },
            snapshot: Box::new(Cursor::new([applied, sum].map(u64::to_le_bytes).concat())),
        };
        self.0.snapshot.replace(Some(snapshot.clone()));
        Ok(snapshot)
    }
}

impl RaftStateMachine<Types> for Store {
    type SnapshotBuilder = Store;

    async fn applied_state(&mut self) -> Stored<(Option<LogId<u64>>, Members)> {
        Ok((self.0.applied.get(), self.0.members.borrow().clone()))
    }

    async fn apply<I: IntoIterator<Item = Entry<Types>>>(&mut self, entries: I) -> Stored<Vec<()>> {
        let mut machine = self.0.machine.get();
        let mut results = Vec::new();
        for entry in entries {
            match entry.payload {
                EntryPayload::Blank => {}
                EntryPayload::Normal(command) => machine.apply(&command.0),
                EntryPayload::Membership(members) => {
                    *self.0.members.borrow_mut() = Members::new(Some(entry.log_id), members);
                }
            }
            self.0.applied.set(Some(entry.log_id));
            results.push(());
        }
        self.0.machine.set(machine);
        self.0.progress.notify_one();
        Ok(results)
    }

    async fn get_snapshot_builder(&mut self) -> Store {
        self.clone()
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<Types>>> {
        Ok(self.0.snapshot.borrow().clone())
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<Image>> {
        unreachable!("{NO_LAG}")
    }

    async fn install_snapshot(
        &mut self,
        _: &SnapshotMeta<u64, EmptyNode>,
        _: Box<Image>,
    ) -> Stored<()> {
        unreachable!("{NO_LAG}")
    }
}

#[derive(Clone, Default)]
struct Network(Rc<OnceCell<Vec<Raft<Types>>>>);

struct Connection(Raft<Types>);

impl RaftNetworkFactory<Types> for Network {
    type Network = Connection;

    async fn new_client(&mut self, target: u64, _: &EmptyNode) -> Connection {
        Connection(self.0.get().unwrap()[target as usize].clone())
    }
}

impl RaftNetwork<Types> for Connection {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Reply<AppendEntriesResponse<u64>> {
        Ok(self.0.append_entries(request).await.unwrap())
    }

    async fn vote(&mut self, request: VoteRequest<u64>, _: RPCOption) -> Reply<VoteResponse<u64>> {
        Ok(self.0.vote(request).await.unwrap())
    }

    async fn install_snapshot(
        &mut self,
        _: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> Reply<InstallSnapshotResponse<u64>, InstallSnapshotError> {
        unreachable!("{NO_LAG}")
    }
}

async fn start_nodes(stores: &[Store]) -> Vec<Raft<Types>> {
    const HOUR: u64 = 3_600_000; // an RPC must not time out while other contenders run
    let config = Config {
        enable_tick: false,
        heartbeat_interval: HOUR,
        election_timeout_min: 2 * HOUR,
        election_timeout_max: 3 * HOUR,
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: 256, // one round
        ..Config::default()
    };
    let config = Arc::new(config.validate().unwrap());
    let network = Network::default();
    let mut nodes = Vec::new();
    for (id, store) in (0..).zip(stores) {
        let node = Raft::new(
            id,
            config.clone(),
            network.clone(),
            store.clone(),
            store.clone(),
        );
        nodes.push(node.await.unwrap());
    }
    let leader = &network.0.get_or_init(|| nodes.clone())[0];
    leader
        .initialize(BTreeSet::from_iter(0..NODES as u64))
        .await
        .unwrap();
    leader
        .wait(Some(PATIENCE))
        .state(ServerState::Leader, "election")
        .await
        .unwrap();
    nodes
}

pub struct Cluster {
    nodes: Vec<Raft<Types>>,
    stores: [Store; NODES],
    proposed: u64,
    tasks: LocalSet,
    runtime: Runtime,
}

impl Cluster {
    pub fn start() -> Cluster {
        let runtime = Builder::new_current_thread().enable_time().build().unwrap();
        let tasks = LocalSet::new();
        let stores: [Store; NODES] = Default::default();
        let nodes = tasks.block_on(&runtime, start_nodes(&stores));
        Cluster {
            nodes,
            stores,
            proposed: 0,
            tasks,
            runtime,
        }
    }

    fn run(&self, work: impl Future<Output = ()>) {
        self.tasks.block_on(&self.runtime, work);
    }
}

impl Log for Cluster {
    fn machine(&self, node: usize) -> Machine {
        self.stores[node].0.machine.get()
    }

    // Also waits, so that a round enters the runtime only once.
    fn propose(&mut self, commands: &[[u8; 64]]) {
        self.proposed += commands.len() as u64;
        self.run(async {
            for command in commands {
                self.nodes[0]
                    .client_write_ff(Command(*command))
                    .await
                    .unwrap();
            }
            self.stores[0].until_applied(self.proposed).await;
        });
    }

    fn exchange(&mut self) {
        self.run(tokio::task::yield_now());
    }

    fn spread_commit(&mut self) {
        self.run(async {
            self.nodes[0].trigger().heartbeat().await.unwrap();
            for store in &self.stores {
                let applied = store.until_applied(self.proposed);
                tokio::time::timeout(PATIENCE, applied).await.unwrap();
            }
        });
    }

    fn compact(&mut self) {
        self.run(async {
            for node in &self.nodes {
                node.trigger().snapshot().await.unwrap();
            }
        });
    }
}
