// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/etcd_flags.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "apps/etcd/cluster_name.hpp"
#include "apps/etcd/etcd_flag_table.hpp"
#include "apps/etcd/periods.hpp"
#include "apps/text/escape.hpp"

namespace synod_etcd {

namespace {

using synod::adapters::peer_address;

etcd_flag const* find_flag(std::string_view name) {
  if (name.starts_with("experimental-")) name.remove_prefix(name.find('-') + 1);
  auto const* const found = std::find_if(etcd_flags.begin(), etcd_flags.end(),
                                         [&](etcd_flag const& each) { return each.name == name; });
  return found != etcd_flags.end() ? found : nullptr;
}

std::optional<bool> truth_of(std::string_view text) {
  for (std::string_view const each : {"true", "True", "TRUE", "t", "T", "1"}) {
    if (text == each) return true;
  }
  for (std::string_view const each : {"false", "False", "FALSE", "f", "F", "0"}) {
    if (text == each) return false;
  }
  return std::nullopt;
}

std::vector<std::string> list_in(std::string const& text) {
  std::vector<std::string> items(1);
  for (char const c : text) {
    if (c == ',') items.emplace_back();
    if (c != ',' && c != ' ') items.back() += c;
  }
  std::erase(items, "");  // a template's loop leaves a trailing comma
  return items;
}

struct setting {
  std::string source;  // the flag or variable, for messages
  std::string value;
  bool is_variable = false;

  [[noreturn]] void reject(std::string const& why) const {
    throw invalid_setting{source + ": " + why};
  }
  bool is_true() const {
    auto const truth = truth_of(value);
    if (!truth) reject("expected true or false");
    return *truth;
  }
  listen_url url(std::string_view text) const {
    bool const uses_tls = text.starts_with("https://");
    if (!uses_tls && !text.starts_with("http://"))
      reject("expected http://HOST:PORT or https://HOST:PORT");
    text.remove_prefix(text.find('/') + 2);
    if (text.ends_with('/')) text.remove_suffix(1);
    auto const at = synod::adapters::parse_peer_address(text);
    if (!at) reject(at.error().what);
    return {*at, uses_tls};
  }
  std::vector<listen_url> urls() const {
    std::vector<listen_url> all;
    for (std::string const& each : list_in(value)) all.push_back(url(each));
    return all;
  }
};

class flag_translator {
 public:
  explicit flag_translator(etcd_setup& into) : into_(into) {}

  void read_flags(std::vector<std::string> const& words) {
    native_.push_back(words.front());
    for (std::size_t i = 1; i < words.size(); ++i) {
      std::string const& word = words[i];
      std::size_t const equals = word.find('=');
      std::string const name = word.substr(0, equals);
      etcd_flag const* const flag =
          word.starts_with('-') ? find_flag(name.substr(word.starts_with("--") ? 2 : 1)) : nullptr;
      if (flag == nullptr) {
        if (word.starts_with("--")) given_natively_.insert(name);
        native_.push_back(word);
        continue;
      }
      bool const has_next = i + 1 < words.size();
      std::string value = "true";
      if (equals != word.npos) {
        value = word.substr(equals + 1);
      } else if (!flag->is_switch || (has_next && truth_of(words[i + 1]))) {
        if (!has_next) throw invalid_setting{name + ": needs a value"};
        value = words[++i];
      }
      accept(*flag, {name, value});
    }
  }

  void read_variables(std::vector<std::string> const& environment) {
    for (std::string const& entry : environment) {
      std::size_t const equals = entry.find('=');
      if (!entry.starts_with("ETCD_") || equals == entry.npos || equals + 1 == entry.size())
        continue;
      setting const given{text::escaped(entry.substr(0, equals)), entry.substr(equals + 1), true};
      std::string name = entry.substr(5, equals - 5);
      for (char& c : name)
        c = c == '_' ? '-' : static_cast<char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
      etcd_flag const* const flag = find_flag(name);
      if (flag == nullptr) {
        ignore(given, "unknown variable");
      } else if (auto const* const earlier = find(flag->name)) {
        if (earlier->value != given.value) shadow(given, earlier->source, flag->name);
      } else {
        accept(*flag, given);
      }
    }
  }

