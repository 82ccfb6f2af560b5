// SPDX-License-Identifier: BSL-1.0
// The main header of quorums: who must agree, whether they have, and how far.
//
// Headers of their own, because they cost the compiler more: quorum/membership.hpp (who belongs to
// a group, and how that changes), quorum/value_tally.hpp (votes for values, by any number of
// voters), quorum/quorum_expression.hpp (systems from text), and what analyses systems or needs
// Boost.Hana.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/quorum/byzantine.hpp"
#include "synod/quorum/commit_index.hpp"
#include "synod/quorum/fast.hpp"
#include "synod/quorum/flexible.hpp"
#include "synod/quorum/grid.hpp"
#include "synod/quorum/hierarchy.hpp"
#include "synod/quorum/joint.hpp"
#include "synod/quorum/majority.hpp"
#include "synod/quorum/named_tally.hpp"
#include "synod/quorum/plurality.hpp"
#include "synod/quorum/system.hpp"
#include "synod/quorum/tally.hpp"
#include "synod/quorum/threshold.hpp"
#include "synod/quorum/voter_set.hpp"
#include "synod/quorum/weighted.hpp"
#include "synod/quorum/witness.hpp"

// Last, so that an error in a tally does not name it.
#include "synod/quorum/detail/print.hpp"

#include "synod/base/detail/restore_macros.inc"
