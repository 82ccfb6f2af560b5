# SPDX-License-Identifier: BSL-1.0
"""The recipes of operations.md, beside this file."""

import os
import pathlib
import re

from harness.case import case
from harness.cluster import tail
from harness.outcome import expect, say, wait_until
from harness.processes import end, spawn

PAGE = pathlib.Path(__file__).with_suffix(".md")


def addresses(*numbers):
    return [(f"127.0.1.{number}", 6379) for number in numbers]


@case(seconds=150)
def operations(context):
    """the server's recipes are pasted into a shell, while clients write"""
    steps = [(part.split("\n")[0], block) for part in PAGE.read_text().split("\n## ")
             for block in re.findall(r"```sh\n(.*?)```", part, re.DOTALL)]
    loses_data = [title for title, _ in steps].index("Recover from the loss of a majority")
    typed, shown, done = (context.folder / name for name in ("typed", "shell.log", "done"))
    os.mkfifo(typed)
    shell = spawn(["bash", "-e", typed.name], shown,
                  {"PATH": f"{context.server.resolve().parent}:{os.environ['PATH']}"}, cwd=context.folder)

    def paste(title, block):
        print(f"{block}touch done", file=keyboard, flush=True)
        wait_until(lambda: done.exists() or shell.poll() is not None, 40, f"'{title}' ends")
        expect(done.exists(), f"'{title}' has failed:\n{tail(shown)}")
        done.unlink()
        say(title)

    try:
        with open(typed, "w", encoding="utf-8") as keyboard:
            paste(*steps[0])
            with context.load(None, addresses(1, 2, 3, 4, 5, 6), budget=10**6) as load:
                for title, block in steps[1:loses_data]:
                    load.wait_progress(50, 15, f"before '{title}'")
                    paste(title, block)
            context.judge_all(None, addresses(1, 2, 4, 5))
            for step in steps[loses_data:]:
                paste(*step)
    finally:
        end(shell)
