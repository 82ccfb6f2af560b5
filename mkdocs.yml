site_name: synod
site_description: The algorithms distributed systems are built from, header-only, C++20
docs_dir: docs
site_dir: build/docs
use_directory_urls: false

# A page that is not listed here fails the build (docs/.site/hooks.py). Titles come from the pages.
nav:
  - Start:
      - index.md
      - installation.md
      - getting-started.md
      - architecture.md
      - guarantees.md
      - comparisons.md
      - platforms.md
      - compile-time.md
  - Build services:
      - state-machines.md
      - service.md
      - calls.md
      - simulation.md
      - leases.md
      - recipes.md
      - disk-machines.md
      - disk-adoption.md
      - protocols.md
      - Shards:
          - sharding.md
          - sharded-transactions.md
      - Your own host:
          - replica.md
          - byte-machines.md
          - bare-core.md
          - custom-policies.md
  - Coordinate:
      - coordination.md
      - locks.md
      - store.md
      - queues.md
      - Servers for Redis and etcd clients:
          - server.md
          - server-transactions.md
          - etcd-server.md
      - On other systems:
          - backends.md
          - backend-etcd.md
          - backend-redis.md
          - backend-zookeeper.md
          - backend-consul.md
          - backend-kubernetes.md
          - custom-backends.md
  - Algorithms:
      - rings.md
      - placements.md
      - ring-layouts.md
      - quorums.md
      - without-a-log.md
      - load-balancing.md
      - resilience.md
      - proxy.md
  - Operate:
      - deployment.md
      - synodctl.md
      - operations.md
      - sharding-operations.md
      - backups.md
      - upgrading.md
      - monitoring.md
      - server-process.md
      - Security:
          - access.md
          - tls.md
          - permissions.md
      - Capacity:
          - memory.md
          - limits.md
          - overload.md
      - Failures:
          - data-safety.md
          - divergence.md
          - poison-commands.md
          - sharded-recovery.md
  - Reference:
      - glossary.md
      - options.md
      - hooks.md
      - errors.md
      - tools.md
      - compatibility.md
      - API by module: reference:index.html
      - Interfaces and formats:
          - contract.md
          - reflection.md
          - stored-formats.md
          - log-stores.md
          - adapters-asio.md
      - Performance:
          - benchmarks.md
          - algorithm-benchmarks.md
          - cluster-benchmark.md
  - Internals:
      - request-path.md
      - consensus-implementation.md
      - ring-implementation.md
      - testing.md
      - contributing.md
      - Design decisions:
          - decisions/0021-a-frozen-view-shares-table-segments.md
          - decisions/0025-disks-identify-a-new-cluster.md
          - decisions/0026-a-participant-decides-a-transaction.md
          - decisions/0027-definitions-are-separate-files.md
          - decisions/0028-history-includes-its-start.md
          - decisions/0030-shards-log-one-version-for-all-nodes.md
          - decisions/0031-one-node.md
          - decisions/0032-generations-in-the-log.md
          - decisions/0033-waits-are-bounded-in-time.md
          - decisions/0034-the-database-is-the-snapshot.md
          - decisions/0035-operators-need-no-types.md
          - decisions/0036-leases-of-other-systems.md
          - decisions/0037-calls-are-whole-and-types-exact.md
          - decisions/0038-including-synod-changes-nothing.md
          - decisions/0039-memory-is-divided-up-front.md
          - decisions/0040-the-loop-replays-the-database.md
          - decisions/0041-one-recovery-plan.md

