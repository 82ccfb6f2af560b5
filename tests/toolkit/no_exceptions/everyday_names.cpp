// SPDX-License-Identifier: BSL-1.0
// `using namespace synod` leaves everyday names to the program that says it.
#include "synod/balance.hpp"
#include "synod/check.hpp"
#include "synod/kv.hpp"
#include "synod/machine.hpp"
#include "synod/quorum.hpp"
#include "synod/raft.hpp"
#include "synod/replica.hpp"
#include "synod/ring.hpp"

using namespace synod;

struct position {
  int x = 0, y = 0;
};
struct window {
  int width = 1;
};
struct member {
  int age = 2;
};
struct engine {
  int power = 3;
};
struct node {
  int number = 4;
};
struct item {
  int price = 5;
};
enum class kind { small, large };
enum class color { red };
enum class state { on };
int race = 6;
int next = 7;
int previous = 8;
int count = 9;
int size = 10;
int value = 12;
int key = 13;

int run() { return 14; }
int tick() { return 15; }
int mix(int a, int b) { return a + b; }
int update() { return 16; }
int print() { return 17; }
int load() { return 18; }
int save() { return 19; }
char const* why = "";

int main() {
  int const sum = position{}.x + window{}.width + member{}.age + engine{}.power + node{}.number +
                  item{}.price + race + next + previous + count + size + value + key + run() +
                  tick() + mix(1, 2) + update() + print() + load() + save();
  bool const all = kind::small != kind::large && color::red == color{} && state::on == state{};
  return all && *why == '\0' && sum == 182 ? 0 : 1;
}
