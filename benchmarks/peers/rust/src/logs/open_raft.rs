// SPDX-License-Identifier: BSL-1.0
//! openraft on a single-threaded runtime, without ticks, tracing, locks or replies to clients.
//! The crate has no storage, so the log is a `VecDeque`; an RPC is a direct call.

use super::{Command, Log, Machine, NODES};
use futures_util::{Stream, TryStreamExt};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft::storage::{EntryResponder, IOFlushed, RaftLogStorage, RaftStateMachine};
use openraft::type_config::alias::{
    EntryOf, LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf, VoteOf,
};
use openraft::{
    Config, EmptyNode, EntryPayload, LogState, Raft, RaftLogReader, RaftNetworkFactory,
    RaftNetworkV2, RaftSnapshotBuilder, ServerState, SnapshotPolicy,
};
use std::cell::{Cell, OnceCell, RefCell};
use std::collections::{BTreeSet, VecDeque};
use std::future::Future;
use std::ops::{Bound, RangeBounds};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::Notify;
use tokio::task::LocalSet;

openraft::declare_raft_types!(
    Types:
        D = Command,
        R = (),
        Node = EmptyNode,
        LeaderId = openraft::impls::leader_id_std::LeaderId<u64, u64>,
);

type Image = Vec<u8>;
type Entry = EntryOf<Types>;
type LogId = LogIdOf<Types>;
type Vote = VoteOf<Types>;
type Snapshot = SnapshotOf<Types, Image>;
type Members = StoredMembershipOf<Types>;
type Node = Raft<Types, Store>;
type Stored<T> = io::Result<T>;
type Reply<T> = Result<T, RPCError<Types>>;

const PATIENCE: Duration = Duration::from_secs(60);
const NO_LAG: &str = "no follower falls behind the leader's log";

impl fmt::Display for Command {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        write!(out, "{self:?}")
    }
}

#[derive(Default)]
struct State {
    entries: RefCell<VecDeque<Entry>>,
    purged: Cell<Option<LogId>>,
    vote: Cell<Option<Vote>>,
    machine: Cell<Machine>,
    applied: Cell<Option<LogId>>,
    members: RefCell<Members>,
    snapshot: RefCell<Option<Snapshot>>,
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
    async fn read_vote(&mut self) -> Stored<Option<Vote>> {
        Ok(self.0.vote.get())
    }

    async fn try_get_log_entries<R: RangeBounds<u64>>(&mut self, range: R) -> Stored<Vec<Entry>> {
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

    async fn save_vote(&mut self, vote: &Vote) -> Stored<()> {
        self.0.vote.set(Some(*vote));
        Ok(())
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<Types>) -> Stored<()>
    where
        I: IntoIterator<Item = Entry>,
    {
        self.0.entries.borrow_mut().extend(entries);
        flushed.io_completed(Ok(()));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> Stored<()> {
        let kept = last.map_or(0, |id| self.offset(id.index + 1));
        self.0.entries.borrow_mut().truncate(kept);
        Ok(())
    }

    async fn purge(&mut self, upto: LogId) -> Stored<()> {
        let dropped = self.offset(upto.index + 1);
        self.0.entries.borrow_mut().drain(..dropped);
        self.0.purged.set(Some(upto));
        Ok(())
    }
}

impl RaftSnapshotBuilder<Types> for Store {
    type SnapshotData = Image;

    async fn build_snapshot(&mut self) -> Stored<Snapshot> {
        let Machine { applied, sum } = self.0.machine.get();
        let (last_log_id, last_membership) = self.applied_state().await?;
        let snapshot = Snapshot {
            meta: SnapshotMetaOf::<Types> {
                last_log_id,
                last_membership,
            },
            snapshot: [applied, sum].map(u64::to_le_bytes).concat(),
        };
        self.0.snapshot.replace(Some(snapshot.clone()));
        Ok(snapshot)
    }
}

impl RaftStateMachine<Types> for Store {
    type SnapshotData = Image;
    type SnapshotBuilder = Store;

    async fn applied_state(&mut self) -> Stored<(Option<LogId>, Members)> {
        Ok((self.0.applied.get(), self.0.members.borrow().clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> Stored<()>
    where
        S: Stream<Item = Stored<EntryResponder<Types>>> + Unpin,
    {
        let mut machine = self.0.machine.get();
        while let Some((entry, responder)) = entries.try_next().await? {
            match entry.payload {
                EntryPayload::Blank => {}
                EntryPayload::Normal(command) => machine.apply(&command.0),
                EntryPayload::Membership(members) => {
                    *self.0.members.borrow_mut() = Members::new(Some(entry.log_id), members);
                }
            }
            self.0.applied.set(Some(entry.log_id));
            if let Some(responder) = responder {
                responder.send(());
            }
        }
        self.0.machine.set(machine);
        self.0.progress.notify_one();
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Store {
        self.clone()
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot>> {
        Ok(self.0.snapshot.borrow().clone())
    }

    async fn install_snapshot(&mut self, _: &SnapshotMetaOf<Types>, _: Image) -> Stored<()> {
        unreachable!("{NO_LAG}")
    }
}

#[derive(Clone, Default)]
struct Network(Rc<OnceCell<Vec<Node>>>);

struct Connection(Node);

impl RaftNetworkFactory<Types> for Network {
    type Network = Connection;

    async fn new_client(&mut self, target: u64, _: &EmptyNode) -> Connection {
        Connection(self.0.get().unwrap()[target as usize].clone())
    }
}

impl RaftNetworkV2<Types> for Connection {
    type SnapshotData = Image;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Reply<AppendResult<Types>> {
        Ok(self.0.append_entries(request).await.unwrap())
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        _: RPCOption,
    ) -> Reply<VoteResponse<Types>> {
        Ok(self.0.vote(request).await.unwrap())
    }

    async fn full_snapshot(
        &mut self,
        _: Vote,
        _: Snapshot,
        _: impl Future<Output = ReplicationClosed> + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        unreachable!("{NO_LAG}")
    }
}

async fn start_nodes(stores: &[Store]) -> Vec<Node> {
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
    nodes: Vec<Node>,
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
                    .client_write_ff(Command(*command), None)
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
