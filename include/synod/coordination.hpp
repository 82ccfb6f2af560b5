// SPDX-License-Identifier: BSL-1.0
// Locks, elections, counters, a service registry, a transactional store and queues. Also include
// service.hpp, client.hpp or local_cluster.hpp.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/result.hpp"  // first, which shortens its compile errors
#include "synod/coordination/admin.hpp"
#include "synod/coordination/counter.hpp"
#include "synod/coordination/election.hpp"
#include "synod/coordination/fence.hpp"
#include "synod/coordination/instance_feed.hpp"
#include "synod/coordination/live_balancer.hpp"
#include "synod/coordination/live_ring.hpp"
#include "synod/coordination/machine.hpp"
#include "synod/coordination/mutex.hpp"
#include "synod/coordination/queue.hpp"
#include "synod/coordination/registry.hpp"
#include "synod/coordination/semaphore.hpp"
#include "synod/coordination/store.hpp"
#include "synod/service/leased.hpp"
#include "synod/service/pages.hpp"

#include "synod/base/detail/restore_macros.inc"
