// SPDX-License-Identifier: BSL-1.0
// The nodes of all local clusters.
#pragma once

#include "synod/runtime/plain/local_nodes.ipp"