  std::vector<std::string> finish() {
    translate_client_tls();
    translate_peer_tls();
    bool const is_etcd_style =
        !is_native("--id") && !is_native("--peers") &&
        (find("name") != nullptr || find("data-dir") != nullptr ||
         find("initial-cluster") != nullptr || find("listen-client-urls") != nullptr ||
         find("listen-peer-urls") != nullptr);
    translate_members(is_etcd_style);
    translate_client_urls(is_etcd_style);
    translate_limits();
    translate_lists();
    for (etcd_flag const& each : etcd_flags) {
      auto const* const given = each.use == flag_use::renamed ? find(each.name) : nullptr;
      if (given == nullptr) continue;
      if (each.name == "initial-cluster-token" && given->is_variable && !is_etcd_style) {
        ignore(*given,
               "--id and --peers are given");  // it would lock this node out of its own directory
      } else {
        set(std::string{each.text}, *given, lowered(*given, each.maximum));
      }
    }
    return std::move(native_);
  }

 private:
  setting const* find(std::string_view name) const {
    auto const found = settings_.find(name);
    return found != settings_.end() ? &found->second : nullptr;
  }
  std::string value_of(std::string_view name) const {
    return find(name) != nullptr ? find(name)->value : "";
  }
  bool is_native(std::string const& option) const { return given_natively_.contains(option); }
  void ignore(setting const& given, std::string const& why) {
    into_.warnings.push_back(given.source + " is ignored: " + why);
  }
  void shadow(setting const& given, std::string const& by, std::string_view name) {
    bool const is_security =
        name.ends_with("-file") || name.ends_with("-cert-auth") || name == "tls-min-version";
    if (!given.is_variable || is_security) given.reject("conflicts with " + by);
    ignore(given, by + " is given");
  }
  /// False if the native option is given too, and takes precedence.
  bool set(std::string const& option, setting const& from, std::string const& value,
           std::string_view name = {}) {
    if (is_native(option)) return shadow(from, option, name), false;
    native_.insert(native_.end(), {option, value});
    return true;
  }

  /// The value, or `maximum` if that is not 0 and the value is a larger number.
  std::string lowered(setting const& given, std::uint64_t maximum) {
    std::string_view text = given.value;
    auto const number = take_number<std::uint64_t>(text);
    if (maximum == 0 || !number || !text.empty() || *number <= maximum) return given.value;
    into_.warnings.push_back(given.source + " is lowered to the maximum of " +
                             std::to_string(maximum));
    return std::to_string(maximum);
  }

  void accept(etcd_flag const& flag, setting const& given) {
    if (flag.use == flag_use::tuning) return ignore(given, "synod-etcd has no such setting");
    if (flag.use == flag_use::translated || flag.use == flag_use::renamed) {
      // Any other empty value may be an unset variable that would drop a safeguard or an identity.
      if (given.value.empty() && flag.name == "listen-metrics-urls") return;
      if (list_in(given.value).empty()) given.reject("the value is empty");
      if (settings_.emplace(flag.name, given).first->second.value != given.value)
        given.reject("is given twice");
      return;
    }
    if (given.value.empty() || given.value == flag.harmless || (flag.is_switch && !given.is_true()))
      return;
    given.reject("not supported; " + std::string{flag.text});
  }

  /// The first of these that is given.
  setting const* any_of(std::initializer_list<std::string_view> names) const {
    for (std::string_view const each : names) {
      if (auto const* const found = find(each)) return found;
    }
    return nullptr;
  }

  void translate_client_tls() {
    if (auto const* const oldest = find("tls-min-version")) {
      into_.allows_tls_1_2 = oldest->value == "TLS1.2";
      if (!into_.allows_tls_1_2 && oldest->value != "TLS1.3")
        oldest->reject("expected TLS1.2 or TLS1.3");
    }
    auto const* const auth = find("client-cert-auth");
    bool const requires_certificate = auth != nullptr && auth->is_true();
    auto const* const given = any_of({"cert-file", "key-file", "trusted-ca-file"});
    if (given == nullptr) {
      if (requires_certificate && !is_native("--tls-certificate"))
        auth->reject("needs --tls-certificate, or --cert-file, --key-file and --trusted-ca-file");
      // A variable must not turn off what the command line has always enforced.
      if (auth != nullptr && auth->is_variable && !requires_certificate &&
          is_native("--tls-certificate"))
        return ignore(*auth,
                      "--tls-certificate requires certificates unless the flag says otherwise");
      if (auth != nullptr)
        set("--client-cert-auth", *auth, requires_certificate ? "true" : "false");
      return;
    }
    into_.client_tls = {value_of("cert-file"), value_of("key-file"), value_of("trusted-ca-file")};
    if (into_.client_tls->certificate.empty() || into_.client_tls->key.empty())
      given->reject("needs both --cert-file and --key-file");
    if (requires_certificate && into_.client_tls->authorities.empty())
      auth->reject("needs --trusted-ca-file");
    if (into_.client_tls->authorities.empty() && is_native("--tls-certificate") &&
        (auth == nullptr || auth->is_variable))
      given->reject(
          "would stop the verification of clients by --tls-authorities; add --trusted-ca-file");
  }

