# shellcheck shell=bash
# ./dev backends: the clients of ZooKeeper, Consul and Kubernetes on real servers.

from_conda_forge() { # folder program package...: puts the program on PATH
  local prefix=${XDG_CACHE_HOME:-$HOME/.cache}/synod/$1 program=$2
  shift 2
  PATH=$PATH:$prefix/bin
  if present "$program"; then return; fi
  present micromamba || { echo "dev: put $program on PATH, or micromamba to install it" >&2; exit 1; }
  echo "dev: installing $* from conda-forge into $prefix"
  micromamba create -qy -p "$prefix" --override-channels -c conda-forge "$@"
}

need_kubernetes() {
  local program
  for program in kube-apiserver kubectl; do
    from_conda_forge kubernetes "$program" kubernetes-server=1.34 kubernetes-client=1.34
  done
}

prepare_backend_zookeeper() {
  local source=tests/runtime/backends/servers/curator to=$PWD/build/backends/curator
  present javac || apt_install default-jdk-headless
  present mvn || apt_install maven
  present /usr/share/java/zookeeper.jar || apt_install libzookeeper-java
  /usr/bin/python3 -c 'import kazoo' 2>/dev/null || apt_install python3-kazoo
  if [[ ! $to/Contender.class -nt $source/pom.xml ]]; then
    mvn -q -B -f $source/pom.xml org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies \
      "-DoutputDirectory=$to"
  fi
  javac -cp "$to/*" -d "$to" $source/Contender.java
  export SYNOD_TEST_CURATOR="$to:$to/*" SYNOD_TEST_KAZOO=$PWD/tests/runtime/backends/servers/kazoo_client.py
}

prepare_backend_consul() { from_conda_forge consul consul consul=1.7.3; }

prepare_backend_kubernetes() {
  need_kubernetes
  go_program tests/runtime/backends/servers/client-go build/backends/client-go
  export SYNOD_TEST_CLIENT_GO=$PWD/build/backends/client-go
}

cmd_backends() { # [system [Catch2 option...]]
  local systems=(zookeeper consul kubernetes) system failed=0
  if [[ $# -gt 0 ]]; then
    declare -F "prepare_backend_$1" >/dev/null || { echo "backends: choose one of: ${systems[*]}" >&2; exit 2; }
    systems=("$1")
    shift
  fi
  need iproute2 curl
  need_for_tests dev-all
  configure dev-all
  compile dev-all "${systems[@]/#/synod-test-on-}"
  for system in "${systems[@]}"; do
    "prepare_backend_$system"
    only_loopback "build/dev/tests/synod-test-on-$system" "$@" </dev/null || failed=1
  done
  return $failed
}
