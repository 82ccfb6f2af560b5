"""Reads a profile of callgrind, and attributes its events to the layers of the library."""

import re
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

# The first that matches a source path or a function's name applies.
LAYERS = [
    ("log", r"adapters/files/|synod/store/|shard/log/|\bwal::"),
    ("sockets and frames", r"synod/(runtime/)?wire/|peer_(connection|links|table)|mesh_|group_messages|boost/asio/"),
    ("calls", r"synod/service/|call_host|runtime/(shard/)?calls/|shard_(calls|key)|transaction_runner|request_(server|table)|sharded\.hpp"),
    ("sessions and machine", r"synod/machine/|shard/(machine|transactions)/|group_state|transaction_messages|benchmarks/"),
    ("Raft", r"synod/(raft|consensus|quorum)/"),
    ("replica", r"synod/replica/"),
    ("node", r"synod/(runtime|shard|adapters)/"),
]
COPIES = re.compile(r"mem(cpy|move)")
ALLOCATIONS = re.compile(r"^operator new")
# What wakes another thread if that sleeps. Asio interrupts its reactor with epoll_ctl.
WAKE_UPS = re.compile(r"^(send|sendmsg|epoll_ctl|pthread_cond_(signal|broadcast))(@|$)")


@dataclass
class Profile:
    """Library code, such as `memcpy` or a codec, counts for the layers that call it."""

    instructions: Counter[str] = field(default_factory=Counter)
    copies: Counter[str] = field(default_factory=Counter)
    allocations: Counter[str] = field(default_factory=Counter)
    system_calls: Counter[str] = field(default_factory=Counter)
    wake_ups: Counter[str] = field(default_factory=Counter)
    total: int = 0


@dataclass
class Function:
    events: dict[str | None, list[int]] = field(default_factory=dict)  # by layer: instructions, system calls
    callers: Counter[tuple[str, str | None]] = field(default_factory=Counter)  # instructions spent for each
    calls: Counter[tuple[str, str | None]] = field(default_factory=Counter)


def layer_of(path: str) -> str | None:
    return next((name for name, pattern in LAYERS if re.search(pattern, path)), None)


def read_functions(file: Path) -> dict[str, Function]:
    """Inlined code without a layer counts for the function's own, if that has one."""
    names: dict[tuple[bool, str], str] = {}
    functions: dict[str, Function] = {}
    own = layer = None
    name = callee = ""
    calls = 0
    for line in file.read_text().splitlines():
        if named := re.match(r"(\w+)=\((\d+)\)(?: (.*))?", line):
            key, number, text = named.groups()
            if key.endswith("ob"):
                continue
            text = names.setdefault((key.endswith("fn"), number), text or "")  # callgrind omits some file names
            if key == "fl":
                own = layer = layer_of(text)
            elif key in ("fi", "fe"):
                layer = layer_of(text) or own
            elif key == "fn":
                name, layer = text, own
            elif key == "cfn":
                callee = text
        elif line.startswith("calls="):
            calls = int(line[6:].split()[0])
        elif re.match(r"[\d*+-]", line):
            instructions, system_calls, *_ = [*map(int, line.split()[1:]), 0, 0]
            if calls:
                called = functions.setdefault(callee, Function())
                called.callers[name, layer] += instructions
                called.calls[name, layer] += calls
                calls = 0
            else:
                events = functions.setdefault(name, Function()).events.setdefault(layer, [0, 0])
                events[0] += instructions
                events[1] += system_calls
    return functions


def read_profile(file: Path) -> Profile:
    functions = read_functions(file)
    known: dict[str, dict[str, float]] = {}

    def shares(name: str, layer: str | None) -> dict[str, float]:
        if layer is not None:
            return {layer: 1.0}
        if name not in known:
            known[name] = {"other": 1.0}  # ends a recursion
            callers = functions.get(name, Function()).callers
            if total := callers.total():
                result: dict[str, float] = {}
                for caller, spent in callers.items():
                    for each, share in shares(*caller).items():
                        result[each] = result.get(each, 0) + share * spent / total
                known[name] = result
        return known[name]

    def add(to: Counter[str], amount: int, name: str, layer: str | None) -> None:
        for each, share in shares(name, layer).items():
            to[each] += round(amount * share)

    profile = Profile()
    for name, function in functions.items():
        for layer, (instructions, system_calls) in function.events.items():
            profile.total += instructions
            add(profile.instructions, instructions, name, layer)
            add(profile.system_calls, system_calls, name, layer)
        for pattern, counts in ((COPIES, profile.copies), (ALLOCATIONS, profile.allocations),
                                (WAKE_UPS, profile.wake_ups)):
            if pattern.search(name):
                for caller, number in function.calls.items():
                    add(counts, number, *caller)
    return profile
