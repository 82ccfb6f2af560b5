# SPDX-License-Identifier: BSL-1.0
"""Servers, peers and clients over TLS, users with passwords, and those whom nobody knows."""

import shutil
import ssl
import subprocess

from cases.kill import kill_and_restart
from harness import resp
from harness.case import case
from harness.outcome import Skipped, expect, expect_equal, say, wait_until

NODE = "serverAuth,clientAuth"


def run(folder, *words):
    if not shutil.which("openssl"):
        raise Skipped("no openssl here")
    return subprocess.run(["openssl", *words], cwd=folder, check=True, capture_output=True).stdout


def make_authority(folder, name):
    run(folder, "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
        "-addext", "keyUsage=critical,keyCertSign,cRLSign",
        "-subj", f"/CN={name}", "-keyout", f"{name}.key", "-out", f"{name}.pem")


def sign(folder, authority, name, purpose, days=2):
    run(folder, "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
        "-subj", f"/CN={name}", "-keyout", f"{name}.key", "-out", f"{name}.csr")
    (folder / f"{name}.ext").write_text(f"basicConstraints=CA:FALSE\nextendedKeyUsage={purpose}\nsubjectAltName=IP:127.0.0.1\n")
    run(folder, "x509", "-req", "-in", f"{name}.csr", "-CA", f"{authority}.pem", "-CAkey", f"{authority}.key",
        "-CAcreateserial", "-days", str(days), "-extfile", f"{name}.ext", "-out", f"{name}.pem")


def client(folder, name=None):
    made = ssl.create_default_context(cafile=folder / "ca.pem")
    made.check_hostname = False
    if name:
        made.load_cert_chain(folder / f"{name}.pem", folder / f"{name}.key")
    return made


def is_let_in(address, shown):
    """Whether somebody with this certificate gets an answer."""
    was, resp.tls = resp.tls, shown
    try:
        with resp.Connection(address) as connection:
            return connection.call("PING") == "PONG"
    except resp.Broken:
        return False
    finally:
        resp.tls = was


def make_authorities(context):
    """Ours, which knows ann, and another one, which knows eve; the folder that they are in."""
    for authority, name in (("ca", "ann"), ("other", "eve")):
        make_authority(context.folder, authority)
        sign(context.folder, authority, name, "clientAuth")
    return context.folder


def start_with_tls(cluster):
    folder = cluster.folder
    for node in cluster.nodes:
        name = f"server-{node.number}"
        sign(folder, "ca", name, NODE)
        node.extra = ["--tls-certificate", folder / f"{name}.pem", "--tls-key", folder / f"{name}.key",
                      "--tls-authorities", folder / "ca.pem"]
    resp.tls = client(folder, "ann")
    cluster.start()


@case(seconds=120)
def tls(context):
    """over TLS the leader is killed under load; strangers are refused, and nothing acknowledged is lost"""
    folder = make_authorities(context)
    with context.cluster() as cluster:
        start_with_tls(cluster)
        strangers = {"another authority": client(folder, "eve"), "no certificate": client(folder), "no TLS": None}
        for what, shown in strangers.items():
            expect(not is_let_in(cluster.nodes[0].client, shown), f"who has {what} is let in")
        expect(not is_let_in(cluster.nodes[0].peer, resp.tls), "a client is let in where nodes speak")
        wait_until(lambda: "'/CN=ann' is rejected: is not a node certificate" in cluster.nodes[0].log_text(), 5,
                   "node 1 says whom it refused")
        with context.load(cluster) as load:
            load.wait_progress(100, 10, "before the first fault")
            for _ in range(context.rounds(2, 5)):
                kill_and_restart(cluster, load, cluster.wait_leader())
        cluster.wait_caught_up()
        context.judge_all(cluster)
        say(f"refused: {', '.join(strangers)}, and a client where nodes speak")


def shown_by(node):
    with resp.Connection(node.client) as connection:
        return dict(part[0] for part in connection.socket.getpeercert()["subject"])["commonName"]


@case(seconds=90)
def renewed_certificates(context):
    """certificates are renewed under load without a restart; an expired one is neither used nor let in"""
    folder = make_authorities(context)
    sign(folder, "ca", "late", "clientAuth", days=-1)

    def renew(node, name, days):
        sign(folder, "ca", name, NODE, days)
        for part in ("key", "pem"):
            (folder / f"{name}.{part}").rename(folder / f"server-{node.number}.{part}")

    with context.cluster() as cluster:
        start_with_tls(cluster)
        expect(not is_let_in(cluster.nodes[0].client, client(folder, "late")), "an expired client is let in")
        with context.load(cluster) as load:
            for node in cluster.nodes:
                load.wait_progress(50, 15, f"before node {node.number} gets another certificate")
                renew(node, "expired", -1)
                expect_equal(shown_by(node), f"server-{node.number}", "the certificate in use")
                wait_until(lambda node=node: shown_by(node) and "has expired; the previous" in node.log_text(),
                           10, "it says why it keeps the old one")
                renew(node, "renewed", 2)
                wait_until(lambda node=node: shown_by(node) == "renewed", 10, "the new one is in use")
            kill_and_restart(cluster, load, cluster.wait_leader())  # nodes connect with the new ones
        context.judge_all(cluster)


def answer_as(node, user, password):
    """The first word of the last reply, where a client logs in and writes."""
    with resp.Connection(node.client, timeout=10) as connection:
        try:
            if user:
                connection.call("AUTH", user, password)
            return connection.call("SET", "by", user)
        except resp.Refusal as refusal:
            return refusal.code


@case()
def users(context):
    """only users with their passwords write, at any node; the file is changed while the nodes run"""
    file = context.folder / "users"

    def only(user, password):
        file.with_suffix(".new").write_bytes(f"{user}:".encode() + run(context.folder, "passwd", "-6", password))
        file.with_suffix(".new").rename(file)

    only("ann", "first")
    with context.cluster(extra=["--users", file]) as cluster:
        for node in cluster.nodes:
            node.start()
        for node in cluster.nodes:
            wait_until(lambda node=node: "leads" in node.log_text() or "follows" in node.log_text(), 20, "a leader")
            wait_until(lambda node=node: answer_as(node, "ann", "first") == "OK", 20, "ann writes")
            expect_equal(answer_as(node, "", ""), "NOAUTH", "without a password")
            expect_equal(answer_as(node, "ann", "second"), "WRONGPASS", "with a wrong one")
        only("bob", "second")
        for node in cluster.nodes:
            wait_until(lambda node=node: answer_as(node, "bob", "second") == "OK", 20, "bob writes", every=0.2)
            expect_equal(answer_as(node, "ann", "first"), "WRONGPASS", "a user who was removed")
