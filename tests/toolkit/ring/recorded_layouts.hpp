// SPDX-License-Identifier: BSL-1.0
// Written by record_layouts.py.
#pragma once

#include <string_view>
#include <vector>

#include "synod/ring/node.hpp"

namespace synod::test {

struct recorded_layout {
  std::string_view name;
  std::vector<ring_node_view> servers;
  std::string_view owners;  ///< a letter for each key: a for the first server
};

inline std::vector<recorded_layout> recorded_layouts() {
  return {
      {"nginx",
       {{"127.0.0.1:8080", 1},
        {"127.0.0.2", 3},
        {"127.0.0.2:81", 2},
        {"[::1]:8080", 1},
        {"[::1]", 1},
        {"unix:/nonexistent/a:1", 2},
        {"UNIX:/nonexistent/b", 1}},
       "gddebfefedacdfbcgfbcccbcbbcbebbbdfbgedfbdbdcbfefgefbbedbcfgbfcagbafdbbfeefbfbdbf"
       "fcccdccfgcaafcffgacabbabdbfbcccafgfcafgfgbgacbbccffbbegbbfacebgffaafdbcbccbebbfd"
       "bddbbcbfaaecdcbbedbfbfbbeabccfcbcgcbbfebfbdfcgafcbbgcgeegbeccfffbdabgdcbcbfbgbba"
       "fbeeecbdbbffbgcacccffccbbebcccbbfcfcdccbefcffgbfgdebcbcfgbbfdefecbdfgbbaecbbgcdd"
       "fcgfccfbdbbgafebbfbcgbffffafdeabbeacbbbfecffbfbdcfgfgabfbbebbcbfedbfgbgcbbecgbbc"},
      {"fnv1a_64",
       {{"127.0.0.1:11211", 5}, {"127.0.0.2:6379", 3}, {"cache-3", 1}, {"b", 2}},
       "dadbdbdaddbcbdbabababbbbbdbabababcbabababbbbbabbbabdbabbbbbabdbcbdbbbabdbbbbbbba"
       "babababbbbbcbabababbabaaaaaaadabadadaaaaaaaaabadababaaaaaaababadabadabaaaaadacaa"
       "aaaaaaadaaaaadabaaababaaadadaaaaaaaaababbababdbababbbababbbabababcbababbbdbabdba"
       "bbbbbbbbbabdbabcbabbbdbabbbababdbababdbababbbdbbbcbdbabdbababababababbbabdbabbbd"
       "bbbabbbabdbabbbbbabcbabbbabababbbabdbdbcbabdbabcbbbdbabcbdbabbbabababcbabababbba"},
      {"md5",
       {{"127.0.0.1:11211", 5}, {"127.0.0.2:6379", 3}, {"cache-3", 1}, {"b", 2}},
       "abbbaaaabaaabdddbabdaadbbbadddcbdbaaaaaabbcaddbddcabbaaabbbbacadbaabddabadacbaba"
       "abdaddbbaacbababaadccbbdaaabcadaabaaadaabbbacabbcdbcacaaabdaabaacbcdbaacccabacda"
       "aacadaadccaabbabadadaabadbabbadddcbabbaacdabbabadabbccabdbbbdacbabaabbaaadbdbbdb"
       "aabaabaaacdbbbaaaaabbcbbbabbaacdaaaadbdbccbaddaaaadcacbacddbdaaaadacdcbdbaaadcbb"
       "dbaadabcbbdabaaabaaaaaaacabbaadaaabaadaaaaaaabdaaaadadadcaaabadbbcdbddaacabdbadb"},
      {"one_at_a_time",
       {{"127.0.0.1:11211", 5}, {"127.0.0.2:6379", 3}, {"cache-3", 1}, {"b", 2}},
       "abcaabbcdcbccdbaabbaaabdaabadbcdabbbdbaaaaaddabdbaadcbbbaabaababcaaaaaacaddcdbab"
       "ababababacaaaabbbbdaaddbacdbbabdabbaabbabdbadacdbbaddabadbcddbbaabaaabdabbbdacba"
       "daaabababaccbabdbaabbabadbaacddbdaaddabadadbbdaaabbdbbacaaaacabdbbbaddbaaaabbbdb"
       "dabadbaaadbbbdaacbaaaaabacbacaddabaaaddbdbbdaabacbaabbaaadbdbadababcbabbbcdaadda"
       "cbbbaabdadbdaabbbbcdbaabadabaaddbaabaaaabaaaabaacbbaadcabbbaabbaacdcaaaabaaabdaa"},
      {"crc32a",
       {{"127.0.0.1:11211", 5}, {"127.0.0.2:6379", 3}, {"cache-3", 1}, {"b", 2}},
       "dabdacddcccbbddbbbbbdaabadaddaaadbdaddaacbaacbabdbbbbdbdbaccbbbabaaddbababaaaddd"
       "aaaabaaabbabdbdaaababbabbaaabacabcdbaaaabaaaabdbbbbabbadadaabdcbcaaabbdbaaabaabb"
       "accababaaddbbaabdbcaaadaacaacbaaabbadbbaabdbbacaddcaaaadbdbdabbabdacacabbbaabcaa"
       "aabaacadcabdabbaddbbdbbdcaaabbaabcaaaabaaaabbaaabababadabaaacabbaadbadccaabdaaad"
       "baaaabaaaaababababdbbaadaabaadbacadcdddadacbbbbaaaadaaabdcdcabbaaddaaacdaabddbaa"},
      {"fnv1a_64",
       {{"s0", 1},  {"s1", 1},  {"s2", 1},  {"s3", 1},  {"s4", 1},  {"s5", 1},  {"s6", 1},
        {"s7", 1},  {"s8", 1},  {"s9", 1},  {"s10", 1}, {"s11", 1}, {"s12", 1}, {"s13", 1},
        {"s14", 1}, {"s15", 1}, {"s16", 1}, {"s17", 1}, {"s18", 1}, {"s19", 1}, {"s20", 1},
        {"s21", 1}, {"s22", 1}, {"s23", 1}, {"s24", 1}},
       "jcjljqjgjerbrhrgrorcrjrqrargrnrarnrtrbrercrjrnrfrxrurxrirrrorwrursrorhrqrwrvrhrv"
       "swsdsbscsjstsbsisjsurqrrrfrsrdrfrprurmrnfkfwflflfvrirtrdrdrmfkfdfnfdfvfqftfafrfx"
       "fifcfufmflfpfffmfofecwcscgcscackctcycmcqixiyibioifiiijijixixitixioipiuimiaihiaio"
       "otogolohononopouorosiuiximikinibikilioiwokoeodocogoaodokocogyryryfygyfyvyvyayiyj"
       "ydyxyrykyyydyaymykyduyukuquhutuuukuxubueuxueucuuuduvuquuuxujlnlplxltlslelolqlmlo"},
  };
}

}  // namespace synod::test
