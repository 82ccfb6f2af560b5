// SPDX-License-Identifier: BSL-1.0
// What the function passed to `store::transact` reads and writes through.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/store_calls.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// Buffers writes, and overlays them on reads from a snapshot. For one thread.
///
/// A read that cannot be served leaves the function by an exception, which `transact` catches.
/// Without exceptions it returns nothing and `is_valid` becomes false; that run is discarded.
class transaction {
 public:
  /// Returns the first `limit` keys of a range (0: all) and `more`, or null if it cannot. The
  /// source is responsible for validating its reads at commit.
  using source = std::function<store_result const*(key_range const&, std::int64_t limit)>;
  /// Not a std::exception, so that the function's own handlers let it pass.
  struct interrupted {};

  explicit transaction(source reads) : source_(std::move(reads)) {}
  transaction(transaction const&) = delete;
  transaction& operator=(transaction const&) = delete;

  std::optional<std::string> get(std::string const& key);
  /// In key order; a `limit` of 0 is none. Keys put by this transaction have revisions and version
  /// 0.
  std::vector<key_value> scan(key_range keys, std::size_t limit = 0);

  void put(std::string const& key, std::string value, lease_id attach_to = {});
  void erase(std::string key);
  void erase_range(key_range keys);
  /// Discards the writes so far.
  void rollback() noexcept;

  bool is_valid() const noexcept { return is_valid_; }
  /// The net effect. Deleted ranges are split around later puts, since a txn writes a key once.
  std::vector<store_calls::operation> writes() const;

 private:
  SYNOD_LAZY store_result const* read(key_range const& keys, std::int64_t limit);
  SYNOD_LAZY bool is_erased(std::string const& key) const;
  SYNOD_LAZY void overlay(key_range const& keys, std::vector<key_value> const& stored,
                          std::vector<key_value>& out) const;

  source source_;
  std::map<std::string, store_calls::put> puts_;
  std::vector<key_range> erased_;
  bool is_valid_ = true;
};

struct transact_options {
  std::uint32_t max_attempts = 200;  ///< then `conflict`
  std::size_t max_operations =
      100'000;  ///< distinct reads in one attempt; then `too_many_operations`
};

}  // namespace synod::inline SYNOD_ABI::coordination

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/transaction.ipp"
#endif
