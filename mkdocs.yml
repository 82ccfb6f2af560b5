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
      - comparisons.md
      - platforms.md
      - headers.md
  - Toolkit:
      - rings.md
      - placements.md
      - quorums.md
      - custom-policies.md
      - replica.md
      - without-a-log.md
      - load-balancing.md
      - resilience.md
  - Services:
      - getting-started.md
      - state-machines.md
      - service.md
      - calls.md
      - simulation.md
      - upgrading.md
      - leases.md
      - disk-machines.md
      - sharding.md
  - Coordination:
      - coordination.md
      - locks.md
      - store.md
      - queues.md
      - backends.md
      - custom-backends.md
  - Programs:
      - server.md
      - etcd-server.md
      - proxy.md
      - synodctl.md
      - tools.md
  - Operation:
      - deployment.md
      - operations.md
      - sharding-operations.md
      - backups.md
      - monitoring.md
      - security.md
      - capacity.md
      - data-safety.md
      - sharded-recovery.md
  - Reference:
      - options.md
      - errors.md
      - hooks.md
      - contract.md
      - reflection.md
      - stored-formats.md
      - log-stores.md
      - compatibility.md
      - glossary.md
      - benchmarks.md
      - cluster-benchmark.md
      - API by module: reference:index.html
  - Internals:
      - internals.md
      - contributing.md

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
    placements.md: [placement, rendezvous, jump, jump_back, anchor, maglev, thinned_ring, token_ring, movement, totals, bounded_loads, shared_loads, load_factor, load_place, ketama_ring, twemproxy_ring, nginx_ring, envoy_ring, envoy_maglev, static_ring]
    load-balancing.md: [load_balancer, hash_balancer, balancer, balancing_policy, call_permit, least_request, peak_ewma, aperture]
    quorums.md: [quorum_system, majority, tally, typed_tally, electorate, value_tally, tally_of, plurality, commit_index, membership, find_load, quorum_node, choose, quorum_expression, must_intersect, intersects]
    resilience.md: [resilient, circuit_breaker, retry_policy, retry_budget, hedging_policy, call_permit, adapters::async_call]
    security.md: [tls, service_options, client_options]
    service.md: [service, basic_service, service_options, service_tuning]
    calls.md: [replicated, reply, ordered, client, client_options]
    state-machines.md: [calls, context, part, cow_map, local_cluster]
    disk-machines.md: [disk_machine, disk_view, open_database, check_disk_machine, adopt_database, migration_step]
    leases.md: [lease, leased, lease_table, with_leases, fallible]
    coordination.md: [coordination::machine, coordination::machine_with, coordination::atomic, call_options, cancellation]
    locks.md: [coordination::mutex, coordination::shared_mutex, coordination::semaphore, coordination::lock_guard, coordination::fence, coordination::election, coordination::counter, coordination::registry]
    store.md: [coordination::store, coordination::transaction, coordination::watcher, coordination::store_machine, coordination::sharded_store]
    synodctl.md: [admin, service_status, coordination::admin, coordination::claim_info]
    queues.md: [coordination::queue, coordination::producer, coordination::consumer, coordination::topic_settings, coordination::retry_backoff, coordination::dead_letter_info, coordination::queue_machine]
    backends.md: [etcd_client, etcd_options, redis_client, redis_options, redis_sentinel, backend_tls, zookeeper_client, zookeeper_options, consul_client, consul_options, kubernetes_client, kubernetes_options]
    custom-backends.md: [backends::connection, backends::test_server, coordination::instance_feed]
    sharding.md: [sharded, sharded_service, sharded_client, sharded_cluster, sharded_options, transaction, keyed_call, transaction_limits]
    sharding-operations.md: [shard_admin, cluster_status]
    monitoring.md: [service_metrics, sharded_metrics, load_metrics]
    replica.md: [replica, replica_options, answer, outcome, replica_counters, turn_budget, state_machine, machine::sessions, machine::session_client, machine::kv, machine::counter, adapters::asio_transport, adapters::peer_options, adapters::peer_identity]
    reflection.md: [encode, decode, encode_frame, decode_frame, to_text, fingerprint, relabel]
    log-stores.md: [adapters::file_log, adapters::file_log_options, adapters::rocksdb_log, adapters::rocksdb_options]
    simulation.md: [simulate, simulated, check_linearizability, kv_model, register_model, explain, sim, sim_setup, sim_report, replica_model, quiet_model]
    contract.md: [protocol, log_protocol, sealed, durable, log_store, memory_log]
    custom-policies.md: [check_storage, storage_report, storage_check_options, log_table, indexed_log]
    without-a-log.md: [caspaxos::replicated_register, caspaxos::core, record_store, reply, election::node, election::ballot_leader, leadership, adapters::file_record, paxos::acceptor, paxos::proposer, paxos::learner, paxos::single_decree]
    internals.md: [raft::core, raft::with, raft::options]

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
