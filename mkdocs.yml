site_name: synod
site_description: The algorithms distributed systems are built from, header-only, C++20
docs_dir: docs
site_dir: build/docs
use_directory_urls: false

# Every page stands here; one that does not fails the build (docs/.site/hooks.py).
nav:
  - Start:
      - What synod is: index.md
      - Getting started: getting-started.md
      - Installation: installation.md
      - Platforms: platforms.md
      - Features and limits: features.md
      - When something goes wrong: errors.md
      - Glossary: glossary.md
  - Guides:
      - Place keys on nodes:
          - Rings: rings.md
          - Which placement to choose: placements.md
          - Even shares: balance.md
          - Bounded loads: bounded-loads.md
          - Layouts of other systems: ring-layouts.md
      - Pick a backend:
          - Load balancing: load-balancing.md
          - synod-proxy: proxy.md
      - Count votes:
          - Quorums: quorums.md
          - Expressions and proofs: quorum-expressions.md
      - Survive faults:
          - Resilience: resilience.md
          - Compared with Envoy, Finagle and others: policies-compared.md
      - Replicate state:
          - Replicate a struct: typed-machines.md
          - A service in ten minutes: service.md
          - TLS: tls.md
          - Data safety: data-safety.md
          - Divergence: divergence.md
          - Quotas and limits: limits.md
          - Backups: backups.md
          - A lock, a leader, a queue, a limit: recipes.md
          - One value, without a log: registers.md
          - A leader, without a log: elections.md
          - Upgrade a running service: upgrading.md
          - From braft, NuRaft or openraft: from-other-libraries.md
          - State machines: machines.md
          - Running a replica: replica.md
          - Describing your structs: reflection.md
          - Log on plain files: file-log.md
          - Log on RocksDB: adapters-rocksdb.md
          - Stored formats: stored-formats.md
          - Transport on Boost.Asio: adapters-asio.md
      - Run the server:
          - synod-server: server.md
          - Running it for years: operations.md
          - A lock with SET NX: everyday-lock.md
          - Compared with Redis and etcd: compared-with-redis-and-etcd.md
      - Test your system:
          - Simulation: simulation.md
          - Linearizability: linearizability.md
  - Reference:
      - Command-line tools: tools.md
      - Tool input and output: tool-files.md
      - Compatibility: compatibility.md
      - API, by module: reference:index.html
      - Benchmarks: benchmarks.md
      - Cluster benchmark: cluster-benchmark.md
  - Internals:
      - How it works:
          - One command, end to end: one-command.md
          - Cores and hosts: contract.md
          - Custom policies: custom-policies.md
          - Raft, beside the paper: raft-beside-the-paper.md
          - Raft in a server: raft-in-a-server.md
          - Raft, Paxos or Zab: protocols.md
          - Protocols compared: protocols-compared.md
          - Paxos, role by role: paxos.md
          - Paxos and Zab, beside the papers: paxos-and-zab-beside-the-papers.md
      - How it is tested:
          - Fault tests: fault-tests.md
          - Node simulation: node-simulation.md
      - Contributing: contributing.md
      - Why it is so:
          - Decisions:
              - 0001 Payload beside the message: decisions/0001-payload-named-beside-the-message.md
              - 0002 What is committed agrees: decisions/0002-what-is-committed-agrees.md
              - 0003 The state_machine concept: decisions/0003-state-machine-is-the-concept.md
              - 0004 The in-flight window: decisions/0004-window-counted-in-entries.md
              - 0005 One configuration in the core: decisions/0005-one-configuration-in-the-core.md
              - 0006 Memory shared by rings: decisions/0006-rings-share-memory-of-their-own.md
              - 0007 The base of a storage: decisions/0007-a-storage-names-its-base.md
              - 0008 One cache line finds the owner: decisions/0008-one-line-finds-the-owner.md
              - 0009 Anchors on JumpBackHash: decisions/0009-anchors-on-jump-back.md
              - 0010 Who answers waiting clients: decisions/0010-who-waits-is-told-by-the-replica.md
              - 0011 What a 1 KiB core keeps: decisions/0011-what-a-core-of-1-kib-keeps.md
              - 0012 Runs are read in pieces: decisions/0012-a-run-is-read-in-pieces.md
              - 0013 Virtual nodes are drawn: decisions/0013-virtual-nodes-are-drawn.md
              - 0014 What has no answer yet: decisions/0014-what-has-no-answer-yet.md
              - 0015 A version is agreed: decisions/0015-a-version-is-agreed.md
              - 0016 A thread writes the log: decisions/0016-a-thread-writes-the-log.md
              - 0017 A change of members is a plan in the log: decisions/0017-a-change-of-members-is-a-plan-in-the-log.md
              - 0018 What is new between nodes waits until all of them know it: decisions/0018-new-protocols-wait-for-all.md
              - 0019 A newcomer asks: decisions/0019-a-newcomer-asks.md
              - 0020 An order goes in rounds: decisions/0020-an-order-goes-in-rounds.md
              - 0021 A frozen view shares segments: decisions/0021-a-frozen-view-shares-segments.md
              - 0022 A register has epochs: decisions/0022-a-register-has-epochs.md
              - 0023 Three protocols share phase 2: decisions/0023-three-protocols-share-phase-two.md
              - 0024 The layers, and who hosts a core: decisions/0024-the-layers-and-who-hosts-a-core.md
              - 0025 Disks identify a new cluster: decisions/0025-disks-identify-a-new-cluster.md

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
    errors.md: [result, error, errc, contract_violation, set_contract_handler]
    rings.md: [hash_ring, basic_hash_ring, numbered_hash_ring, plan, ring_share, spread]
    placements.md: [placement, rendezvous, jump, jump_back, anchor, maglev]
    balance.md: [thinned_ring, token_ring, movement, totals]
    bounded-loads.md: [bounded_loads, load_factor, load_place]
    ring-layouts.md: [ketama_ring, envoy_ring, envoy_maglev, static_ring]
    load-balancing.md: [load_balancer, hash_balancer, balancer, balancing_policy, call_permit, least_request, peak_ewma, aperture]
    quorums.md: [quorum_system, majority, tally, plurality, commit_index, membership, find_load]
    quorum-expressions.md: [quorum_node, choose, quorum_expression, must_intersect, intersects]
    resilience.md: [resilient, circuit_breaker, retry_policy, retry_budget, hedging_policy, call_permit, adapters::async_call]
    machines.md: [state_machine, machine::sessions, machine::session_client, machine::kv, machine::counter]
    tls.md: [tls, service_options, client_options]
    service.md: [service, basic_service, client, replicated, ordered, reply, service_tuning, service_options, client_options]
    replica.md: [replica, replica_options, answer, outcome, replica_counters]
    reflection.md: [encode, decode, encode_frame, decode_frame, to_text, fingerprint, relabel]
    file-log.md: [adapters::file_log, adapters::file_log_options]
    adapters-rocksdb.md: [adapters::rocksdb_log, adapters::rocksdb_options]
    adapters-asio.md: [adapters::asio_transport, adapters::peer_options, adapters::peer_identity]
    simulation.md: [simulate, simulated, sim, sim_setup, sim_report, replica_model, quiet_model]
    linearizability.md: [check_linearizability, kv_model, register_model, explain]
    contract.md: [protocol, log_protocol, sealed, durable, log_store, memory_log]
    custom-policies.md: [check_storage, storage_report, storage_check_options, log_table]
    registers.md: [caspaxos::replicated_register, caspaxos::core, record_store, reply]
    elections.md: [election::node, election::ballot_leader, leadership, adapters::file_record]
    paxos.md: [paxos::acceptor, paxos::proposer, paxos::learner, paxos::single_decree]
    raft-in-a-server.md: [raft::core, raft::with, raft::options]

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