theme:
  name: material
  custom_dir: docs/.site/theme
  font: false # the system's fonts: nothing is fetched
  logo: logo.svg
  favicon: logo.svg
  features:
    - navigation.tabs
    - navigation.sections
    - navigation.top
    - toc.integrate # leaves the width to the code
    - content.code.copy
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Dark}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/weather-sunny, name: Light}
extra_css: [site.css]
extra:
  generator: false
  # The names that a page is about, linked under its title. One that the reference lacks fails the build.
  reference:
    errors.md: [result, error, errc, call_status, service_error, failure_kind, contract_violation, set_contract_handler]
    rings.md: [hash_ring, basic_hash_ring, numbered_hash_ring, plan, ring_share, spread, typed_ring, hash_members]
    placements.md: [placement, rendezvous, jump, jump_back, anchor, maglev, thinned_ring, token_ring, movement, totals, bounded_loads, load_factor, load_place]
    ring-layouts.md: [ketama_ring, twemproxy_ring, nginx_ring, envoy_ring, envoy_maglev, static_ring]
    load-balancing.md: [load_balancer, hash_balancer, balancer, balancing_policy, call_permit, least_request, peak_ewma, aperture]
    quorums.md: [quorum_system, majority, tally, typed_tally, plurality, commit_index, membership, find_load, quorum_node, choose, quorum_expression, must_intersect, intersects]
    resilience.md: [resilient, circuit_breaker, retry_policy, retry_budget, hedging_policy, call_permit, adapters::async_call]
    byte-machines.md: [state_machine, machine::sessions, machine::session_client, machine::kv, machine::counter]
    tls.md: [tls, service_options, client_options]
    service.md: [service, basic_service, service_options, service_tuning]
    calls.md: [replicated, reply, ordered, client, client_options]
    state-machines.md: [calls, context, part, cow_map, local_cluster]
    disk-machines.md: [disk_machine, disk_view, open_database, check_disk_machine]
    disk-adoption.md: [adopt_database, migration_step]
    leases.md: [lease, leased, lease_table, with_leases, fallible]
    coordination.md: [coordination::machine, coordination::machine_with, coordination::atomic, call_options, cancellation]
    locks.md: [coordination::mutex, coordination::shared_mutex, coordination::semaphore, coordination::lock_guard, coordination::fence, coordination::election, coordination::counter, coordination::registry]
    store.md: [coordination::store, coordination::transaction, coordination::watcher, coordination::store_machine, coordination::sharded_store]
    synodctl.md: [admin, service_status, coordination::admin, coordination::claim_info]
    queues.md: [coordination::queue, coordination::producer, coordination::consumer, coordination::topic_settings, coordination::retry_backoff, coordination::dead_letter_info, coordination::queue_machine]
    backend-etcd.md: [etcd_client, etcd_options]
    backend-redis.md: [redis_client, redis_options, redis_sentinel, backend_tls]
    backend-zookeeper.md: [zookeeper_client, zookeeper_options]
    backend-consul.md: [consul_client, consul_options]
    backend-kubernetes.md: [kubernetes_client, kubernetes_options]
    custom-backends.md: [backends::connection, backends::test_server, coordination::instance_feed]
    sharding.md: [sharded, sharded_service, sharded_client, sharded_cluster, sharded_options]
    sharded-transactions.md: [sharded, transaction, keyed_call, transaction_limits]
    sharding-operations.md: [shard_admin, cluster_status]
    monitoring.md: [service_metrics, sharded_metrics, load_metrics]
    replica.md: [replica, replica_options, answer, outcome, replica_counters, turn_budget]
    reflection.md: [encode, decode, encode_frame, decode_frame, to_text, fingerprint, relabel]
    log-stores.md: [adapters::file_log, adapters::file_log_options, adapters::rocksdb_log, adapters::rocksdb_options]
    adapters-asio.md: [adapters::asio_transport, adapters::peer_options, adapters::peer_identity]
    simulation.md: [simulate, simulated, check_linearizability, kv_model, register_model, explain]
    testing.md: [sim, sim_setup, sim_report, replica_model, quiet_model]
    contract.md: [protocol, log_protocol, sealed, durable, log_store, memory_log]
    custom-policies.md: [check_storage, storage_report, storage_check_options, log_table]
    without-a-log.md: [caspaxos::replicated_register, caspaxos::core, record_store, reply, election::node, election::ballot_leader, leadership, adapters::file_record, paxos::acceptor, paxos::proposer, paxos::learner, paxos::single_decree]
    consensus-implementation.md: [raft::core, raft::with, raft::options]
  # Former addresses (docs/.site/hooks.py). A link keeps its anchor if the new page has it, so only
  # renamed sections are listed. A missing page or anchor on the right fails the build.
  redirects:
    adapters-rocksdb.md: log-stores.md#rocksdb-log
    adapters-rocksdb.md#the-format: log-stores.md#rocksdb-format
    bounded-loads.md: placements.md#bounded-loads
    compared-with-redis-and-etcd.md: comparisons.md#redis-and-etcd
    elections.md: without-a-log.md#leader-election
    etcd-migration.md: etcd-server.md#moving-from-etcd
    even-rings.md: placements.md#rings-with-even-shares
    fault-tests.md: testing.md#fault-tests
    fault-tests.md#plain-and-sharded-services: testing.md#data-safety-rules
    file-log.md: log-stores.md#file-log
    file-log.md#the-format: log-stores.md#file-log-format
    from-other-libraries.md: comparisons.md#raft-libraries
    group-size.md: limits.md#group-size
    linearizability.md: simulation.md#checking-linearizability
    load.md: overload.md
    node-simulation.md: testing.md#node-simulation
    node-simulation.md#faults: testing.md#node-faults
    node-simulation.md#checks: testing.md#node-checks
    node-simulation.md#sharded-services: testing.md#shard-simulation
    paxos-and-zab-implementation.md: consensus-implementation.md#paxos-and-zab
    paxos.md: without-a-log.md#single-decree-paxos
    placement-benchmarks.md: algorithm-benchmarks.md#placement
    placement-benchmarks.md#algorithms: algorithm-benchmarks.md#replicas-and-memory
    policies-compared.md: load-balancing.md#origins
    policy-benchmarks.md: algorithm-benchmarks.md#load-balancing-and-retries
    protocol-simulation.md: testing.md#protocol-simulation
    protocol-simulation.md#faults: testing.md#protocol-faults
    protocol-simulation.md#checks: testing.md#oracles
    protocols-compared.md: algorithm-benchmarks.md#protocols
    quorum-expressions.md: quorums.md#expressions-and-analysis
    raft-implementation.md: consensus-implementation.md
    reads.md: calls.md#cheaper-reads
    redis-locks.md: server-transactions.md#locks
    registers.md: without-a-log.md#replicated-registers
    sharded-network.md: sharding.md#connections
    tool-files.md: tools.md#input-and-output
    typed-rings.md: rings.md#your-own-node-and-key-types
    decisions/0001-payloads-travel-outside-messages.md: consensus-implementation.md#payloads-travel-outside-messages
    decisions/0002-committed-entries-are-not-compared.md: consensus-implementation.md#committed-entries-are-not-compared
    decisions/0003-the-concept-is-named-state-machine.md: request-path.md#the-concept-is-named-state_machine
    decisions/0004-the-in-flight-window-is-derived.md: consensus-implementation.md#the-in-flight-window-is-derived
    decisions/0005-the-core-keeps-one-configuration.md: consensus-implementation.md#the-core-keeps-one-configuration
    decisions/0006-rings-use-their-own-shared-arrays.md: ring-implementation.md#rings-use-their-own-shared-arrays
    decisions/0007-a-store-exposes-its-base.md: consensus-implementation.md#a-store-exposes-its-base
    decisions/0008-a-ring-lookup-reads-one-cache-line.md: ring-implementation.md#a-ring-lookup-reads-one-cache-line
    decisions/0009-anchors-default-to-jumpbackhash.md: ring-implementation.md#anchors-default-to-jumpbackhash
    decisions/0010-the-replica-completes-forwarded-requests.md: request-path.md#the-replica-completes-forwarded-requests
    decisions/0011-a-core-fits-in-1-kib.md: consensus-implementation.md#a-core-fits-in-1-kib
    decisions/0012-runs-are-read-in-pieces.md: consensus-implementation.md#runs-are-read-in-pieces
    decisions/0013-virtual-nodes-come-from-splitmix64.md: ring-implementation.md#virtual-nodes-come-from-splitmix64
    decisions/0014-queries-wait-commands-do-not.md: request-path.md#queries-wait-commands-do-not
    decisions/0015-state-machine-versions-are-agreed-in-the-log.md: request-path.md#state-machine-versions-are-agreed-in-the-log
    decisions/0016-a-thread-writes-the-log.md: request-path.md#a-thread-writes-the-log
    decisions/0017-a-membership-change-is-a-plan-in-the-log.md: consensus-implementation.md#a-membership-change-is-a-plan-in-the-log
    decisions/0018-protocol-features-wait-for-all-members.md: request-path.md#protocol-features-wait-for-all-members
    decisions/0019-a-node-requests-to-join.md: request-path.md#a-node-requests-to-join
    decisions/0020-ordered-calls-are-sent-in-rounds.md: request-path.md#ordered-calls-are-sent-in-rounds
    decisions/0022-registers-change-members-by-epochs.md: consensus-implementation.md#registers-change-members-by-epochs
    decisions/0023-three-protocols-share-replication.md: consensus-implementation.md#three-protocols-share-replication
    decisions/0024-strict-layers-and-one-core-host.md: request-path.md#strict-layers-and-one-core-host
    decisions/0029-shards-recover-from-one-replica.md: decisions/0041-one-recovery-plan.md

hooks: [docs/.site/hooks.py]
plugins:
  - search:
      separator: '[\s:/(<]+' # a flag is one word, and raft::core is two
markdown_extensions:
  - admonition
  - tables
  - toc:
      permalink: true
      toc_depth: 3
  - pymdownx.highlight:
      pygments_lang_class: true # for site.css
  - pymdownx.superfences
