// SPDX-License-Identifier: BSL-1.0
// The state machines of coordination and the lease table.
#pragma once

#include "synod/coordination/detail/counter_machine.ipp"
#include "synod/coordination/detail/lock_machine.ipp"
#include "synod/coordination/detail/machine.ipp"
#include "synod/coordination/detail/queue_administration.ipp"
#include "synod/coordination/detail/queue_group.ipp"
#include "synod/coordination/detail/queue_machine.ipp"
#include "synod/coordination/detail/queue_producers.ipp"
#include "synod/coordination/detail/queue_topic.ipp"
#include "synod/coordination/detail/registry_machine.ipp"
#include "synod/coordination/detail/store_compaction.ipp"
#include "synod/coordination/detail/store_machine.ipp"
#include "synod/coordination/detail/store_versions.ipp"
#include "synod/machine/detail/lease_table.ipp"
