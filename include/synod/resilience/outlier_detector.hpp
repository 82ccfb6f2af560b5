// SPDX-License-Identifier: BSL-1.0
// Outlier detection: ejects hosts that fail more than the others.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <source_location>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"

namespace synod::inline SYNOD_ABI {

/// The defaults are Envoy's, but for `always_eject_one`, which it has had on and off.
struct outlier_options {
  std::uint32_t consecutive_failures = 5;  ///< ejects at once; 0: never
  any_duration interval = seconds(10);     ///< from one `sweep` to the next
  any_duration base_ejection_time = seconds(30);
  any_duration max_ejection_time = seconds(300);
  /// Up to so much longer, drawn: with many clients, that not all come back to a host at once.
  any_duration max_ejection_jitter{};
  /// No ejection beyond this part of all hosts. Empty: 10, or in a balancer 100.
  std::optional<double> max_ejected_percent{};
  bool always_eject_one = true;  ///< but one, whatever part that is
  // By success rate: below the mean by so many standard deviations. Only hosts with enough requests
  // in the last interval count, and nothing is judged on too few of them.
  double deviations = 1.9;
  std::uint32_t minimum_hosts = 5;  ///< 0: never by success rate
  std::uint32_t minimum_requests = 100;
};

/// What a detector knows of one host. Keep it beside the host.
class outlier_host {
 public:
  /// Not to be picked for now.
  constexpr bool ejected() const noexcept { return ejected_; }

 private:
  friend class outlier_detector;

  constexpr double success_percent() const noexcept {
    return 100.0 * static_cast<double>(successes_) / static_cast<double>(requests_);
  }

  std::uint64_t requests_ = 0;  // since the last sweep
  std::uint64_t successes_ = 0;
  std::uint32_t in_a_row_ = 0;  // failures
  std::uint32_t times_ = 0;     // the base time, as long as the last ejection; falls in good times
  bool ejected_ = false;
  bool returned_ = false;   // once at least
  instant changed_at_{};    // ejected, or returned
  duration ejected_for_{};  // at least
};

/// Consecutive failures and success rate, by the rules of Envoy (outlier detection; gRPC has them
/// in A50). The hosts are the caller's, in one list that may change between calls.
///
/// A detector sees one client's calls only, and several may eject different hosts: a balancer that
/// finds too few left must use all (panic threshold). A clock that stands ejects for ever; after a
/// step back an ejection begins anew.
class outlier_detector {
 public:
  constexpr outlier_detector() noexcept = default;

  /// Refuses percentages and deviations that are no numbers in their range (0 to 100, 0 to a
  /// million), a base time of zero, and a greatest time below the base or beyond 2^60 ns.
  static constexpr result<outlier_detector> make(outlier_options const& options) {
    double const percent = options.max_ejected_percent.value_or(0);
    if (!(percent >= 0 && percent <= 100)) {
      return error{errc::bad_option, "outlier_detector: percentages must be between 0 and 100"};
    }
    if (!(options.deviations >= 0 && options.deviations <= 1e6)) {
      return error{errc::bad_option, "outlier_detector: deviations must be a non-negative number"};
    }
    std::uint64_t const most = std::uint64_t{1} << 60;
    if (options.base_ejection_time.ns == 0 || options.max_ejection_time.ns > most ||
        options.max_ejection_time < options.base_ejection_time ||
        options.max_ejection_jitter.ns > most) {
      return error{errc::bad_option,
                   "outlier_detector: ejection times must satisfy 0 < base <= max"};
    }
    outlier_detector made;
    made.options_ = options;
    return made;
  }

  constexpr void succeeded(outlier_host& host) const noexcept {
    ++host.requests_;
    ++host.successes_;
    host.in_a_row_ = 0;
  }

  /// Ends an ejection before its time: a request or a health check that `began` after it has
  /// succeeded. False: the host is not ejected, or that began before. The next ejection is longer
  /// all the same.
  static constexpr bool uneject(outlier_host& host, instant began, instant now) noexcept {
    if (!host.ejected_ || began <= host.changed_at_) return false;
    end_ejection(host, now);
    host.requests_ = host.successes_ = 0;
    return true;
  }

