// The snippets of docs/state-machines.md: accounts on three nodes in one process.
#include <cstdint>
#include <iostream>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "examples/machines/accounts.hpp"
#include "synod/local_cluster.hpp"
#include "synod/machine/calendar.hpp"
#include "synod/machine/cow_map.hpp"
#include "synod/sim/machine_laws.hpp"

// begin enumeration
enum class color : std::uint8_t { red, green, blue };
constexpr color last_value(color) { return color::blue; }
// end enumeration

// begin frozen
struct ledger {
  using calls = synod::calls<deposit>;
  static constexpr bool snapshot_by_copy = true;
  synod::cow_map<std::string, std::int64_t> balances;

  std::int64_t apply(deposit const& d) { return balances[d.to] += d.amount; }
};
// end frozen
static_assert(synod::freezable<synod::typed_machine<ledger>>);

// begin context
struct take {
  synod::duration lifetime;
};
struct drop {
  std::uint64_t token;
};

struct lock {
  using calls = synod::calls<take, drop>;

  std::uint64_t holder = 0;
  synod::instant until;  // replicated time

  // The index of the command only grows: whoever guards something with the lock refuses the tokens
  // that are older than the newest one it has seen.
  std::uint64_t apply(synod::context const& in, take const& asked) {
    if (holder != 0 && in.now < until) return 0;
    until = in.now + asked.lifetime;
    return holder = in.index.value;
  }
  bool apply(drop const& d) {
    if (holder == 0 || holder != d.token) return false;
    holder = 0;
    return true;
  }
};
// end context

// begin waiting
struct post {
  std::string letter;
};
struct next_letter {
  std::size_t after = 0;  // how many the reader has seen
};

struct mailbox {
  using calls = synod::calls<post, next_letter>;
  std::vector<std::string> letters;

  void apply(post const& p) { letters.push_back(p.letter); }
  synod::blocking<std::string> query(next_letter const& n) const {
    if (n.after >= letters.size()) return synod::not_yet;
    return letters[n.after];
  }
};
// end waiting

// begin ends
struct show {
  std::string text;
};
struct shown {};

struct notice_board {
  using calls = synod::calls<show, shown>;
  std::string text;
  synod::instant until;

  void apply(synod::context const& in, show const& s) {
    text = s.text;
    until = in.now + synod::seconds(60);
  }
  std::string query(shown const&) const { return text; }

  std::optional<synod::instant> next_deadline() const {
    if (text.empty()) return {};
    return until;
  }
  void expire(synod::instant) { text.clear(); }
};
// end ends

// begin calendar
struct open_sale {
  synod::calendar_time ends;
};
struct is_on_sale {};

struct sale {
  using calls = synod::calls<open_sale, is_on_sale>;
  static constexpr synod::calendar calendar{};
  std::optional<synod::calendar_time> ends;

  void apply(open_sale const& call) { ends = call.ends; }
  bool query(is_on_sale const&) const { return ends && calendar.now() < *ends; }

  std::optional<synod::instant> next_deadline() const {
    if (!ends) return {};
    return calendar.deadline(*ends);
  }
  void expire(synod::instant) {
    if (ends && *ends <= calendar.now()) ends.reset();
  }
};
// end calendar

int main() {
  // begin cluster
  synod::local_cluster<accounts> three{3};
  three.call(deposit{"ann", 100}).value();

  three.kill(three.leader());        // a power cut: its log stays
  three.pass(synod::seconds(3600));  // virtual time: an hour is over at once
  auto const paid = three.call(transfer{"ann", "bob", 30});
  if (paid) {
    std::cout << "ann has " << paid->left << " left\n";  // 70
  } else if (paid.not_done()) {
    std::cout << "nothing happened, ask again: " << paid.what() << '\n';
  } else {
    std::cout << "done or not, look first: " << paid.what() << '\n';
  }
  // end cluster
  if (!paid || paid->left != 70) return 1;
  if (three.call(balance_of{"bob"}).value() != 30) return 2;

  synod::local_cluster<lock> locks;
  take const ten_seconds{synod::seconds(10)};
  auto const first = locks.call(ten_seconds).value();
  if (first == 0 || locks.call(ten_seconds).value() != 0) return 3;
  if (!locks.call(drop{first}).value()) return 4;
  auto const second = locks.call(ten_seconds).value();
  locks.pass(synod::seconds(11));  // its holder has died
  if (second <= first || locks.call(ten_seconds).value() <= second) return 5;
  if (locks.call(drop{second}).value()) return 6;  // it is somebody else's now

  // begin minority
  synod::local_cluster<accounts> five{5};
  five.cut(1);                                                  // runs on, but hears nobody
  std::cout << five.call(deposit{"ann", 1}, 1).what() << '\n';  // asked at node 1: not done
  std::cout << five.call(deposit{"ann", 1}, 2).what() << '\n';  // done
  // end minority

  synod::local_cluster<mailbox> box;
  if (box.call(next_letter{}).done()) return 7;
  box.call(post{"dear all"}).value();
  if (box.call(next_letter{}).value() != "dear all") return 8;

  synod::local_cluster<notice_board> board;
  board.call(show{"closed today"}).value();
  board.pass(synod::seconds(59));
  if (board.call(shown{}).value() != "closed today") return 9;
  board.pass(synod::seconds(2));
  if (board.call(shown{}).value() != "") return 10;

  // begin laws
  auto const any_call = [](synod::splitmix64& random) -> std::variant<deposit, transfer> {
    auto const amount = static_cast<std::int64_t>(random.below(100));
    if (random.below(2) == 0) return deposit{"ann", amount};
    return transfer{"ann", "bob", amount};
  };
  auto const laws = synod::check_laws<accounts>(any_call);  // or CHECK(...) around it
  std::cout << laws << '\n';                                // all laws hold
  // end laws
  if (!laws) return 11;
  return 0;
}
