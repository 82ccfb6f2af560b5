# One test a module, of every tests/<module>/*_test.cpp: to add a test, write the file. Modules that use the
# same templates share a program, `synod-test-<group>`; any other has its own, `synod-test-<module>`.
# The tag `[tests/<module>]` chooses the cases in the files of one module.

set(SYNOD_TESTS "plain;modules;programs;heavy" CACHE STRING
  "Which: plain (without Catch2), modules (of the library), programs (of server, proxy, charts and backends), \
heavy (the longest cases, and the pages' code), searches (by simulation)")
option(SYNOD_TESTS_MUTANTS "Tests of some modules once more under known wrong rules" OFF)
option(SYNOD_TESTS_IN_GROUPS "Modules share programs: much faster for all of them, slower for one" ON)
option(SYNOD_TESTS_UNITS "Compile the test files of a program as one translation unit" ON)
set(SYNOD_TEST_FILES "" CACHE STRING "Test files that also get a program each, as tests/MODULE/NAME_test.cpp")
option(SYNOD_TESTS_WITHOUT_CATCH "The same as SYNOD_TESTS=plain" OFF)
if(SYNOD_TESTS_WITHOUT_CATCH)
  set(SYNOD_TESTS plain)
endif()

if("plain" IN_LIST SYNOD_TESTS)
  include(synod-plain-tests.cmake)
  get_directory_property(plain_tests TESTS)
  set_property(TEST ${plain_tests} APPEND PROPERTY LABELS extra) # what only ./dev test --all runs
endif()
include(synod-searches.cmake)
if(NOT "modules" IN_LIST SYNOD_TESTS)
  return()
endif()
include(synod-test-units.cmake)
set(mutants $<$<BOOL:${SYNOD_TESTS_MUTANTS}>:SYNOD_MUTANTS=1>)

# tests/support/catch.hpp and our main serve Catch2 v2 and v3.
find_package(Catch2 REQUIRED)

# Main unit and precompiled header, shared by all modules: a unit drops from 1 s to 0.1 s.
add_library(synod-test-main OBJECT support/main.cpp support/testdata.cpp)
target_link_libraries(synod-test-main PUBLIC synod::synod Catch2::Catch2)
target_include_directories(synod-test-main PUBLIC "${PROJECT_SOURCE_DIR}")
target_compile_definitions(synod-test-main PUBLIC ${mutants})
if(Catch2_VERSION_MAJOR EQUAL 2)
  target_compile_definitions(synod-test-main PUBLIC SYNOD_CATCH_V2)
