#!/usr/bin/env python3
# SPDX-License-Identifier: BSL-1.0
"""synod-proxy beside haproxy and nginx: requests a second, CPU time a request, and latencies, also
when one backend of three stalls.

    benchmarks/proxy/run.py build/release/examples/synod-proxy [--rounds N] [--seconds N]

Needs the Debian packages haproxy, nginx-light and wrk. All on loopback, each proxy with one thread,
keep-alive on both sides, least busy backend first. Rounds are interleaved; printed are medians,
and the errors of all rounds. The proxy has one core, the load and the backends have the others.
Where one backend stalls, it is stopped (SIGSTOP) for the middle third of the time; every proxy gives
an attempt up after 250 ms, tries another backend then, and takes a backend out after 5 failures.
"""
import argparse
import os
import re
import signal
import socket
import statistics
import subprocess
import tempfile
import time

CORES = sorted(os.sched_getaffinity(0))

HAPROXY = """
global
  nbthread 1
  maxconn 4000
defaults
  mode http
  timeout connect 250ms
  timeout client 60s
  timeout server 250ms
  retries 2
  option redispatch 1
  retry-on all-retryable-errors
  http-reuse always
frontend front
  bind 127.0.0.1:{port}
  default_backend all
backend all
  balance leastconn
  default-server check inter 1s fall 2 observe layer7 error-limit 5 on-error mark-down
{servers}
"""
NGINX = """
daemon off; master_process off; pid {folder}/nginx-{port}.pid; error_log /dev/null crit;
events {{ worker_connections 4000; }}
http {{
  access_log off; keepalive_requests 100000000;
  client_body_temp_path {folder}; proxy_temp_path {folder}; fastcgi_temp_path {folder};
  uwsgi_temp_path {folder}; scgi_temp_path {folder};
  {rest}
}}
"""
FRONT = """
  upstream all {{ least_conn; {servers} keepalive 256; keepalive_requests 100000000; }}
  server {{
    listen 127.0.0.1:{port};
    location / {{
      proxy_pass http://all; proxy_http_version 1.1; proxy_set_header Connection "";
      proxy_connect_timeout 250ms; proxy_read_timeout 250ms;
      proxy_next_upstream error timeout http_502 http_503 http_504;
    }}
  }}
"""


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def start(command, port):
    process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    for _ in range(200):
        try:
            socket.create_connection(("127.0.0.1", port), 1).close()
            return process
        except OSError:
            time.sleep(0.02)
    raise SystemExit(f"does not listen: {' '.join(command)}")


def nginx(folder, port, rest):
    path = f"{folder}/nginx-{port}.conf"
    with open(path, "w") as file:
        file.write(NGINX.format(folder=folder, port=port, rest=rest))
    return start(["nginx", "-c", path], port)


def proxies(folder, backends, synod):
    def start_synod(port, *more):
        return start([synod, "--listen", f"127.0.0.1:{port}", "--attempt-timeout-ms", "250", *more]
                     + [word for b in backends for word in ("--backend", f"127.0.0.1:{b}")], port)

    def start_hedged(port):
        return start_synod(port, "--hedge-after-ms", "30")

    def start_haproxy(port):
        servers = "\n".join(f"  server s{b} 127.0.0.1:{b}" for b in backends)
        path = f"{folder}/haproxy.cfg"
        with open(path, "w") as file:
            file.write(HAPROXY.format(port=port, servers=servers))
        return start(["haproxy", "-f", path], port)

    def start_nginx(port):
        servers = " ".join(f"server 127.0.0.1:{b} max_fails=5 fail_timeout=30s;" for b in backends)
        return nginx(folder, port, FRONT.format(port=port, servers=servers))

    return {"synod-proxy": start_synod, "synod-proxy, second copy after 30 ms": start_hedged,
            "haproxy": start_haproxy, "nginx": start_nginx}


def cpu_seconds(pid):
    fields = open(f"/proc/{pid}/stat").read().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def milliseconds(text):
    number, unit = re.fullmatch(r"([\d.]+)(\w+)", text).groups()
    return float(number) * {"us": 0.001, "ms": 1, "s": 1000, "m": 60000}[unit]


def measure(begin, seconds, stalled=None):
    port = free_port()
    proxy = begin(port)
    try:
        os.sched_setaffinity(proxy.pid, CORES[-1:])
        before = cpu_seconds(proxy.pid)
        load = subprocess.Popen(["wrk", "-t1", "-c50", f"-d{seconds}s", "--latency",
                                 f"http://127.0.0.1:{port}/"], stdout=subprocess.PIPE, text=True)
        if stalled:
            time.sleep(seconds / 3)
            stalled.send_signal(signal.SIGSTOP)
            time.sleep(seconds / 3)
            stalled.send_signal(signal.SIGCONT)
        said = load.communicate(timeout=seconds + 30)[0]
        count = int(re.search(r"(\d+) requests in", said).group(1))
        failed = re.search(r"Non-2xx or 3xx responses: (\d+)", said)
        broken = re.search(r"Socket errors: connect (\d+), read (\d+), write (\d+)", said)
        return {
            "requests/s": float(re.search(r"Requests/sec: +([\d.]+)", said).group(1)),
            "us of CPU a request": 1e6 * (cpu_seconds(proxy.pid) - before) / count,
            "median ms": milliseconds(re.search(r"50% +(\S+)", said).group(1)),
            "p99 ms": milliseconds(re.search(r"99% +(\S+)", said).group(1)),
            "errors": sum(int(n) for found in (failed, broken) if found for n in found.groups()),
        }
    finally:
        proxy.terminate()
        proxy.wait(20)


def main():
    arguments = argparse.ArgumentParser()
    arguments.add_argument("synod")
    arguments.add_argument("--rounds", type=int, default=5)
    arguments.add_argument("--seconds", type=int, default=6)
    chosen = arguments.parse_args()
    os.sched_setaffinity(0, CORES[:-1] or CORES)
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        ports = [free_port() for _ in range(3)]
        answer = 'server {{ listen 127.0.0.1:{}; location / {{ return 200 "hello\\n"; }} }}'
        behind = [nginx(folder, port, answer.format(port)) for port in ports]
        try:
            for title, stalled in (("All backends well", None), ("One of three stalls", behind[0])):
                results = {}
                for _ in range(chosen.rounds):
                    for name, begin in proxies(folder, ports, chosen.synod).items():
                        results.setdefault(name, []).append(
                            measure(begin, chosen.seconds, stalled))
                print(f"{title}:")
                for name, runs in results.items():
                    medians = [f"{key} {statistics.median(run[key] for run in runs):.1f}"
                               for key in runs[0] if key != "errors"]
                    errors = sum(run["errors"] for run in runs)
                    print(f"  {name:37}", ", ".join(medians) + f", errors {errors}", flush=True)
        finally:
            for process in behind:
                process.send_signal(signal.SIGCONT)
                process.kill()


main()
