// SPDX-License-Identifier: BSL-1.0
// The main header of reflection: a struct described once has a codec, equality, a fingerprint, a
// printed form and can be relabelled.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/reflect/decode.hpp"
#include "synod/reflect/detail/base_types.hpp"
#include "synod/reflect/detail/shape.hpp"
#include "synod/reflect/encode.hpp"
#include "synod/reflect/equality.hpp"
#include "synod/reflect/fingerprint.hpp"
#include "synod/reflect/frame.hpp"
#include "synod/reflect/members.hpp"
#include "synod/reflect/print.hpp"
#include "synod/reflect/relabel.hpp"

#include "synod/base/detail/restore_macros.inc"
