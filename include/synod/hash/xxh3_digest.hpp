// SPDX-License-Identifier: BSL-1.0
// Forwards to the private copy of xxHash, which has `xxh3_stream`.
#pragma once

#include "synod/hash/detail/private_xxhash.hpp"