  void translate_peer_tls() {
    auto const* const given = any_of({"peer-cert-file", "peer-key-file", "peer-trusted-ca-file"});
    has_peer_tls_ = given != nullptr || is_native("--tls-certificate");
    auto const* const auth = find("peer-client-cert-auth");
    if (auth != nullptr && auth->is_true() && !has_peer_tls_)
      auth->reject("needs --peer-cert-file");
    if (auto const* const names = any_of({"peer-cert-allowed-cn", "peer-cert-allowed-hostname"});
        names != nullptr && !has_peer_tls_)
      names->reject("needs --peer-cert-file");
    if (given == nullptr) return;
    into_.clients_share_peer_tls = false;
    for (auto const& [name, option] : {std::pair{"peer-cert-file", "--tls-certificate"},
                                       {"peer-key-file", "--tls-key"},
                                       {"peer-trusted-ca-file", "--tls-authorities"}}) {
      if (find(name) == nullptr)
        given->reject("needs --peer-cert-file, --peer-key-file and --peer-trusted-ca-file");
      set(option, *find(name), value_of(name), name);
    }
  }
  peer_address peer_url(setting const& from, std::string_view text) const {
    listen_url const url = from.url(text);
    if (url.uses_tls && !has_peer_tls_) from.reject("https needs --peer-cert-file");
    return url.at;
  }

  void translate_members(bool is_etcd_style) {
    auto const* const listen = find("listen-peer-urls");
    if (listen != nullptr) {
      if (listen->urls().size() > 1)
        listen->reject("expected one URL; 0.0.0.0 covers all addresses");
      set("--peer-listen", *listen, to_text(peer_url(*listen, list_in(listen->value).front())));
    }
    if (auto const* const state = find("initial-cluster-state");
        state != nullptr && state->value != "new") {
      if (state->value != "existing") state->reject("expected new or existing");
      into_.existing_by = state->source;
    }
    if (!is_etcd_style) {
      for (std::string_view const each :
           {"name", "initial-cluster", "initial-advertise-peer-urls"}) {
        if (auto const* const given = find(each)) shadow(*given, "--id or --peers", each);
      }
      return;
    }
    std::string const name = find("name") != nullptr ? value_of("name") : "default";
    into_.name = name;
    setting members{"--initial-cluster",
                    name + "=" + (listen != nullptr ? listen->value : "http://localhost:2380")};
    if (auto const* const advertised = find("initial-advertise-peer-urls"))
      members = {advertised->source, name + "=" + list_in(advertised->value).front()};
    if (auto const* const given = find("initial-cluster")) members = *given;
    std::string const peers = peers_in(members);
    if (names_[id_of_name(name)] != name)
      members.reject("has no member " + text::excerpt(name) + " (--name)");
    native_.insert(native_.end(), {"--id", std::to_string(id_of_name(name)), "--peers", peers});
    if (find("data-dir") == nullptr && !is_native("--data"))
      native_.insert(native_.end(), {"--data", name + ".etcd"});
  }
  std::string peers_in(setting const& members) {
    std::map<std::uint64_t, std::string>
        addresses;  // so that the order of the list does not matter
    for (std::string const& entry : list_in(members.value)) {
      std::size_t const equals = entry.find('=');
      if (equals == 0 || equals == entry.npos) members.reject("expected NAME=URL,...");
      std::string const name = entry.substr(0, equals);
      auto const [known, is_new] = names_.emplace(id_of_name(name), name);
      if (!is_new && known->second == name)
        members.reject(text::excerpt(name) + " has two URLs; keep one");
      if (!is_new)
        members.reject(text::excerpt(name) + " and " + text::excerpt(known->second) +
                       " have the same node ID; rename one");
      addresses[known->first] =
          to_text(peer_url(members, std::string_view{entry}.substr(equals + 1)));
    }
    std::string peers;
    for (auto const& [id, address] : addresses)
      peers.append(peers.empty() ? "" : ",").append(std::to_string(id)).append("=").append(address);
    return peers;
  }

