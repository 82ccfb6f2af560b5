// SPDX-License-Identifier: BSL-1.0
// What synod-etcd does with each of etcd's flags.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "apps/etcd/machine.hpp"
#include "apps/etcd/transport_limits.hpp"

namespace synod_etcd {

enum class flag_use : std::uint8_t {
  translated,   ///< by `etcd_flags.cpp`
  renamed,      ///< to the native option in `text`
  tuning,       ///< ignored with a warning
  unsupported,  ///< rejected, also as a variable, with `text` as the advice
};

struct etcd_flag {
  std::string_view name;
  flag_use use;
  bool is_switch = false;  ///< it takes no separate value
  std::string_view text{};
  std::string_view harmless{};  ///< a value that asks for nothing, besides "" and "false"
  std::uint64_t maximum = 0;    ///< a larger number is lowered to it, with a warning; 0: none
};

// clang-format off
inline constexpr auto etcd_flags = std::to_array<etcd_flag>({
    {"name", flag_use::translated},
    {"initial-cluster", flag_use::translated},
    {"initial-cluster-state", flag_use::translated},
    {"initial-advertise-peer-urls", flag_use::translated},
    {"listen-peer-urls", flag_use::translated},
    {"listen-client-urls", flag_use::translated},
    {"advertise-client-urls", flag_use::translated},
    {"listen-metrics-urls", flag_use::translated},
    {"cert-file", flag_use::translated},
    {"key-file", flag_use::translated},
    {"trusted-ca-file", flag_use::translated},
    {"peer-cert-file", flag_use::translated},
    {"peer-key-file", flag_use::translated},
    {"peer-trusted-ca-file", flag_use::translated},
    {"peer-cert-allowed-cn", flag_use::translated},
    {"peer-cert-allowed-hostname", flag_use::translated},
    {"host-whitelist", flag_use::translated},
    {"quota-backend-bytes", flag_use::translated},
    {"watch-progress-notify-interval", flag_use::translated},
    {"log-level", flag_use::translated},
    {"tls-min-version", flag_use::translated},
    {"client-cert-auth", flag_use::translated, true},
    {"peer-client-cert-auth", flag_use::translated, true},
    {"data-dir", flag_use::renamed, false, "--data"},
    {"initial-cluster-token", flag_use::renamed, false, "--cluster"},
    {"heartbeat-interval", flag_use::renamed, false, "--heartbeat-ms"},
    {"election-timeout", flag_use::renamed, false, "--election-timeout-ms"},
    {"snapshot-count", flag_use::renamed, false, "--snapshot-entries"},
    {"snapshot-catchup-entries", flag_use::renamed, false, "--keep-entries"},
    {"auto-compaction-mode", flag_use::renamed, false, "--auto-compaction-mode"},
    {"auto-compaction-retention", flag_use::renamed, false, "--auto-compaction-retention"},
    {"max-request-bytes", flag_use::renamed, false, "--max-request-bytes", "", max_item_bytes},
    {"max-txn-ops", flag_use::renamed, false, "--max-txn-ops", "", max_txn_operations},
    {"max-concurrent-streams", flag_use::renamed, false, "--max-concurrent-streams", "", max_concurrent_streams},
    {"backend-batch-interval", flag_use::tuning},
    {"backend-batch-limit", flag_use::tuning},
    {"backend-bbolt-freelist-type", flag_use::tuning},
    {"bootstrap-defrag-threshold-megabytes", flag_use::tuning},
    {"compact-hash-check-time", flag_use::tuning},
    {"compaction-batch-limit", flag_use::tuning},
    {"compaction-sleep-interval", flag_use::tuning},
    {"corrupt-check-time", flag_use::tuning},
    {"downgrade-check-time", flag_use::tuning},
    {"feature-gates", flag_use::tuning},
    {"grpc-keepalive-interval", flag_use::tuning},
    {"grpc-keepalive-min-time", flag_use::tuning},
    {"grpc-keepalive-timeout", flag_use::tuning},
    {"log-format", flag_use::tuning},
    {"log-outputs", flag_use::tuning},
    {"log-package-levels", flag_use::tuning},
    {"log-rotation-config-json", flag_use::tuning},
    {"logger", flag_use::tuning},
    {"max-learners", flag_use::tuning},
    {"max-snapshots", flag_use::tuning},
    {"max-wals", flag_use::tuning},
    {"metrics", flag_use::tuning},
    {"raft-read-timeout", flag_use::tuning},
    {"raft-write-timeout", flag_use::tuning},
    {"v2-deprecation", flag_use::tuning},
    {"warning-apply-duration", flag_use::tuning},
    {"warning-unary-request-duration", flag_use::tuning},
    {"compact-hash-check-enabled", flag_use::tuning, true},
    {"debug", flag_use::tuning, true},
    {"enable-grpc-gateway", flag_use::tuning, true},
    {"enable-lease-checkpoint", flag_use::tuning, true},
    {"enable-lease-checkpoint-persist", flag_use::tuning, true},
    {"enable-log-rotation", flag_use::tuning, true},
    {"enable-pprof", flag_use::tuning, true},
    {"initial-corrupt-check", flag_use::tuning, true},
    {"initial-election-tick-advance", flag_use::tuning, true},
    {"memory-mlock", flag_use::tuning, true},
    {"pre-vote", flag_use::tuning, true},
    {"socket-reuse-address", flag_use::tuning, true},
    {"socket-reuse-port", flag_use::tuning, true},
    {"strict-reconfig-check", flag_use::tuning, true},
    {"unsafe-no-fsync", flag_use::tuning, true},
    // These refine features that are absent, or whose main flag is rejected.
    {"auth-token-ttl", flag_use::tuning},
    {"bcrypt-cost", flag_use::tuning},
    {"discovery-cacert", flag_use::tuning},
    {"discovery-cert", flag_use::tuning},
    {"discovery-dial-timeout", flag_use::tuning},
    {"discovery-fallback", flag_use::tuning},
    {"discovery-keepalive-time", flag_use::tuning},
    {"discovery-keepalive-timeout", flag_use::tuning},
    {"discovery-key", flag_use::tuning},
    {"discovery-password", flag_use::tuning},
    {"discovery-proxy", flag_use::tuning},
    {"discovery-request-timeout", flag_use::tuning},
    {"discovery-srv-name", flag_use::tuning},
    {"discovery-user", flag_use::tuning},
    {"distributed-tracing-address", flag_use::tuning},
    {"distributed-tracing-instance-id", flag_use::tuning},
    {"distributed-tracing-sampling-rate", flag_use::tuning},
    {"distributed-tracing-service-name", flag_use::tuning},
    {"proxy-dial-timeout", flag_use::tuning},
    {"proxy-failure-wait", flag_use::tuning},
    {"proxy-read-timeout", flag_use::tuning},
    {"proxy-refresh-interval", flag_use::tuning},
    {"proxy-write-timeout", flag_use::tuning},
    {"self-signed-cert-validity", flag_use::tuning},
    {"discovery-insecure-skip-tls-verify", flag_use::tuning, true},
    {"discovery-insecure-transport", flag_use::tuning, true},
    {"enable-distributed-tracing", flag_use::tuning, true},
    {"stop-grpc-service-on-defrag", flag_use::tuning, true},
    {"txn-mode-write-with-shared-buffer", flag_use::tuning, true},
    {"force-new-cluster", flag_use::unsupported, true, "use --alone"},
    {"wal-dir", flag_use::unsupported, false, "the log is in --data-dir"},
    {"enable-v2", flag_use::unsupported, true, "there is no v2 API"},
    {"proxy", flag_use::unsupported, false, "every node takes every request", "off"},
    {"discovery", flag_use::unsupported, false, "use --initial-cluster"},
    {"discovery-srv", flag_use::unsupported, false, "use --initial-cluster"},
    {"discovery-token", flag_use::unsupported, false, "use --initial-cluster"},
    {"discovery-endpoints", flag_use::unsupported, false, "use --initial-cluster"},
    {"listen-client-http-urls", flag_use::unsupported, false, "--listen-client-urls serves HTTP too"},
    {"cors", flag_use::unsupported, false, "no CORS headers are sent", "*"},
    {"config-file", flag_use::unsupported, false, "give its settings as flags or ETCD_* variables"},
    {"auto-tls", flag_use::unsupported, true, "use --cert-file and --key-file"},
    {"peer-auto-tls", flag_use::unsupported, true, "use --peer-cert-file, --peer-key-file and --peer-trusted-ca-file"},
    {"ca-file", flag_use::unsupported, false, "use --trusted-ca-file"},
    {"peer-ca-file", flag_use::unsupported, false, "use --peer-trusted-ca-file"},
    {"client-cert-file", flag_use::unsupported, false, "use --cert-file"},
    {"client-key-file", flag_use::unsupported, false, "use --key-file"},
    {"peer-client-cert-file", flag_use::unsupported, false, "--peer-cert-file serves both directions"},
    {"peer-client-key-file", flag_use::unsupported, false, "--peer-key-file serves both directions"},
    {"client-crl-file", flag_use::unsupported, false, "revocation lists are not read; replace the authority"},
    {"peer-crl-file", flag_use::unsupported, false, "revocation lists are not read; replace the authority"},
    {"client-cert-allowed-hostname", flag_use::unsupported, false, "give the clients an authority of their own"},
    {"peer-skip-client-san-verification", flag_use::tuning, true},
    {"cipher-suites", flag_use::unsupported, false, "TLS 1.2 always uses ECDHE with AES-GCM or ChaCha20"},
    {"tls-max-version", flag_use::unsupported, false, "clients may use TLS 1.2 and 1.3", "TLS1.3"},
    {"auth-token", flag_use::unsupported, false, "there are no users; use client certificates", "simple"},
    {"root-password", flag_use::unsupported, false, "there are no users; use client certificates"},
});
// clang-format on

}  // namespace synod_etcd
