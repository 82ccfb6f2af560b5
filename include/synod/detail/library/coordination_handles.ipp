// SPDX-License-Identifier: BSL-1.0
// The handles of coordination and leases.
#pragma once

#include "synod/coordination/detail/counter_backend.ipp"
#include "synod/coordination/detail/election.ipp"
#include "synod/coordination/detail/held_claim.ipp"
#include "synod/coordination/detail/instance_feed.ipp"
#include "synod/coordination/detail/lease_source.ipp"
#include "synod/coordination/detail/live_ring.ipp"
#include "synod/coordination/detail/lock_backend.ipp"
#include "synod/coordination/detail/named_lock.ipp"
#include "synod/coordination/detail/queue_client.ipp"
#include "synod/coordination/detail/registrar.ipp"
#include "synod/coordination/detail/registry.ipp"
#include "synod/coordination/detail/registry_backend.ipp"
#include "synod/coordination/detail/store.ipp"
#include "synod/coordination/detail/store_backend.ipp"
#include "synod/coordination/detail/store_paging.ipp"
#include "synod/coordination/detail/store_transact.ipp"
#include "synod/coordination/detail/transaction.ipp"
#include "synod/coordination/detail/watcher.ipp"
#include "synod/service/detail/lease.ipp"
#include "synod/service/detail/lease_keeper.ipp"