  void translate_client_urls(bool is_etcd_style) {
    bool const has_tls = into_.client_tls || is_native("--tls-certificate");
    auto const checked = [&](setting const& given) {
      auto urls = given.urls();
      std::stable_partition(urls.begin(), urls.end(),
                            [](listen_url const& each) { return each.uses_tls; });
      if (urls.front().uses_tls && !has_tls) given.reject("https needs --cert-file and --key-file");
      return urls;
    };
    if (auto const* const given = find("listen-client-urls")) {
      auto const urls = checked(*given);
      if (set("--listen", *given, to_text(urls.front().at))) into_.client_urls = urls;
      if (has_tls && !into_.client_urls.empty() && !urls.front().uses_tls)
        given->reject("a certificate for clients is given, but no URL has https");
      if (has_tls && !into_.client_urls.empty() && !urls.back().uses_tls)
        into_.warnings.push_back(given->source +
                                 ": the http URLs admit clients without TLS or a certificate");
    } else if (is_etcd_style && !is_native("--listen")) {
      native_.insert(native_.end(), {"--listen", "localhost:2379"});
    }
    if (auto const* const given = find("listen-metrics-urls")) into_.metrics_urls = checked(*given);
    if (auto const* const given = find("advertise-client-urls")) {
      if (is_native("--advertise-client-url")) return shadow(*given, "--advertise-client-url", {});
      for (listen_url const& each : given->urls()) {
        into_.advertised_urls.append(into_.advertised_urls.empty() ? "" : ",")
            .append(each.uses_tls ? "https://" : "http://")
            .append(to_text(each.at));
      }
    }
  }

  void translate_lists() {
    for (auto const& [name, option] : {std::pair{"peer-cert-allowed-cn", "--tls-node-name"},
                                       {"peer-cert-allowed-hostname", "--tls-node-name"},
                                       {"host-whitelist", "--host-whitelist"}}) {
      if (find(name) == nullptr) continue;
      for (std::string const& each : list_in(value_of(name)))
        native_.insert(native_.end(), {option, each});
    }
  }

  void translate_limits() {
    if (auto const* const given = find("quota-backend-bytes")) {
      constexpr std::int64_t mib = 1 << 20, largest = 2048;
      std::string_view text = given->value;
      auto const bytes = take_number<std::int64_t>(text);
      if (!bytes || !text.empty()) given->reject("expected a number of bytes");
      bool const is_larger = *bytes < 0 || *bytes > largest * mib;
      if (is_larger)
        into_.warnings.push_back(given->source + " is lowered to the maximum of 2 GiB");
      set("--quota-mib", *given,
          std::to_string(is_larger || *bytes == 0 ? largest : (*bytes + mib - 1) / mib));
    }
    if (auto const* const given = find("watch-progress-notify-interval")) {
      auto const period = read_period(given->value);
      if (!period) given->reject("expected a period such as 5s");
      if (period->count() != 0) set("--watch-progress-ms", *given, std::to_string(period->count()));
    }
    if (auto const* const given = find("log-level"))
      set("--log-level", *given,
          given->value == "panic" || given->value == "fatal" ? "error" : given->value);
  }

  etcd_setup& into_;
  std::vector<std::string> native_;
  std::set<std::string> given_natively_;
  std::map<std::string_view, setting> settings_;
  std::map<std::uint64_t, std::string> names_;  // by node ID
  bool has_peer_tls_ = false;
};

}  // namespace

std::vector<std::string> translate_etcd_flags(std::vector<std::string> const& words,
                                              std::vector<std::string> const& environment,
                                              etcd_setup& into) {
  flag_translator translator{into};
  translator.read_flags(words);
  translator.read_variables(environment);
  return translator.finish();
}

}  // namespace synod_etcd
