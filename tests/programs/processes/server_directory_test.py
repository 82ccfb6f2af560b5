# SPDX-License-Identifier: BSL-1.0
"""The data directory is private and durable, with either store."""

import shutil
import subprocess

from server_support import PROGRAM, Server, ServerTest, eventually, free_ports


def shared(folder):
    return [path.name for path in folder.rglob("*") if path.is_file() and path.stat().st_mode & 0o77]


class FileStore(ServerTest):
    store = "files"

    def run_once(self, *command, **how):
        options = ["--id", "1", "--peers", f"1=127.0.0.1:{free_ports(1)[0]}", "--store", self.store]
        with Server(self.folder, options, umask=0, **how) as server:
            try:
                eventually(lambda: server.poll() is not None or server.is_writable())
                if "without RocksDB" in server.log():
                    self.skipTest("built without RocksDB")
                return server.call(*command)
            finally:
                server.terminate()

    def test_new_directories_and_files_are_private(self):
        self.run_once("SET", "a", "b")
        self.assertEqual(shared(self.folder / "data"), [])
        for name in ("data", "data/log"):
            self.assertEqual((self.folder / name).stat().st_mode & 0o777, 0o700)

    def test_files_are_private_in_a_shared_directory(self):
        log = self.folder / "data/log"
        log.mkdir(parents=True)
        log.chmod(0o777)
        self.run_once("SET", "a", "b")
        self.assertEqual(shared(log), [])
        self.assertEqual(log.stat().st_mode & 0o777, 0o777)

    def test_ancestors_are_synced_even_if_the_operator_created_them(self):
        if not shutil.which("strace") or subprocess.run(["strace", "-o/dev/null", "true"], check=False).returncode:
            self.skipTest("strace does not work here")
        wrapper = self.folder / "traced"
        wrapper.write_text(f'#!/bin/sh\nexec strace -D -y -e fsync -o "{self.folder}/syncs" "{PROGRAM}" "$@"\n')
        wrapper.chmod(0o700)
        (self.folder / "data/log").mkdir(parents=True)
        self.run_once("SET", "a", "b", executable=wrapper)
        for path in (self.folder, self.folder / "data"):
            self.assertIn(f"<{path.resolve()}>", (self.folder / "syncs").read_text())


class RocksDbStore(FileStore):
    store = "rocksdb"

    def test_existing_files_become_private(self):
        self.run_once("SET", "a", "b")
        for path in (self.folder / "data/log").iterdir():
            path.chmod(0o644)
        self.assertEqual(self.run_once("GET", "a"), b"b")
        self.assertEqual(shared(self.folder / "data"), [])
