# SPDX-License-Identifier: BSL-1.0
"""Sends the same commands to synod-server and to Redis 7.0, and compares the bytes."""

import hashlib
import random
import shlex
import shutil
import socket
import subprocess

from server_support import PATIENCE, ROOT, ServerTest, encode, eventually, free_ports

FIXED = r"""
exec; discard; unwatch; multi; exec; multi; multi; watch a; set a x; incr a; get a; unwatch; exec
multi; set a 2; nothing 1; get a; exec; get a; multi; get; exec; multi; set a 3; discard; get a
multi; exec 1; exec; multi; ping; ping a b; echo x; select 0; client getname; dbsize; exec
multi; script load; exec; multi; script nothing; exec
watch a; exec; set a x; multi; exec; watch z; del z; multi; exec; watch z; set z 1; del z; multi; exec
watch a; flushall; multi; exec; watch a; flushall; multi; exec; watch a; set a 1; watch a; multi; exec
watch a; set a 1; multi; nothing; exec; multi; flushall; set b 1; keys *; scan 0; exec
mset a ohmytext b mynewtext; lcs a b; lcs a b idx minmatchlen 4 withmatchlen; lcs a b len idx
set a 10.50; incrbyfloat a 0.1; incrbyfloat a 5.0e3; incrbyfloat a inf; incrbyfloat a 1e99999
set a 1e30; incrbyfloat a 1; set a -0; incrbyfloat a -1e-30; incrbyfloat a 7e-18; incrbyfloat a nan
set a 1 pxat 4000000000500; pexpiretime a; expiretime a; rename a b; pexpiretime b; expiretime a
pexpireat b 4000000000500 gt; pexpireat b 4000000000500 lt; expireat b 9223372036854775807
set a 1 exat 0; set a 1 exat 1; exists a; setrange a 536870912 x; expire b -9223372036854775808
eval x -1; eval x 1; eval x y; evalsha x 0; script kill; script flush x; script exists; script x
script load 'return +'; script load 'return 1'; evalsha E0E1F9FABFC9D4800C877A703B823AC0578FF8DB 0
script flush; evalsha e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0; watch a; multi; reset; exec
"""
# Upper-case words are replaced with one of their choices.
TEMPLATES = """get K; set K V; set K V OPT OPT; getex K OPT; getdel K; getset K V; setnx K V; append K V
del K K; mset K V K V; msetnx K V K V; mget K K; incr K; incrby K N; decrby K N; incrbyfloat K V
getrange K N N; substr K N N; setrange K N V; strlen K; lcs K K; lcs K K idx; touch K K; persist K
expireat K AT IF; expireat K AT IF IF; expire K -1 IF; pexpireat K 5; rename K K; renamenx K K"""
CHOICES = {
    "K": "a|b|c",
    "V": "1|-7|0.1|.5|3.|+2|1e3|007|abcab|bca|''|' 1'|9223372036854775807",
    "N": "0|1|2|5|-1|-2|-9|-20|30|x|01",
    "OPT": "|nx|xx|get|keepttl|persist|exat AT|pxat 0|ex x|ex",
    "IF": "|nx|xx|gt|lt|no",
}


def commands_in(text: str) -> list[list[str]]:
    return [shlex.split(each) for each in text.strip().replace("\n", ";").split(";")]


def expand(words: list[str], draw: random.Random) -> list[str]:
    expanded = []
    for word in words:
        if word == "AT":
            expanded.append(str(draw.randrange(4 * 10**9, 8 * 10**9)))
        elif word in CHOICES:
            expanded += expand(shlex.split(draw.choice(CHOICES[word].split("|"))), draw)
        else:
            expanded.append(word)
    return expanded


class RawClient:
    def __init__(self, port: int) -> None:
        with socket.create_connection(("127.0.0.1", port), PATIENCE) as connection:
            self.stream = connection.makefile("rwb")

    def read(self) -> bytes:
        line = self.stream.readline()
        if line[0] in b"$=" and int(line[1:]) >= 0:
            return line + self.stream.read(int(line[1:]) + 2)
        if line[0] in b"*~%":
            count = int(line[1:]) * (2 if line.startswith(b"%") else 1)
            return line + b"".join(self.read() for _ in range(count))
        return line

    def pipeline(self, commands: list[list[str]]) -> list[bytes]:
        self.stream.write(b"".join(encode(*command) for command in commands))
        self.stream.flush()
        return [self.read() for _ in commands]


