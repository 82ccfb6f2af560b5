// SPDX-License-Identifier: BSL-1.0
// Headers that use files or processes include this first and are empty on other systems, so that
// the user sees one error.
#pragma once

#if defined(__linux__) || defined(__APPLE__)
#define SYNOD_SUPPORTED_SYSTEM 1
#else
#define SYNOD_SUPPORTED_SYSTEM 0
#error "synod: services, clients and file logs need Linux or macOS; see docs/platforms.md"
#endif
