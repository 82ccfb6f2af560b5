# SPDX-License-Identifier: BSL-1.0
"""Tests synod-etcd against etcd and with etcd's clients. See README.md."""

import shutil
import subprocess
import sys
from argparse import ArgumentParser, Namespace
from pathlib import Path
from tempfile import mkdtemp

sys.path.append(str(Path(__file__).resolve().parents[2] / "programs/cluster"))

from check_clients import clients  # noqa: E402
from check_kubernetes import kubernetes  # noqa: E402
from check_patroni import patroni  # noqa: E402
from harness.outcome import Failure, expect  # noqa: E402
from servers import Cluster  # noqa: E402


def differential(options: Namespace) -> None:
    failed = []
    for seed in range(options.seed, options.seed + options.seeds):
        with (Cluster(Path("etcd"), options.work, 1) as reference,
              Cluster(options.server, options.work, options.nodes) as subject):
            node = (subject.leader() + seed % 2) % options.nodes  # odd seeds use a follower
            if subprocess.call(["differential", f"-seed={seed}", f"-steps={options.steps}",
                                f"-verbose={options.verbose}", reference.endpoints[0], subject.endpoints[node]]):
                failed.append(seed)
    expect(not failed, f"seeds {failed}")


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def parse_options() -> Namespace:
    parser = ArgumentParser(prog="./dev etcd", description=__doc__)
    parser.add_argument("--server", type=Path, required=True, help="path of synod-etcd; set by ./dev")
    commands = parser.add_subparsers(required=True)

    def add(check, **counts: int) -> ArgumentParser:
        command = commands.add_parser(check.__name__)
        command.set_defaults(check=check)
        for name, default in counts.items():
            command.add_argument(f"--{name}", type=positive, default=default, help="default: %(default)s")
        return command

    add(differential, seed=1, seeds=4, steps=2000, nodes=3).add_argument(
        "--verbose", action="store_true", help="print every request")
    add(clients, kills=5)
    add(kubernetes).add_argument("script", nargs="?", type=Path,
                                 help="a bash script to run instead of the built-in check; it gets one endpoint")
    add(patroni)
    return parser.parse_args()


def main() -> None:
    options = parse_options()
    name = options.check.__name__
    options.work = Path(mkdtemp(prefix=f"synod-etcd-{name}-"))
    try:
        options.check(options)
    except (Failure, subprocess.SubprocessError) as failure:
        sys.exit(f"FAIL {name}: {failure} (logs in {options.work})")
    shutil.rmtree(options.work)
    print(f"ok   {name}")


if __name__ == "__main__":
    main()