class AgainstRedis(ServerTest):
    def setUp(self) -> None:
        super().setUp()
        program = shutil.which("redis-server")
        if not program or b"v=7.0." not in subprocess.check_output(
            [program, "--version"]
        ):
            self.skipTest("needs redis-server 7.0")
        port, log = free_ports(1)[0], self.folder / "redis.log"
        redis = subprocess.Popen(
            [
                program,
                "--bind",
                "127.0.0.1",
                "--port",
                str(port),
                "--save",
                "",
                "--logfile",
                log,
            ],
            cwd=self.folder,
        )
        self.addCleanup(redis.wait)
        self.addCleanup(redis.kill)
        eventually(lambda: log.exists() and "Ready to accept" in log.read_text())
        server = self.start("--request-timeout-ms", "20000")
        for _ in range(
            10
        ):  # so that a delayed reading is not the one that sets the clock
            server.call("TIME")
        self.ours, self.theirs = RawClient(server.port), RawClient(port)
        self.addCleanup(self.ours.stream.close)
        self.addCleanup(self.theirs.stream.close)

    def compare(self, commands: list[list[str]]) -> None:
        for resp in "23":
            for client in self.ours, self.theirs:
                client.pipeline([["reset"], ["hello", resp], ["flushall"]])
            differences = []
            for first in range(0, len(commands), 100):
                part = commands[first : first + 100]
                rows = zip(
                    part,
                    self.ours.pipeline(part),
                    self.theirs.pipeline(part),
                    strict=True,
                )
                differences += [str(row) for row in rows if row[1] != row[2]]
            if differences:
                self.fail(
                    f"RESP{resp} (command, synod, Redis):\n"
                    + "\n".join(differences[:20])
                )

    def test_fixed_commands(self) -> None:
        self.compare(commands_in(FIXED))

    def test_scripts(self) -> None:
        scripts = (
            (ROOT / "tests/programs/processes/server_redis_scripts.txt").read_text().splitlines()
        )
        for line in (
            "lua",
            "lua flags=no-writes,allow-stale",
            "lua flags=x",
            "lua x",
            "sh",
        ):
            scripts.append(f"#!{line}\nreturn redis.call('del', 'a')")
        commands = []
        for script in scripts:
            sha = hashlib.sha1(script.encode()).hexdigest()
            commands += [
                ["eval", script, "1", "a", "v"],
                ["script", "exists", sha],
                ["evalsha_ro", sha, "0"],
            ]
        self.compare(commands)

    def test_random_sequences(self) -> None:
        draw, templates = random.Random(1), commands_in(TEMPLATES)

        def some(most: int) -> list[list[str]]:
            prefixes = [[], [], ["eval", "return redis.call(unpack(ARGV))", "0"]]
            chosen = draw.choices(templates, k=draw.randint(1, most))
            return [draw.choice(prefixes) + expand(each, draw) for each in chosen]

        commands = []
        for _ in range(500):
            end = draw.choice(["exec"] * 9 + ["discard"])
            commands += [
                expand(["watch", "K"], draw),
                *some(3),
                ["multi"],
                *some(5),
                [end],
            ]
        self.compare(commands)

    def test_random_patterns(self) -> None:
        draw = random.Random(2)
        parts = [*"ab.*+-?()[]^$%", "%a", "%1", "%b()", "%f[a]", "[^a]", "[a-c]", "(a)"]
        script = "return {{pcall(string.find, unpack(KEYS))}, {pcall(string.gsub, KEYS[1], KEYS[2], '_')}}"
        self.compare(
            [
                [
                    "eval",
                    script,
                    "2",
                    "".join(draw.choices("aab()", k=8)),
                    "".join(draw.choices(parts, k=4)),
                ]
                for _ in range(500)
            ]
        )
