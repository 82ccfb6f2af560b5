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
      - compile-time.md
      - getting-started.md
      - platforms.md
      - from-other-libraries.md
  - Concepts:
      - architecture.md
      - guarantees.md
      - protocols.md
      - glossary.md
  - Replication:
      - state-machines.md
      - service.md
      - calls.md
      - reads.md
      - disk-machines.md
      - disk-adoption.md
      - leases.md
      - recipes.md
      - simulation.md
      - linearizability.md
      - registers.md
      - elections.md
      - Your own host:
          - replica.md
          - byte-machines.md
          - bare-core.md
          - custom-policies.md
          - contract.md
  - Coordination:
      - coordination.md
      - locks.md
      - store.md
      - queues.md
      - synodctl.md
  - Other systems:
      - backends.md
      - backend-etcd.md
      - backend-redis.md
      - backend-zookeeper.md
      - backend-consul.md
      - backend-kubernetes.md
      - custom-backends.md
  - Sharding:
      - sharding.md
      - sharded-transactions.md
      - sharding-operations.md
      - sharded-recovery.md
      - sharded-network.md
  - Algorithms:
      - rings.md
      - typed-rings.md
      - placements.md
      - even-rings.md
      - bounded-loads.md
      - ring-layouts.md
      - quorums.md
      - quorum-expressions.md
      - load-balancing.md
      - resilience.md
      - policies-compared.md
  - Operations:
      - deployment.md
      - operations.md
      - backups.md
      - upgrading.md
      - tls.md
      - permissions.md
      - monitoring.md
      - limits.md
      - memory.md
      - group-size.md
      - load.md
      - data-safety.md
      - divergence.md
      - poison-commands.md
  - Programs:
      - server.md
      - server-transactions.md
      - redis-locks.md
      - etcd-server.md
      - etcd-migration.md
      - server-process.md
      - compared-with-redis-and-etcd.md
      - proxy.md
      - tools.md
      - tool-files.md
  - Reference:
      - compatibility.md
      - options.md
      - errors.md
      - reflection.md
      - stored-formats.md
      - file-log.md
      - adapters-rocksdb.md
      - adapters-asio.md
      - API by module: reference:index.html
  - Performance:
      - benchmarks.md
      - placement-benchmarks.md
      - policy-benchmarks.md
      - cluster-benchmark.md
      - protocols-compared.md
  - Internals:
      - request-path.md
      - raft-implementation.md
      - paxos-and-zab-implementation.md
      - paxos.md
      - protocol-simulation.md
      - node-simulation.md
      - fault-tests.md
      - contributing.md
      - Design decisions:
          - decisions/0001-payloads-travel-outside-messages.md
          - decisions/0002-committed-entries-are-not-compared.md
          - decisions/0003-the-concept-is-named-state-machine.md
          - decisions/0004-the-in-flight-window-is-derived.md
          - decisions/0005-the-core-keeps-one-configuration.md
          - decisions/0006-rings-use-their-own-shared-arrays.md
          - decisions/0007-a-store-exposes-its-base.md
          - decisions/0008-a-ring-lookup-reads-one-cache-line.md
          - decisions/0009-anchors-default-to-jumpbackhash.md
          - decisions/0010-the-replica-completes-forwarded-requests.md
          - decisions/0011-a-core-fits-in-1-kib.md
          - decisions/0012-runs-are-read-in-pieces.md
          - decisions/0013-virtual-nodes-come-from-splitmix64.md
          - decisions/0014-queries-wait-commands-do-not.md
          - decisions/0015-state-machine-versions-are-agreed-in-the-log.md
          - decisions/0016-a-thread-writes-the-log.md
          - decisions/0017-a-membership-change-is-a-plan-in-the-log.md
          - decisions/0018-protocol-features-wait-for-all-members.md
          - decisions/0019-a-node-requests-to-join.md
          - decisions/0020-ordered-calls-are-sent-in-rounds.md
          - decisions/0021-a-frozen-view-shares-table-segments.md
          - decisions/0022-registers-change-members-by-epochs.md
          - decisions/0023-three-protocols-share-replication.md
          - decisions/0024-strict-layers-and-one-core-host.md
          - decisions/0025-disks-identify-a-new-cluster.md
          - decisions/0026-a-participant-decides-a-transaction.md
          - decisions/0027-definitions-are-separate-files.md
          - decisions/0028-history-includes-its-start.md
          - decisions/0029-shards-recover-from-one-replica.md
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
    rings.md: [hash_ring, basic_hash_ring, numbered_hash_ring, plan, ring_share, spread]
    typed-rings.md: [typed_ring, hash_members]
    placements.md: [placement, rendezvous, jump, jump_back, anchor, maglev]
    even-rings.md: [thinned_ring, token_ring, movement, totals]
    bounded-loads.md: [bounded_loads, load_factor, load_place]
    ring-layouts.md: [ketama_ring, twemproxy_ring, nginx_ring, envoy_ring, envoy_maglev, static_ring]
    load-balancing.md: [load_balancer, hash_balancer, balancer, balancing_policy, call_permit, least_request, peak_ewma, aperture]
    quorums.md: [quorum_system, majority, tally, typed_tally, plurality, commit_index, membership, find_load]
    quorum-expressions.md: [quorum_node, choose, quorum_expression, must_intersect, intersects]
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
    sharded-network.md: [sharded_client, sharded_options]
    monitoring.md: [service_metrics, sharded_metrics, load_metrics]
    replica.md: [replica, replica_options, answer, outcome, replica_counters, turn_budget]
    reflection.md: [encode, decode, encode_frame, decode_frame, to_text, fingerprint, relabel]
    file-log.md: [adapters::file_log, adapters::file_log_options]
    adapters-rocksdb.md: [adapters::rocksdb_log, adapters::rocksdb_options]
    adapters-asio.md: [adapters::asio_transport, adapters::peer_options, adapters::peer_identity]
    simulation.md: [simulate, simulated]
    protocol-simulation.md: [sim, sim_setup, sim_report, replica_model, quiet_model]
    linearizability.md: [check_linearizability, kv_model, register_model, explain]
    contract.md: [protocol, log_protocol, sealed, durable, log_store, memory_log]
    custom-policies.md: [check_storage, storage_report, storage_check_options, log_table]
    registers.md: [caspaxos::replicated_register, caspaxos::core, record_store, reply]
    elections.md: [election::node, election::ballot_leader, leadership, adapters::file_record]
    paxos.md: [paxos::acceptor, paxos::proposer, paxos::learner, paxos::single_decree]
    raft-implementation.md: [raft::core, raft::with, raft::options]

hooks: [docs/.site/hooks.py]
plugins:
  - search
markdown_extensions:
  - admonition
  - tables
  - toc:
      permalink: true
      toc_depth: 3
  - pymdownx.highlight:
      pygments_lang_class: true # for site.css
  - pymdownx.superfences
