# SPDX-License-Identifier: BSL-1.0
"""Checks the servers' budgets for memory, TLS handshakes and lease renewals. See README.md."""

import sys
from argparse import ArgumentParser, Namespace
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / folder) for folder in ("benchmarks/cluster", "tests/programs/cluster", "tests/programs/etcd", "tests/programs/processes")]

from budget_memory import memory  # noqa: E402
from budget_renewals import renewals  # noqa: E402
from budget_storm import storm  # noqa: E402
from budget_writers import CoordinatorWriter, EtcdWriter, ServerWriter  # noqa: E402
from harness.outcome import Failure, Skipped  # type: ignore[import-not-found]  # noqa: E402
from harness.resp import Broken, Refusal  # type: ignore[import-not-found]  # noqa: E402
from sections import parse_options, run_sections  # type: ignore[import-not-found]  # noqa: E402
from targets import Row  # noqa: E402

Section = Callable[[Namespace], Iterator[Row]]

SECTIONS: dict[str, Section] = {
    "memory-server-small": partial(memory, "synod-server", ServerWriter, 32),
    "memory-server-large": partial(memory, "synod-server", ServerWriter, 20_000),
    "memory-etcd-small": partial(memory, "synod-etcd", EtcdWriter, 32),
    "memory-etcd-large": partial(memory, "synod-etcd", EtcdWriter, 20_000),
    "memory-coordinator-large": partial(memory, "synod-coordinator", CoordinatorWriter, 250_000),
    "storm-server": partial(storm, "synod-server"),
    "storm-etcd": partial(storm, "synod-etcd"),
    "renewals": renewals,
}


def guarded(section: Section, options: Namespace) -> Iterator[Row]:
    """A client's error fails only its own section."""
    try:
        yield from section(options)
    except (OSError, Broken, Refusal, Skipped) as error:
        raise Failure(f"{type(error).__name__}: {error}") from error


def main() -> None:
    parser = ArgumentParser(prog="./dev bench budgets", description=__doc__)
    parser.add_argument("--programs", type=Path, default=ROOT / "build/release/examples", metavar="FOLDER",
                        help="holds the three servers and synodctl")
    parser.add_argument("--only", action="append", default=[], metavar="TEXT",
                        help="run the sections whose names contain it; repeatable")
    options = parse_options(parser, SECTIONS, (), {"scale": 1, "clients": 5000})
    options.programs = options.programs.resolve()
    if not options.programs.is_dir():
        parser.error(f"--programs: {options.programs} is not a folder")
    for text in options.only:
        if not any(text in name for name in SECTIONS):
            parser.error(f"--only {text} matches none of {', '.join(SECTIONS)}")
    if options.scale > 1 and not options.sections and not options.only:
        options.only = ["large"]
    options.sections = [name for name in SECTIONS if name in options.sections or any(text in name for text in options.only)]
    sys.exit(run_sections(options, {name: partial(guarded, each) for name, each in SECTIONS.items()}, {}))


if __name__ == "__main__":
    main()
