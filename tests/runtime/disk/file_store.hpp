// SPDX-License-Identifier: BSL-1.0
// A small machine on disk, which rewrites one file at each commit, and can be given a flaw.
#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "examples/disk/calls.hpp"
#include "synod/disk_machine.hpp"
#include "synod/reflect.hpp"

namespace synod::test {

enum class flaw : std::uint8_t {
  none,
  writes_through,
  commits_when_destroyed,
  hides_own_writes,
  live_view,
  view_has_checkpoint,
  keeps_state_in_memory,
  clear_keeps_records,
  checkpoint_is_text,
  depends_on_directory,
};

class file_store : public disk_machine {
  using records = std::map<std::string, std::string>;

 public:
  using calls = synod::calls<example::put, example::append, example::erase, example::get>;

  /// While `*fails` is set, commits throw.
  explicit file_store(std::string const& directory, flaw chosen = flaw::none,
                      std::atomic<bool> const* fails = nullptr)
      : file_(directory + "/store"), flaw_(chosen), fails_(fails) {
    std::filesystem::create_directories(directory);
    std::ifstream in{file_, std::ios::binary};
    std::string const bytes{std::istreambuf_iterator<char>{in}, {}};
    if (bytes.empty()) return;
    std::tie(checkpoint_, *committed_) =
        decode<std::pair<std::string, records>>(std::as_bytes(std::span{bytes})).value();
    open_ = *committed_;
  }
  file_store(file_store&&) = default;
  ~file_store() override {
    if (committed_ && flaw_ == flaw::commits_when_destroyed) store();
  }

  void apply(example::put const& call) {
    load(call.key, flaw_ == flaw::depends_on_directory ? file_ : call.value);
  }
  std::uint64_t apply(example::append const& call) {
    if (call.text == "throw") throw std::runtime_error("no space left");
    std::string const value = query({call.key}).value_or("") + call.text;
    load(call.key, value);
    return value.size() + (flaw_ == flaw::keeps_state_in_memory ? ++appends_ : 0);
  }
  void apply(example::erase const& call) { open_.erase(call.key); }
  std::optional<std::string> query(example::get const& call) const {
    records const& seen = flaw_ == flaw::hides_own_writes ? *committed_ : open_;
    auto const found = seen.find(call.key);
    return found == seen.end() ? std::nullopt : std::optional{found->second};
  }

  std::string checkpoint() override { return checkpoint_; }
  void commit(std::string_view bytes) override {
    if (fails_ != nullptr && *fails_) throw std::runtime_error("input/output error");
    checkpoint_ = flaw_ == flaw::checkpoint_is_text ? bytes.substr(0, bytes.find('\0')) : bytes;
    store();
  }
  void sync() override {}
  std::unique_ptr<disk_view> freeze() override {
    auto seen = flaw_ == flaw::live_view ? committed_ : std::make_shared<records>(*committed_);
    if (flaw_ == flaw::view_has_checkpoint && !checkpoint_.empty()) (*seen)["~"] = checkpoint_;
    return std::make_unique<view>(
        seen, flaw_ == flaw::live_view ? lock_ : std::make_shared<std::mutex>());
  }
  void clear() override {
    if (flaw_ != flaw::clear_keeps_records) open_.clear();
  }
  void load(std::string_view key, std::string_view value) override {
    open_[std::string{key}] = value;
    if (flaw_ == flaw::writes_through) store();
  }
  std::uint64_t size_bytes() override { return encoded_size(*committed_); }

 private:
  struct view final : disk_view {
    view(std::shared_ptr<records> seen, std::shared_ptr<std::mutex> guard)
        : all(std::move(seen)), lock(std::move(guard)) {}
    void scan(visitor const& visit) override {
      std::lock_guard const held{*lock};
      for (auto const& [key, value] : *all) {
        if (!visit(key, value)) return;
      }
    }
    std::shared_ptr<records> all;
    std::shared_ptr<std::mutex> lock;
  };

  void store() {
    std::lock_guard const held{*lock_};
    *committed_ = open_;
    std::pair const all{checkpoint_, open_};
    std::string bytes(encoded_size(all), '\0');
    encode(all, std::as_writable_bytes(std::span{bytes})).value();
    std::ofstream{file_, std::ios::binary} << bytes;
  }

  std::string file_;
  flaw flaw_;
  std::atomic<bool> const* fails_;
  std::string checkpoint_;
  std::shared_ptr<records> committed_ = std::make_shared<records>();
  std::shared_ptr<std::mutex> lock_ = std::make_shared<std::mutex>();
  records open_;
  std::uint64_t appends_ = 0;
};

// begin commands
inline std::variant<example::put, example::append, example::erase, example::get> draw_call(
    synod::splitmix64& random) {
  std::string const key(1, static_cast<char>('a' + random.below(4)));
  switch (random.below(8)) {
    case 0: return example::put{key, std::to_string(random())};
    case 1: return example::erase{key};
    case 2: return example::append{key, "x"};
    case 3: return example::append{"history", key};  // never overwritten, so a repetition shows
    default: return example::get{key};
  }
}
// end commands

}  // namespace synod::test