endif()
target_precompile_headers(synod-test-main PRIVATE support/catch.hpp)
set_source_files_properties(support/main.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
set_source_files_properties(support/testdata.cpp PROPERTIES
  COMPILE_DEFINITIONS SYNOD_TESTDATA="${PROJECT_SOURCE_DIR}/../shared/testdata")

add_custom_target(synod-test-mutants) # the earlier name of the main that runs mutants
add_dependencies(synod-test-mutants synod-test-main)

# Where v2 is installed compiled, that is used. It has a main too, and the linker puts ours in its place.
if(Catch2_VERSION_MAJOR EQUAL 2 AND TARGET Catch2::Catch2WithMain AND LINUX AND NOT CMAKE_CXX_FLAGS MATCHES "-stdlib=libc")
  target_link_libraries(synod-test-main PUBLIC Catch2::Catch2WithMain)
  target_link_options(synod-test-main PUBLIC LINKER:--wrap=main)
  set_source_files_properties(support/main.cpp PROPERTIES COMPILE_DEFINITIONS SYNOD_WRAPS_MAIN)
endif()

set(library synod::synod)
if(TARGET synod::ranges)
  list(APPEND library synod::ranges)
endif()

# synod_group(<group> <module> ...). A module runs all cases of the program but those of the other modules,
# so that none is left out, in whatever file it stands.
set(durable_logs "file_log|adapters_rocksdb") # the cases of their laws stand in tests/support
macro(synod_group group)
  if(SYNOD_TESTS_IN_GROUPS)
    foreach(module ${ARGN})
      set(program_of_${module} synod-test-${group})
      set(others ${ARGN})
      if("${ARGN}" MATCHES "${durable_logs}" AND NOT module MATCHES "${durable_logs}")
        list(APPEND others support)
      endif()
      list(REMOVE_ITEM others ${module})
      list(JOIN others "]~[tests/" others)
      set(cases_of_${module} "~[tests/${others}]")
    endforeach()
  endif()
endmacro()
set(programs plot proxy server) # these test code in apps/, not the library
# The names of cases, and those in the modules' own headers, must differ within a group.
synod_group(machines machine primary service sim)
synod_group(network adapters_asio file_log service_tcp tls)
synod_group(parts balance check hash net reflect resilience support)
synod_group(programs ${programs})
synod_group(protocols caspaxos consensus election multi_paxos paxos raft zab)
synod_group(quorums quorum quorum_analysis quorum_expression)
synod_group(replicas adapters_rocksdb replica store)
synod_group(shards shard shard_tcp)

# The parts of the compiled library that a module uses. The others are header-only.
set(parts_of_backends node local_cluster coordination)
set(parts_of_admin node sharded coordination)
set(parts_of_coordination local_cluster coordination)
set(parts_of_disk node)
set(parts_of_service local_cluster coordination_handles)
set(parts_of_service_tcp node)
set(parts_of_shard sharded coordination_handles)
set(parts_of_shard_tcp sharded coordination_handles)
set(parts_of_tls node)
# Files that share a further translation unit of their program, so that a change recompiles less.
set(units_of_backends REMOTE)
set(units_of_shard STORE LOG LOAD)
set(units_of_shard_tcp STORE)
set(files_of_STORE "/(kv_|released_handshakes|stored_formats)") # only these include coordination
set(files_of_LOG "/log_")
set(files_of_REMOTE "/remote_")
set(files_of_LOAD "/load_")

# These take longest, and mostly wait: every other case runs in a second process.
set(in_two_halves adapters_rocksdb backends service_tcp)

# synod_test(NAME <module> SOURCES <a_test.cpp> ... [LIBS <target> ...])
function(synod_test)
  cmake_parse_arguments(PARSE_ARGV 0 arg "" "NAME" "SOURCES;LIBS")
  set(target ${program_of_${arg_NAME}})
  if(NOT TARGET ${target})
    add_executable(${target})
    target_link_libraries(${target} PRIVATE synod-test-main ${library})
    target_precompile_headers(${target} REUSE_FROM synod-test-main)
  endif()
  target_link_libraries(${target} PRIVATE ${arg_LIBS})
  foreach(part IN LISTS parts_of_${arg_NAME})
    target_link_libraries(${target} PRIVATE $<TARGET_NAME_IF_EXISTS:synod-library-${part}>)
  endforeach()
  if(NOT TARGET synod-test-${arg_NAME})
    synod_program_alias(synod-test-${arg_NAME} ${target})
  endif()
  add_custom_target(synod-test-${arg_NAME}-mutants)
  add_dependencies(synod-test-${arg_NAME}-mutants ${target})
  set(together ${arg_SOURCES})
  foreach(unit IN LISTS units_of_${arg_NAME})
    set(apart ${arg_SOURCES})
    list(FILTER apart INCLUDE REGEX "${files_of_${unit}}")
    list(REMOVE_ITEM together ${apart})
    synod_test_sources(${target} ${unit} ${apart})
  endforeach()
  synod_test_sources(${target} UNIT ${together})
  synod_test_files_alone(${target} ${arg_SOURCES})
  set(cases "${cases_of_${arg_NAME}}~[.]~[heavy]")
  set(names ${arg_NAME})
  if(arg_NAME IN_LIST in_two_halves)
    add_test(NAME ${arg_NAME}.odd COMMAND ${target} "${cases}[odd]")
    list(APPEND names ${arg_NAME}.odd)
    string(APPEND cases "~[odd]")
  endif()
  add_test(NAME ${arg_NAME} COMMAND ${target} "${cases}")
  set_tests_properties(${names} PROPERTIES TIMEOUT 600 LABELS module)
  if(arg_NAME IN_LIST programs)
    set_property(TEST ${names} APPEND PROPERTY LABELS extra)
  endif()

  # Cases with the tag [heavy] look at millions of things, and are a test of their own.
  foreach(file IN LISTS arg_SOURCES)
    file(STRINGS "${file}" heavy LIMIT_COUNT 1 REGEX "\\[heavy\\]")
    if(heavy AND "heavy" IN_LIST SYNOD_TESTS)
      add_test(NAME ${arg_NAME}.heavy COMMAND ${target} "${cases_of_${arg_NAME}}~[.][heavy]")
      set_tests_properties(${arg_NAME}.heavy PROPERTIES TIMEOUT 600 LABELS extra)
      break()
    endif()
  endforeach()
endfunction()

file(GLOB tests CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" */*_test.cpp)
set(modules ${tests})
list(TRANSFORM modules REPLACE "/.*" "")
list(PREPEND modules shard backends coordination machine adapters_asio raft ring) # their units are the largest, and begin first
list(REMOVE_DUPLICATES modules)
if(NOT "programs" IN_LIST SYNOD_TESTS)
  list(REMOVE_ITEM modules backends ${programs})
endif()
foreach(module IN LISTS modules)
  if(NOT program_of_${module})
    set(program_of_${module} synod-test-${module})
  endif()
  set(sources ${tests})
  list(FILTER sources INCLUDE REGEX "^${module}/")
  if(module STREQUAL "server") # the parts of apps/server that need no disk
    if(NOT SYNOD_MISSING_server)
      synod_test(NAME server SOURCES ${sources} LIBS synod::asio synod::tls CLI11::CLI11 synod-found::crypt
        synod-found::lua)
      synod_test_example(${program_of_server} server WITHOUT main make_service)
      synod_test_example(${program_of_server} daemon WITHOUT data_directory node_process)
      if(NOT SYNOD_TESTS_IN_GROUPS) # otherwise plot adds it
        synod_test_example(${program_of_server} text)
      endif()
    else()
      message(STATUS "synod: leaving out the tests of the server; missing: ${SYNOD_MISSING_server}")
    endif()
  elseif(module STREQUAL "proxy")
    if(TARGET synod::asio)
      synod_test(NAME proxy SOURCES ${sources} LIBS synod::asio)
      synod_test_example(${program_of_proxy} proxy WITHOUT main demo)
    else()
      message(STATUS "synod: no synod::asio, so no tests of proxy")
    endif()
  elseif(module STREQUAL "plot") # the charts of the tools
    synod_test(NAME plot SOURCES ${sources})
    synod_test_example(${program_of_plot} plot)
    synod_test_example(${program_of_plot} text)
  elseif(module STREQUAL "service_tcp" AND NOT TARGET synod::asio)
    message(STATUS "synod: no synod::asio, so no tests of services")
  elseif(module STREQUAL "service_tcp")
    synod_test(NAME service_tcp SOURCES ${sources} LIBS synod::asio)
  elseif(module MATCHES "^(shard|admin$)")
    if(TARGET synod::asio AND TARGET synod::tls)
      synod_test(NAME ${module} SOURCES ${sources} LIBS synod::tls synod::asio)
    else()
      message(STATUS "synod: the tests of ${module} need synod::asio and synod::tls")
    endif()
  elseif(module STREQUAL "backends") # starts real servers: see backends/servers.hpp
    find_program(SYNOD_PATH_OF_ETCD etcd)
    find_program(SYNOD_PATH_OF_ETCDCTL etcdctl)
    find_program(SYNOD_PATH_OF_REDIS redis-server)
    if(TARGET synod::etcd AND TARGET synod::redis AND TARGET synod::tls AND TARGET synod::asio
        AND SYNOD_PATH_OF_ETCD AND SYNOD_PATH_OF_ETCDCTL AND SYNOD_PATH_OF_REDIS)
      set(remote synod::zookeeper synod::consul synod::kubernetes)
      if(TARGET synod::zookeeper AND TARGET synod::consul AND TARGET synod::kubernetes)
        include(backends/servers/targets.cmake)
      else()
        message(STATUS "synod: leaving out the tests of ZooKeeper, Consul and Kubernetes; they need those components")
        list(FILTER sources EXCLUDE REGEX "${files_of_REMOTE}")
        set(remote "")
      endif()
      synod_test(NAME backends SOURCES ${sources} LIBS synod::etcd synod::redis synod::tls synod::asio ${remote})
      set_property(TARGET synod-test-backends APPEND PROPERTY UNIT_EXAMPLES
        "#include \"tests/backends/engine.cpp\"" "#include \"tests/backends/synod_engine.cpp\"")
      set_property(TEST backends backends.odd APPEND PROPERTY LABELS extra)
      # gRPC's compiler flags invalidate the shared precompiled header.
      set_target_properties(synod-test-backends PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
    else()
      message(STATUS "synod: leaving out the tests of backends; they need the components etcd, redis, "
        "tls and asio, and the programs etcd, etcdctl and redis-server")
    endif()
  elseif(module STREQUAL "disk")
    find_package(SQLite3 QUIET)
    if(TARGET synod::asio AND TARGET synod::rocksdb AND TARGET SQLite::SQLite3)
      synod_test(NAME disk SOURCES ${sources} LIBS synod::asio synod::rocksdb SQLite::SQLite3)
    else()
      message(STATUS "synod: the tests of disk need synod::asio, synod::rocksdb and SQLite")
    endif()
  elseif(module STREQUAL "tls")
    if(TARGET synod::tls)
      synod_test(NAME tls SOURCES ${sources} LIBS synod::tls synod::asio)
    else()
      message(STATUS "synod: no synod::tls, so no tests of it")
    endif()
  elseif(module MATCHES "^adapters_(.*)$") # needs a component of its own
    if(TARGET synod::${CMAKE_MATCH_1})
      synod_test(NAME ${module} SOURCES ${sources} LIBS synod::${CMAKE_MATCH_1})
    else()
      message(STATUS "synod: no synod::${CMAKE_MATCH_1}, so no tests of ${module}")
    endif()
  else()
    synod_test(NAME ${module} SOURCES ${sources})
  endif()
endforeach()

# A module's tests once more, under each known wrong rule: every one of them must be noticed.
# synod_mutants(NAME <module> MUTANTS <id> ...)
function(synod_mutants)
  cmake_parse_arguments(PARSE_ARGV 0 arg "" "NAME" "MUTANTS")
  add_test(NAME ${arg_NAME}.mutants
    COMMAND ${program_of_${arg_NAME}} "${cases_of_${arg_NAME}}~[.]" --mutants ${arg_MUTANTS})
  set_tests_properties(${arg_NAME}.mutants PROPERTIES TIMEOUT 300 LABELS mutants)
endfunction()

if(SYNOD_TESTS_MUTANTS)
  synod_mutants(NAME raft MUTANTS
    R01 R02 R03 R04 R05 R06 R07 R08 R09 R10 R11 R12 R16 R17 R18 R19 R21 R22 R23 R26 R27 R29 R30
    OM01 OM02 OM03 OM12 Q04 full_windows_are_behind peers_keep_their_places waits_for_silent_successors
    changes_to_unsafe_quorums configures_twice confirms_old_terms follows_other_rules hands_over_early
    hands_over_to_the_dead leads_from_outside new_half_by_old_voters promotes_the_empty
    counts_on_who_never_replied
    demotes_before_commit leaves_joint_unasked votes_after_restart window_counts_no_bytes
    chunk_timeouts_stay_long hastens_in_vain pre_votes_without_members)
  synod_mutants(NAME balance MUTANTS
    dropped_permits_leak lb_all_begin_alike lb_change_begins_anew lb_decay_by_sample
    lb_failures_attract lb_failures_look_fast lb_last_of_equals lb_left_still_count
    lb_new_ones_starve lb_no_blackout lb_retries_at_the_same
    lb_ejected_for_all_its_time old_answers_uneject
    lb_panic_at_threshold lb_panic_despite_others lb_panic_wakes_drained lb_random_by_remainder
    lb_slow_start_once lb_ties_last_first lb_two_may_be_one lb_unknown_get_least)
  synod_mutants(NAME quorum MUTANTS
    Q03 Q04 R03 R11 fast_met_once lost_by_noes masking_by_plain_intersection second_thoughts_count
    strangers_vote ties_elect votes_out_forgotten weightless_groups_count witnesses_are_enough)
  synod_mutants(NAME ring MUTANTS
    Q01 Q02 ring_without_wrap ring_ignores_ties ring_erases_by_place ring_inserts_first
    ring_keeps_stale_lines ring_share_without_wrap
    anchor_forgets_the_order buckets_drawn_anew capacity_rounded_down copies_by_place
    copies_joined_by_target jump_back_keeps_the_draw
    jump_goes_too_far plan_ends_one_early rendezvous_tie_by_position room_before_counting
    thinned_without_wrap tokens_fall_to_successors zone_counted_twice
    rendezvous_trusts_estimates)
  synod_mutants(NAME paxos MUTANTS P01 P02 P03 P04 P05 P06)
  synod_mutants(NAME caspaxos MUTANTS
    cas_accepts_in_memory cas_changes_again cas_forgets_the_next cas_forgets_what_left
    cas_prepares_always cas_takes_old_lives cas_writes_no_reads
    cas_changes_the_last_value cas_erases_by_majority cas_hands_over_nothing cas_hands_over_to_the_dead
    cas_hears_other_ages cas_keeps_places cas_overlooks_absence cas_serves_old_epochs cas_skips_the_identity)
  synod_mutants(NAME election MUTANTS
    ble_answers_from_memory ble_deposes_leaders ble_forgets_ballots ble_hears_old_rounds
    ble_leads_unfollowed ble_leaves_some_behind
    lease_binds_nobody lease_forgets_promises lease_from_the_answer lease_never_ends
    lease_outlives_the_leader)
  synod_mutants(NAME multi_paxos MUTANTS
    P09 paxos_keeps_own_log paxos_leads_half_way paxos_longest_log
    paxos_promises_former_members paxos_shared_ballots zab_refuses_strangers)
  synod_mutants(NAME zab MUTANTS
    R06 R07 Z01 Z02 Z03 Z04 Z06 paxos_waits_for_losers zab_follows_the_stale zab_waits_in_vain)
  synod_mutants(NAME replica MUTANTS held_questions_sleep waits_for_old_leaders waits_for_the_impossible
    batches_overrun_the_writes reads_chase_the_time snapshots_ignore_transfers time_splits_batches
    every_step_applies_the_backlog reads_wait_for_lost_time transfers_pin_the_log
    leader_retains_no_log stays_ready_when_behind
    isolated_node_keeps_waiters snapshot_wakes_nobody)
  synod_mutants(NAME service MUTANTS calls_forget_attempts calls_leave_late_copies
    past_deadlines_stop_the_time
    answers_overtake orders_leave_late_copies orders_let_pass rounds_overlap sessions_begin_alike
    sessions_rest_for_ever OM13 protocol_proposed_once upgrade_forgets_learners upgrade_forgets_the_absent
    diverged_node_restarts minority_keeps_serving voter_changes_its_disk earlier_holders_count
      lagging_peers_reject_generations rejections_forget_attempts replay_hashes_every_marker
    cancelled_queries_stay held_query_blocks_its_order joins_at_stale_commit)
  synod_mutants(NAME resilience MUTANTS
    all_hosts_are_ejected attempts_outlive_the_call backoff_never_resets backoff_overflows
    bucket_forgets_parts bucket_overflows copies_are_free credits_never_expire
    deadline_lacks_the_interval ejections_end_together every_pause_counts fast_failures_are_fast
    first_heartbeats_are_ignored half_open_floods hedges_wait_after_a_failure leak_drifts
    limit_grows_unused losers_run_on mean_with_the_ejected minimum_rules_half_open old_calls_are_judged
    outliers_are_never_forgiven pauses_pass_the_deadline permit_returns_twice phi_is_infinite
    probes_get_stuck pushback_keeps_the_backoff refused_are_no_requests silences_are_samples
    strangers_are_suspects throttle_opens_at_half transition_is_no_probe variance_is_negative)
  if(TEST adapters_asio)
    synod_mutants(NAME adapters_asio MUTANTS
      any_protocol mixes_protocols
      call_answers_at_once calls_outlive_their_group events_interrupt losers_are_not_stopped)
  endif()
  if(TEST service_tcp)
    synod_mutants(NAME service_tcp MUTANTS
      recovery_begins_no_era era_skips_hooks
      OM07 appends_when_cut_off clients_of_any_machine compacts_at_every_start forgets_disks_of_newcomers
      founds_before_listening old_copies_start_again
      old_programs_join newcomers_get_retired_calls newcomers_start_once refusals_keep_the_address
      saves_faster_than_the_disk the_removed_ask_to_join waits_for_absent_newcomers wrong_addresses_part_nodes
      growth_is_saved_in_place ignores_space_of_peers log_outgrows_the_disk)
  endif()
  if(TEST adapters_rocksdb)
    synod_mutants(NAME adapters_rocksdb MUTANTS rocksdb_cleans_a_replaced_directory)
  endif()
  if(TEST disk)
    synod_mutants(NAME disk MUTANTS
      commands_outrun_the_snapshot database_overtakes_the_log lease_ignores_drift load_precedes_the_snapshot
      load_forgets_held_commits
      stale_reads_ignore_the_index stub_precedes_the_sync successor_ignores_lease)
  endif()
  if(TEST admin)
    synod_mutants(NAME admin MUTANTS every_client_administers exit_keeps_leases quota_blocks_draining)
  endif()
  if(TEST tls)
    synod_mutants(NAME tls MUTANTS tls_clients_are_nodes tls_reads_files_once)
  endif()
  if(TEST proxy)
    synod_mutants(NAME proxy MUTANTS
      proxy_copies_hide_stalls proxy_refusals_are_attempts proxy_waits_for_the_restarted
      proxy_repeats_everything proxy_repeats_what_is_late proxy_avoids_the_recovered)
  endif()
  synod_mutants(NAME coordination MUTANTS
    queue_reuses_offsets leases_outlive_their_era
    forced_holder_keeps_its_lease greedy_client_blocks_others idle_handle_keeps_renewing outage_ends_the_wait
    outage_unlists_instances queue_drops_in_flight queue_groups_are_free queue_ignores_delay
    queue_retries_whole_batches
    anyone_may_unlock atomic_ignores_compares atomic_ignores_tokens counter_forgets_previous
    counter_ignores_version dead_waiter_gets_lock ended_lease_is_accepted failed_unlock_is_forgotten
    fence_admits_old_tokens guard_exits_before_release guard_ignores_loss instance_outlives_lease
    lease_counts_from_response lock_delay_is_ignored lock_handle_is_reentrant lock_queue_is_bypassed
    lock_tokens_restart lock_wait_is_unlimited lost_instance_stays_away named_counter_wraps
    new_holder_sleeps_on queue_accepts_gaps queue_accepts_old_epochs queue_appends_old_retries
    queue_counts_withdrawals queue_delivers_once_too_often queue_drops_silently queue_forgets_slower_groups
    queue_ignores_keys queue_ignores_the_holder queue_ignores_tickets queue_numbers_batches
    queue_reuses_epochs queue_settles_in_part queue_wakes_nobody renewals_accumulate
    repeated_acquire_queues_again store_allows_duplicates store_compacts_boundary store_count_obeys_limit
    store_idle_watch_falls_behind store_missing_value_is_empty store_no_op_takes_revision
    store_pages_read_latest store_progress_skips_events store_put_keeps_lease store_put_recreates
    store_reads_compacted store_watch_skips_compacted transact_misses_deletes transact_misses_puts
    transact_reads_latest transact_retries_unknown unknown_claim_is_kept waiter_never_withdraws
    watcher_splits_revisions
    store_event_shows_last_write store_strips_boundary_event woken_watch_rescans)
  if(TEST backends)
    synod_mutants(NAME backends MUTANTS
      claims_share_a_key deleted_waiter_gets_lock late_claim_is_accepted lost_addition_is_repeated
      nested_names_share_a_lock etcd_pages_read_latest etcd_repeats_lost_write etcd_watch_resumes_late
      etcd_ignores_restore
      redis_never_reclaims redis_resends_as_new redis_resends_without_session redis_waiter_never_withdraws)
    set_property(TEST backends.mutants APPEND PROPERTY LABELS extra)
  endif()
  if(TEST server)
    synod_mutants(NAME server MUTANTS
      lua_keeps_state redis_batch_ignores_quota redis_expiry_keeps_watch redis_limit_keeps_writes
      redis_watch_revives redis_write_keeps_watch)
  endif()
  if(TEST shard)
    synod_mutants(NAME shard MUTANTS
      follower_deletes_unknown_replica lost_request_counts_as_refused reverted_disk_votes
      wiped_disk_is_admitted move_promotes_before_catch_up move_reuses_generation move_trusts_stale_map
      move_undone_without_commit sharded_compares_lock_nothing sharded_ranges_lock_nothing
      sharded_store_ignores_cut sharded_store_never_locks sharded_store_skips_recheck shared_log_completes_early
      shared_log_completes_old_life shared_log_discards_before_copy_ends shared_log_discards_needed_batch
      shared_log_forgets_tombstones shared_log_keeps_stale_copy shared_log_pins_segments
      sleep_stops_replicated_time sleeper_ignores_lost_leader store_prepare_ignores_compares
      stuck_shard_takes_all_calls tombstone_is_ignored txn_collects_unacknowledged txn_commits_without_record
      txn_expiry_ignores_locks txn_forgets_outcome_early txn_ignores_locks txn_prepared_times_out
      txn_query_ignores_locks txn_resolve_does_not_fence txn_skips_read_validation txn_snapshot_drops_locks
      txn_unknown_is_aborted
      mesh_admits_older_program partial_limit_is_done shard_initial_state_is_local shard_load_keeps_sessions
      shard_load_skips_hooks shard_load_wakes_nobody sharded_restore_ignores_clock shards_upgrade_early
      stray_shards_keep_serving idle_shared_log_keeps_garbage proposals_ignore_space unclaimed_id_gets_replicas
      leader_trusts_lost_entries shared_log_keeps_erased_groups
      log_outgrows_the_disk diverged_replica_keeps_serving ready_without_majority
      shard_recovery_begins_no_era mesh_admits_lost_node machine_upgrades_early
      mesh_admits_older_machine shard_acts_by_own_version txn_runs_before_all_know
      commands_never_yield log_takes_all_commands renewals_wait_for_calls late_calls_are_sent
      queued_proposals_never_expire callers_never_back_off queries_never_yield deferred_queries_never_expire
      renewals_wait_for_the_log commands_starve_queries reads_chase_the_backlog first_groups_take_the_budget
      log_takes_all_bytes links_have_no_window heartbeats_wait_for_entries renewals_wait_for_the_link
      shard_renewals_wait_for_the_link chunks_in_flight_are_repeated chunks_wait_for_replies
      snapshot_rate_is_ignored bursts_start_large each_group_fills_a_window parts_overtake_commits
      large_responses_pile_up batches_never_overlap renewals_wait_for_other_groups)
  endif()
  synod_mutants(NAME store MUTANTS R24)
  synod_mutants(NAME file_log MUTANTS
    file_log_cuts_what_is_damaged file_log_follows_a_torn_switch file_log_needs_only_itself
    file_log_commits_ahead file_log_never_syncs file_log_reuses_files_too_early
    file_log_shows_unsynced_snapshots file_log_takes_part_for_all
    file_log_uses_untold_files file_log_writes_past_the_sync)
  synod_mutants(NAME check MUTANTS
    lin_first_part_decides lin_forgets_real_time lin_forgets_the_state lin_nothing_leads_back
    lin_open_never_happens lin_orders_ties lin_repeats_are_one lin_settles_untold
    lin_writes_only_look)
  synod_mutants(NAME machine MUTANTS
    initial_state_is_ignored era_keeps_sessions era_repeats_indexes upgrade_keeps_first_entries
    client_forgets_attempts client_leaves_late_copies
    frozen_deadlines_change frozen_tables_change frozen_values_change kv_refuses_ended_keys
    kv_compares_nothing kv_ends_one_command_late kv_keeps_what_has_no_life kv_keepttl_forgotten
    kv_outlives_its_deadline kv_overflow_wraps kv_removes_half kv_restores_longer_lifetimes
    kv_sets_what_is_there kv_shows_what_has_ended
    kv_ties_by_place kv_time_goes_back old_program_goes_on protocol_falls
    session_executes_again session_keeps_time_to_itself session_not_refreshed
    session_outlives_its_deadline session_recreated session_snapshot_lacks_replies
    session_time_goes_back session_window_too_wide sessions_end_by_id
    acts_by_own_version calls_before_all_know members_before_all_know snapshot_forgets_version
    amends_before_all_know amends_any_list retired_once_all_know upgrade_waits_for_nobody)
endif()

# What takes longest begins first.
foreach(long adapters_rocksdb adapters_rocksdb.odd service_tcp service_tcp.odd adapters_asio proxy ring tls
    backends backends.odd backends.mutants file_log.heavy ring.heavy service_tcp.mutants ring.mutants
    shard sim coordination)
  if(TEST ${long})
    set_tests_properties(${long} PROPERTIES COST 20)
  endif()
endforeach()

add_subdirectory(docs)
if("programs" IN_LIST SYNOD_TESTS)
  add_subdirectory(faults)
endif()
