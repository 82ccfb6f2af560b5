// SPDX-License-Identifier: BSL-1.0
// The nodes of all local clusters.
#pragma once

#include "synod/service/detail/local_nodes.ipp"
