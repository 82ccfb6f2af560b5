// SPDX-License-Identifier: BSL-1.0
// The process of `synodctl lock` that is not synodctl.
#pragma once

namespace synodctl {

/// Replaces this process with a shell. What is sent to synodctl by name, command line or executable
/// therefore misses it, but what is sent to the process group does not.
///
/// On `socket` it writes a line with the number of each signal that it gets, and "0" when it is
/// ready and in answer to each line. Once `socket` is closed, it waits for a line on `supervisor`.
/// If that is closed without one, it kills its descendants.
[[noreturn]] void become_sentinel(int socket, int supervisor);

}  // namespace synodctl
