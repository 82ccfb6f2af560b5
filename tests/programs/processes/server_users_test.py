# SPDX-License-Identifier: BSL-1.0
"""The users file: formats, errors and reloading."""

import os
import resource
import signal
import time
import unittest

from server_support import HASH, ROOT, ServerTest


class Users(ServerTest):
    def test_files_as_editors_save_them(self) -> None:
        for encoding, end in (("utf-8-sig", "\n"), ("utf-8", "\r\n"), ("utf-8", "\r")):
            with self.subTest(encoding=encoding, end=end):
                self.write_users(
                    end.join([f"ann:{HASH} ", " ", "  # note", f"\tzoë : {HASH} # ops"]),
                    encoding,
                )
                server = self.start("--users", self.users)
                for name in ("ann", "zoë"):
                    self.assertEqual(server.call("AUTH", name, "secret"), "OK")

    def test_hash_methods(self) -> None:
        server = self.start("--users", ROOT / "tests/fuzz/corpus/users_file/methods")
        for name in ("md5", "sha256", "sha512", "bcrypt", "yescrypt", "zoë"):
            self.assertEqual(server.call("AUTH", name, "secret"), "OK")

    def test_unusable_hashes_stop_the_start(self) -> None:
        for bad in (
            "",
            "secret",
            HASH[:-1],
            HASH + ":19000:0",
            HASH.replace("$6$", "$apr1$"),
            HASH.replace("$6$", "$6$rounds=1$"),
            HASH.replace("pepper", "p" * 17),
            "$2b$99$" + "a" * 53,
        ):
            with self.subTest(bad):
                self.write_users(f"ann:{HASH}\nbob:{bad}\n")
                self.assertNotRegex(
                    self.assert_rejected("users:2: ", "--users", self.users),
                    "secret|pepper",
                )

    def test_unusable_files_stop_the_start(self) -> None:
        self.assert_rejected("No such file", "--users", self.users)
        self.assert_rejected("directory", "--users", self.folder)
        for text, cause in (
            ("# nobody\n", "no users"),
            (f"a:{HASH}\n a :{HASH}", "twice"),
            ("x" * 10**6, "users:1"),
        ):
            self.write_users(text)
            self.assert_rejected(cause, "--users", self.users)

    def test_failed_reload_is_reported_once_and_keeps_the_users(self) -> None:
        self.write_users(f"ann:{HASH}")
        server = self.start("--users", self.users)
        self.write_users("ann")
        self.assertEqual(server.call("AUTH", "ann", "secret"), "OK")
        time.sleep(1.3)  # past a retry
        self.assertEqual(server.log().count("keeping the previous users"), 1)
        self.assertEqual(server.metric("synod_users_reload_failures_total"), 1)
        self.assertEqual(server.metric("synod_users_last_reload_successful"), 0)
        self.users.unlink()
        os.mkfifo(self.users)
        server.wait_for("not a regular file")
        self.write_users(f"bob:{HASH}")
        server.wait_for("read again")
        self.assertEqual(server.metric("synod_users_last_reload_successful"), 1)
        self.assertRegex(server.call("AUTH", "ann", "secret"), "^WRONGPASS")

    @unittest.skipUnless(hasattr(resource, "prlimit"), "needs Linux")
    def test_recovers_from_a_lack_of_descriptors(self) -> None:
        self.write_users(f"ann:{HASH}")
        server = self.start("--users", self.users)
        with server.connect() as client:
            client.call("AUTH", "ann", "secret")
            client.call("SET", "a", 1)
            limits = resource.prlimit(server.pid, resource.RLIMIT_NOFILE)
            resource.prlimit(server.pid, resource.RLIMIT_NOFILE, (3, limits[1]))
            self.write_users(f"bob:{HASH}")
            self.assertEqual(client.call("AUTH", "ann", "secret"), "OK")
        with server.connect() as client:
            server.wait_for("cannot accept a client connection: Too many open files")
            resource.prlimit(server.pid, resource.RLIMIT_NOFILE, limits)
            server.wait_for("read again")
            self.assertEqual(client.call("AUTH", "bob", "secret"), "OK")

    def test_sighup_reloads(self) -> None:
        self.write_users("".join(f"user{n}:{HASH}\n" for n in range(2000)))
        server = self.start("--users", self.users)
        for times in (1, 2):
            server.send_signal(signal.SIGHUP)
            server.wait_for("read again, 2000 users", times)