  /// The host at that place failed. Returns whether it is ejected now, and was not before.
  template <class Hosts>
  constexpr bool failed(Hosts&& hosts, std::size_t place, instant now, splitmix64& random,
                        std::source_location by = std::source_location::current()) const noexcept {
    SYNOD_EXPECTS_OF(by, place < hosts.size(), "outlier_detector: host index out of range");
    return failed(hosts, hosts[place], now, random);
  }
  /// The same of a host that is one of these.
  template <class Hosts>
  constexpr bool failed(Hosts&& hosts, outlier_host& host, instant now,
                        splitmix64& random) const noexcept {
    ++host.requests_;
    if (host.ejected_ || options_.consecutive_failures == 0) return false;
    if (++host.in_a_row_ < options_.consecutive_failures) return false;
    host.in_a_row_ = 0;
    return eject(hosts, host, now, random);
  }

  /// To be called each `interval`: returns hosts whose time is over, then ejects by success rate.
  template <class Hosts>
  void sweep(Hosts&& hosts, instant now, splitmix64& random) const noexcept {
    for (outlier_host& host : hosts) return_in_time(host, now);
    eject_by_rate(hosts, now, random);
    for (outlier_host& host : hosts) {
      host.requests_ = host.successes_ = 0;
      if (!host.ejected_ && host.returned_ && now - host.changed_at_ >= options_.interval &&
          host.times_ > 0) {
        host.times_ -= 1u;
      }
    }
  }

  constexpr duration interval() const noexcept { return options_.interval; }
  /// Whether an interval has passed since the last sweep, or the clock went back behind that.
  constexpr bool is_sweep_due(instant swept_at, instant now) const noexcept {
    return now.ns - swept_at.ns >= options_.interval.ns;
  }

 private:
  constexpr void return_in_time(outlier_host& host, instant now) const noexcept {
    if (now < host.changed_at_) host.changed_at_ = now;
    if (host.ejected_ && now - host.changed_at_ >= host.ejected_for_) end_ejection(host, now);
  }
  static constexpr void end_ejection(outlier_host& host, instant now) noexcept {
    host.ejected_ = false;
    host.returned_ = true;
    host.changed_at_ = now;
    host.in_a_row_ = 0;
  }

  constexpr bool is_judged(outlier_host const& host) const noexcept {
    return !host.ejected_ && host.requests_ > 0 && host.requests_ >= options_.minimum_requests;
  }

  template <class Hosts>
  void eject_by_rate(Hosts& hosts, instant now, splitmix64& random) const noexcept {
    std::size_t judged = 0;
    double sum = 0;
    for (outlier_host const& host : hosts) {
      if (!is_judged(host)) continue;
      ++judged;
      sum += host.success_percent();
    }
    if (options_.minimum_hosts == 0 || judged < options_.minimum_hosts) return;
    double const mean = sum / static_cast<double>(judged);
    double squares = 0;
    for (outlier_host const& host : hosts) {
      if (!is_judged(host)) continue;
      double const off = host.success_percent() - mean;
      squares += off * off;
    }
    double const deviation = SYNOD_STD(sqrt)(squares / static_cast<double>(judged));
    double const least = mean - options_.deviations * deviation;
    for (outlier_host& host : hosts) {
      if (!host.ejected_ && is_judged(host) && host.success_percent() < least) {
        eject(hosts, host, now, random);
      }
    }
  }

  template <class Hosts>
  constexpr bool eject(Hosts const& hosts, outlier_host& host, instant now,
                       splitmix64& random) const noexcept {
    std::size_t ejected = 0;
    for (outlier_host const& one : hosts) ejected += one.ejected_ ? 1 : 0;
    double const percent =
        100.0 * static_cast<double>(ejected + 1) / static_cast<double>(hosts.size());
    bool const may = percent <= options_.max_ejected_percent.value_or(10) ||
                     (options_.always_eject_one && ejected == 0);
    if (!may) return false;
    std::uint64_t const base = options_.base_ejection_time.ns;
    std::uint64_t const most = options_.max_ejection_time.ns;
    if (host.times_ * base < most + base) ++host.times_;
    std::uint64_t const time = host.times_ * base < most ? host.times_ * base : most;
    std::uint64_t const jitter = random.below(options_.max_ejection_jitter.ns + 1);
    host.ejected_for_ = {time + jitter};
    host.ejected_ = true;
    host.changed_at_ = now;
    return true;
  }

  outlier_options options_;
};

namespace detail {

/// A balancer may eject any number of backends, because it uses all of them in a panic.
constexpr result<outlier_detector> detector_for_balancer(outlier_options options) {
  if (!options.max_ejected_percent) options.max_ejected_percent = std::optional{100.0};
  return outlier_detector::make(options);
}

}  // namespace detail
}  // namespace synod::inline SYNOD_ABI
