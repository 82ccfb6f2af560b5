// SPDX-License-Identifier: BSL-1.0
// Machines of typed commands, and a cluster of them in one process.
#pragma once

// First, so that its errors list few headers.
#include "synod/machine/detail/machine_hooks.hpp"

#include "synod/base/reply.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/service/local_cluster.hpp"
