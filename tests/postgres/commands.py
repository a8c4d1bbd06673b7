#!/usr/bin/env python3
"""Tests the localhsm commands that manage an estate that is shared through PostgreSQL.

This covers share, join, leave, upgrade, and destroy, and the behavior of status, run, and snapshot load.
"""

import base64
import glob
import grp
import itertools
import json
import os
import pathlib
import re
import shlex
import signal
import socket
import stat
import subprocess
import unittest

import lab
import namespaces
import postgres
import tables
from lab import ADMIN, PASSWORD

SECRET = "Xyzzy-77"
NUMBERS = itertools.count()


def mode_of(path):
    return stat.S_IMODE(os.stat(path).st_mode)


def files_of(host):
    """Returns the file names in the host's LOCALHSM_HOME, ignoring lock files and SQLite's temporary files."""
    names = os.listdir(host.home) if os.path.isdir(host.home) else []
    return sorted(set(names) - {"estate.db-wal", "estate.db-shm", "estate.lock"})


class Host(lab.Estate):
    def environment(self, *more):
        """Sets PGHOST so that a database URL without a host can't reach a real server on this machine."""
        return super().environment({"PGHOST": self.work}, *more)


class SharingTest(lab.LabTest):
    """Runs the commands as a PostgreSQL role that requires a password and isn't a superuser."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.server = postgres.Server().__enter__()
        cls.addClassCleanup(cls.server.close)
        cls.server.sql(f"CREATE ROLE team LOGIN PASSWORD '{SECRET}'; GRANT CREATE ON DATABASE postgres TO team")
        cls.server.set_access(f"local all {postgres.USER} trust", "local all all scram-sha-256")
        cls.server.stop()
        cls.server.start()
        cls.url = f"postgresql://team:{SECRET}@/postgres?host={cls.server.dir}"

    def setUp(self):
        self.name = f"estate-{next(NUMBERS)}"
        self.first = self.host()
        self.invitation = self.first.path("team.json")
        self.share = ["share", "--database", self.url, "--name", self.name, "--invitation", self.invitation]

    def host(self):
        return Host(self.lab, f"host-{next(NUMBERS)}")

    def make_cluster(self):
        self.first.lab_command("set", "password-cost", "fast")
        self.first.up("source")

    def make_shared(self):
        self.make_cluster()
        return self.first.lab_command(*self.share).data

    def joined(self):
        host = self.host()
        host.lab_command("join", self.invitation)
        return host

    def is_in_database(self):
        return self.server.sql(f"SELECT count(*) FROM pg_namespace WHERE nspname = 'localhsm_{self.name}'") == "1"

    def changed_invitation(self, **members):
        return self.first.write("changed.json", json.dumps({**json.loads(self.first.read("team.json")), **members}))

    def assertFails(self, host, *words, saying):
        result = host.run("localhsm", *words)
        self.assertNotEqual(result.status, 0, str(result))
        self.assertRegex(" ".join((result.stdout + result.stderr).split()), saying)

    def assertUsers(self, host, *names):
        users = host.ask("user", "list")["users"]
        self.assertEqual({user["username"] for user in users}, {"admin", "app_user", *names})

    def assertStillLocal(self):
        self.assertEqual(files_of(self.first), ["estate.db", "estate.key"])
        self.assertFalse(self.is_in_database())
        self.assertUsers(self.first)

    # Tests for 'localhsm share'

    def test_share_moves_the_estate_and_keeps_a_snapshot(self):
        answer = self.make_shared()
        self.assertEqual((answer["name"], answer["invitation"]), (self.name, self.invitation))
        self.assertEqual(files_of(self.first), [os.path.basename(answer["snapshot"]), "estate.key", "estate.shared"])
        for path in self.invitation, answer["snapshot"], os.path.join(self.first.home, "estate.shared"):
            self.assertEqual(mode_of(path), 0o600, path)
        second, copy = self.joined(), self.host()
        second.make_users("alice")
        self.assertUsers(self.first, "alice")
        copy.lab_command("snapshot", "load", answer["snapshot"])
        self.assertUsers(copy)
        status = second.lab_command("status").data
        self.assertEqual((status["shared"], status["name"]), (True, self.name))
        self.assertIn(self.server.dir, status["database"])
        self.assertNotIn("shared", copy.lab_command("status").data)

    def test_share_again_only_writes_the_invitation(self):
        self.make_shared()
        text = self.first.read("team.json")
        self.assertNotIn("snapshot", self.first.lab_command(*self.share).data)
        second = self.joined()
        os.chmod(second.work, 0o2770)
        second.lab_command("share", "--invitation", "copy.json", env={"LOCALHSM_DATABASE": "dbname=other"})
        self.assertEqual((second.read("copy.json"), mode_of(second.path("copy.json"))), (text, 0o600))
        self.assertFails(second, "share", "--name", "other", "--invitation", "x.json", saying="already shared")

    def test_share_overwrites_an_existing_file_only_with_replace(self):
        self.make_cluster()
        self.first.write("team.json", "mine")
        self.assertFails(self.first, *self.share, saying="add --replace")
        self.assertEqual(self.first.read("team.json"), b"mine")
        self.assertStillLocal()
        self.first.lab_command(*self.share, "--replace")
        self.assertUsers(self.joined())

    def test_failed_share_leaves_no_files(self):
        self.make_shared()
        other = self.host()
        words = ["share", "--invitation", "other.json", "--name", self.name, "--database"]
        for url, saying in (self.url, self.name), (self.url.replace(SECRET, "wrong"), "Cannot connect"):
            self.assertFails(other, *words, url, saying=saying)
            self.assertEqual((files_of(other), os.listdir(other.work)), ([], []))
        other.lab_command("join", self.invitation)

    def test_share_changes_nothing_if_it_cannot_write_its_files(self):
        self.make_cluster()
        self.assertFails(self.first, *self.share[:-1], "missing/team.json", saying="No such file")
        self.assertStillLocal()
        # The file size limit is large enough for the invitation file, but too small for the snapshot.
        result = self.first.shell("trap '' XFSZ; ulimit -f 64; " + shlex.join(["localhsm", *self.share]), check=False)
        self.assertRefused(result, re.compile(r"before-share-.*File too large"))
        self.assertFalse(os.path.exists(self.invitation))
        self.assertStillLocal()

    def test_share_rejects_a_tampered_estate(self):
        self.make_cluster()
        self.first.sql("UPDATE setting SET value = 'standard' WHERE name = 'password-cost'")
        self.assertFails(self.first, *self.share, saying="altered from outside")
        self.assertFalse(self.is_in_database() or os.path.exists(self.invitation))

    def test_share_can_be_rerun_after_it_is_killed(self):
        """Kills 'localhsm share' after each step that changes a file, and checks that a rerun succeeds."""
        steps = {"before-share-*": True, "estate.shared": True, "estate.db": False}
        for pattern, exists in steps.items():
            with self.subTest(step=pattern):
                self.setUp()
                self.make_cluster()
                with subprocess.Popen([self.lab.program("localhsm"), *self.share], env=self.first.environment(),
                                      stdout=subprocess.DEVNULL) as process:
                    while process.poll() is None and bool(glob.glob(f"{self.first.home}/{pattern}")) != exists:
                        pass
                    process.send_signal(signal.SIGKILL)
                if os.path.exists(self.invitation):
                    self.assertNotIn("estate.db", files_of(self.first))
                self.first.make_users("alice")
                self.first.lab_command(*self.share)
                self.assertUsers(self.joined(), "alice")

    # Tests for 'localhsm join'

    def test_join_before_there_are_clusters(self):
        answer = self.first.lab_command("share", *self.share[3:], env={"LOCALHSM_DATABASE": self.url}).data
        self.assertNotIn("snapshot", answer)
        second = self.host()
        result = second.lab_command("join", self.invitation)
        self.assertEqual((result.data["changed"], result.data["clusters"]), (True, []))
        self.assertIn("no usable cluster yet", result.stderr)
        self.make_cluster()
        self.assertTrue(second.lab_command("join").data["changed"])
        self.assertUsers(second)
        self.assertFalse(second.lab_command("join", self.invitation).data["changed"])

    def test_join_accepts_other_encodings_stdin_and_symlinks(self):
        self.make_shared()
        text = self.first.read("team.json").decode()
        for encoding in "utf-8-sig", "utf-16":
            host = self.host()
            os.chmod(host.write("team.json", text.replace("\n", "\r\n").encode(encoding)), 0o644)
            self.assertIn("Other users can read", host.lab_command("join", "team.json").stderr)
        self.assertEqual(self.host().lab_command("join", "/dev/stdin", stdin=text).stderr, "")
        self.assertEqual(self.host().lab_command("join", "-", stdin=text).stderr, "")
        self.assertFails(self.host(), "join", "-", saying="standard input: it is empty")
        self.assertUsage(self.first.run("localhsm", "share", "--invitation", "-"), "standard output")
        pod = self.host()
        pod.shell(f"mkdir ..2026 && install -m 440 {self.invitation} ..2026 && ln -s ..2026 ..data && "
                  "ln -s ..data/team.json . && mkdir -m 2770 $LOCALHSM_HOME")
        self.assertEqual(pod.lab_command("join", "team.json").stderr, "")
        self.assertUsers(pod)

    def test_join_can_override_the_database_url(self):
        self.make_shared()
        path = self.changed_invitation(database=f"host={self.first.work}")
        second = self.host()
        self.assertFails(second, "join", path, saying="Cannot connect")
        second.lab_command("join", "--database", self.url, path)
        self.assertTrue(second.lab_command("join", path, env={"LOCALHSM_DATABASE": self.server.url}).data["changed"])
        self.assertNotIn(SECRET.encode(), pathlib.Path(second.home, "estate.shared").read_bytes())
        self.assertUsers(second)

    def test_failed_join_leaves_no_files(self):
        self.make_shared()
        second = self.host()
        self.assertFails(second, "join", self.changed_invitation(key=base64.b64encode(bytes(32)).decode()),
                         saying="can't decrypt the estate")
        self.assertFails(second, "join", self.changed_invitation(name="other"), saying="ask for a new invitation")
        self.assertFails(second, "join", self.invitation, "--cluster-id", "cluster-aaaaaaaaaaa", saying="no cluster")
        self.assertEqual(files_of(second), [])
        ca_file = os.path.join(self.first.client, "etc", "customerCA.crt")
        second.run("configure-cli", "-a", "10.9.9.9", "--hsm-ca-cert", ca_file, check=True)
        self.assertFails(second, "join", self.invitation, saying="not in this estate")
        self.assertEqual(files_of(second), [])

    def test_join_does_not_overwrite_a_local_estate(self):
        self.make_shared()
        second = self.host()
        second.lab_command("set", "password-cost", "fast")
        self.assertFails(second, "join", self.invitation, saying="LOCALHSM_HOME")
        self.assertEqual(files_of(second), ["estate.db", "estate.key"])

    # Tests for other commands on a shared database

    def test_signing_keys_reach_another_host_with_the_suggested_commands(self):
        self.first.lab_command("set", "password-cost", "fast")
        self.first.up("source", "--admins", "2", "--quorum", "2")
        shared, second = self.first.lab_command(*self.share), self.host()
        joined = second.lab_command("join", self.invitation)
        self.assertRegex(joined.stderr, r"(?m)^  admin2 in cluster-")
        with lab.LiveSession(second) as session:
            session.must(lab.LOGIN_ADMIN)
            session.must("quorum token-sign generate --service user --token token")
            pack, unpack = re.findall(r"run '([^']*)'", second.run("localhsm", "approve", "token").data)
            self.assertIn(f"\n  {pack}\n  {unpack}\n", joined.stderr)
            for command in re.search(r"(?m)^  (.*tar .*)", shared.stderr)[1], pack:
                self.first.shell(f"{command} && mv user-keys.tar {second.work}")
                second.shell(unpack)
            self.assertEqual(second.lab_command("approve", "token").data["still-needed"], 0)
        self.assertEqual(second.lab_command("join").stderr, "")
        self.assertRegex(second.lab_command("leave", "--yes", "--output", "text").stdout, r"\ADisconnected this host")

    def test_leave(self):
        self.make_shared()
        second = self.joined()
        self.assertUsage(second.run("localhsm", "leave"), "--yes")
        self.assertEqual(second.lab_command("leave", "--yes").data["removed-from-config"],
                         [self.first.clusters["source"]])
        self.assertEqual(files_of(second), [])
        self.assertUsers(self.first)
        second.lab_command("join", self.invitation)
        self.assertUsers(second)
        pathlib.Path(second.home, "estate.shared").write_bytes(b"")
        second.lab_command("leave", "--yes")
        self.assertEqual(files_of(second), [])

    def test_down_removes_a_cluster_for_all_hosts(self):
        self.make_shared()
        second, old = self.joined(), self.first.clusters["source"]
        self.assertFails(second, "down", saying="affects all hosts that share")
        self.assertIn(f"localhsm down --cluster-id {old} --yes", second.lab_command("down", "--yes").stderr)
        self.assertEqual(self.first.lab_command("status").data["clusters"], [])
        second.up("new")
        self.assertEqual(self.first.run("localhsm", "doctor").status, 1)
        hint = self.first.cli("user", "list", env={"LOCALHSM_ERROR_DETAIL": "1"}).stderr.partition("Hint:")[2]
        self.assertEqual(re.findall("'(.+?)'", hint), [f"localhsm down --cluster-id {old} --yes", "localhsm join"])
        self.assertEqual(self.first.lab_command("down", "--cluster-id", old, "--yes").data["deleted-hsms"], [])
        self.first.lab_command("join")
        self.assertUsers(self.first)
        self.first.lab_command("doctor")

    def test_following_the_hints_fixes_join_errors(self):
        self.make_shared()
        second = self.host()
        second.lab_command("set", "password-cost", "fast")
        self.assertFails(second, "leave", "--yes", saying="local estate, use 'localhsm destroy'")
        self.assertFails(second, "join", self.invitation, saying="run 'localhsm destroy' to delete")
        second.lab_command("destroy", "--yes")
        self.assertEqual(files_of(second), [])
        second.lab_command("set", "password-cost", "fast")
        second.lab_command("share", "--database", self.url, "--name", f"{self.name}-b", "--invitation", "other.json")
        self.assertFails(second, "join", self.invitation, saying="Run 'localhsm leave' first")
        second.lab_command("leave", "--yes")
        second.lab_command("join", self.invitation)
        pathlib.Path(second.home, "estate.shared").write_bytes(b"")
        self.assertFails(second, "status", saying="Run 'localhsm leave', and then join")
        second.lab_command("leave", "--yes")
        second.lab_command("join", self.invitation)
        self.assertUsers(second)

    def test_destroy(self):
        self.make_shared()
        second = self.joined()
        for words in [], ["--yes"], ["--name", self.name]:
            self.assertFails(second, "destroy", *words, saying=f"--yes --name {self.name}.*localhsm leave")
        self.assertFails(second, "destroy", "--yes", "--name", "default", saying="Nothing was changed")
        self.assertUsers(second)
        second.lab_command("destroy", "--yes", "--name", self.name)
        self.assertEqual((files_of(second), self.is_in_database()), ([], False))
        self.assertFails(self.first, "status", saying="localhsm leave")
        self.assertIn("clusters weren't removed", self.first.lab_command("leave", "--yes").stderr)

    def test_snapshot_load_replaces_the_estate_for_all_hosts(self):
        snapshot = self.make_shared()["snapshot"]
        second = self.joined()
        second.make_users("alice")
        self.assertFails(self.first, "snapshot", "load", snapshot, saying="for all hosts.*localhsm leave")
        self.assertTrue(self.first.lab_command("snapshot", "load", snapshot, "--replace").data["shared"])
        self.assertUsers(second)

    def test_upgrade(self):
        self.make_shared()
        answer = self.first.lab_command("upgrade").data
        self.assertEqual(answer["previous-schema"], answer["schema"])
        self.server.sql(f'UPDATE "localhsm_{self.name}".head SET version = 9')
        self.assertFails(self.first, "status", saying="localhsm upgrade")
        upgraded = self.first.lab_command("upgrade").data
        self.assertEqual((upgraded["previous-schema"], upgraded["schema"]), (9, answer["schema"]))
        self.assertUsers(self.joined())

    def test_set_access(self):
        self.make_shared()
        address = os.path.join(self.first.home, "estate.shared")
        self.first.lab_command("set", "access", "--group", grp.getgrgid(os.getgid()).gr_name)
        self.assertEqual(mode_of(address), 0o660)
        self.first.lab_command("set", "access", "--owner-only")
        self.assertEqual(mode_of(address), 0o600)

    def test_run(self):
        snapshot = self.make_shared()["snapshot"]
        self.assertIn(self.name, self.first.lab_command("run", "--", "localhsm", "status").stdout)
        # The Unix socket comes first in the URL, so libpq never connects to this TCP port.
        spare = socket.socket()
        self.addCleanup(spare.close)
        spare.bind(("127.0.0.1", 0))
        url = f"{self.url},127.0.0.1&port={self.server.port},{spare.getsockname()[1]}"
        self.first.lab_command("join", self.invitation, "--database", url)
        self.assertFails(self.first, "run", "--", "true", saying="--network.*--strict")
        self.assertIn(self.name, self.first.lab_command("run", "--network", "--", "localhsm", "status").stdout)
        for words in ["--fresh"], ["--strict"], ["--snapshot", snapshot]:
            self.assertNotIn("shared", self.first.lab_command("run", *words, "--", "localhsm", "status").data)

    def test_drill_cannot_access_the_shared_database(self):
        self.make_shared()
        state = self.first.path("..", "state")
        os.mkdir(state)
        os.symlink(self.first.home, state + "/localhsm")
        create = f"cloudhsm-cli user create --username carol --role crypto-user --password '{PASSWORD}'"
        bare = f"env -u LOCALHSM_HOME -u LOCALHSM_CLIENT -u LOCALHSM_TRIAL XDG_STATE_HOME={state}"
        for machine in namespaces.MACHINES.values():
            self.first.run(*machine, "localhsm", "drill", "--fail-on", "never", "--only", "user-create:1:throttled",
                           "--", "sh", "-c", f"{bare} {create}", env=ADMIN, check=True)
            self.first.run(*machine, "localhsm", "run", "--fresh", "--", "sh", "-c", f"{bare} {create}", env=ADMIN)
        self.first.shell(f"cp -r {self.first.home} {state}/copy")
        for script in ("localhsm destroy --yes; localhsm join team.json",
                       f'rm "$LOCALHSM_HOME"/estate.*; cp {state}/copy/* "$LOCALHSM_HOME"'):
            result = self.first.run("localhsm", "drill", "--", "sh", "-c", f"{script}; {create}", env=ADMIN)
            self.assertIn("can't connect to a shared estate", result.stdout + result.stderr)
        self.assertUsers(self.first)

    def test_documented_examples_succeed(self):
        commands = {command.path: command for command in tables.programs()["localhsm"][0]}
        self.make_cluster()
        for path in "share", "join", "upgrade", "leave":
            for example in commands[path].examples:
                words = shlex.split(example["command"])
                self.first.lab_command(*(self.url if "://" in word else word for word in words))

    # Tests that passwords and keys aren't exposed

    def test_database_password_appears_only_in_connection_files(self):
        self.make_cluster()
        self.first.lab_command("set", "journal", "on")
        gone = self.url.replace(self.server.dir, self.first.work)
        pairs = f"host={self.server.dir} user=team password = {SECRET} dbname=postgres"
        wrong = [gone, self.url + "&bad", self.url.replace("team:", "other:"), pairs + " 'open", pairs + " port=x",
                 self.url.replace(SECRET, SECRET + "%zz"), self.url.replace("postgresql", "postgress"),
                 self.url.replace("postgresql://", ""), self.url.replace(SECRET, f"{SECRET}/{SECRET}"),
                 self.url.replace(SECRET, f"x@{SECRET}")]
        bare = self.url.replace(f":{SECRET}", "")
        wrong += [f"{bare} password={SECRET}", f"{bare}&password={SECRET}%", f"{bare}&sslpassword={SECRET}",
                  f"postgresql:///postgres&password={SECRET}", f"postgresql:///postgres;sslpassword={SECRET}",
                  f"host={self.server.dir};password={SECRET}", f"user= password={SECRET}",
                  f"sslmode= password={SECRET}", f"postgresql://:1?password={SECRET}@%2F{SECRET}",
                  gone.replace(SECRET, f"{SECRET}%40%20{SECRET}")]
        slips = [words for url in (self.url, self.url + "&sslrootcert=ca.crt", pairs) for words in (
            [url], ["share", url], ["join", url], ["status", url], ["share", "--databse", url],
            ["share", f"--databse={url}"], ["share", "--invitation", url], ["join", "--database", url],
            ["share", "--invitation", "x.json", "--name", url], ["destroy", "--yes", "--name", url],
            ["share", "--database", *url.split(), "stray"], ["join", "x.json", url])]
        slips += [["join", "--database", "password=first", SECRET], ["join", "--database=password=first", SECRET],
                  ["join", "--database", *gone.replace(SECRET, f"first {SECRET}").split(), self.invitation]]
        lines = [*slips, *(["share", "--invitation", "x.json", "--database", url] for url in wrong), self.share,
                 *(["join", self.invitation, "--database", url] for url in wrong), ["join", self.invitation],
                 ["status"], ["status", "--output", "table"], ["upgrade"], ["destroy"], ["leave"], ["api-log"],
                 ["run", "--network", "--", "env"], ["snapshot", "save", "saved.snapshot"], ["report"]]
        for words in lines:
            result = self.first.run("localhsm", *words, env={"LOCALHSM_ERROR_DETAIL": "1"})
            self.assertNotIn("Xyzzy", result.stdout + result.stderr, words)
        self.assertGreater(len(result.data["commands"]), len(slips))
        self.first.ask("key", "list", as_user=ADMIN)
        holders = {path.name for path in pathlib.Path(self.first.dir).rglob("*")
                   if path.is_file() and b"Xyzzy" in path.read_bytes()}
        self.assertEqual(holders, {"team.json", "estate.shared"})

    def test_doctor_checks_the_database_and_shows_no_password(self):
        def first_finding(host):
            result = host.run("localhsm", "doctor")
            self.assertNotIn(SECRET, result.stdout + result.stderr)
            return next((check for check in result.data["checks"] if check["result"] == "broken"), None)

        def repair(host, cause):
            finding = first_finding(host)
            self.assertEqual(finding["check"], "database")
            self.assertIn(cause, finding["message"])
            command = finding["command"].replace("<INVITATION>", self.invitation)
            host.shell(command.replace("<URL>", shlex.quote(self.url)))

        self.make_shared()
        second = self.joined()
        self.assertIsNone(first_finding(second))
        address = pathlib.Path(second.home, "estate.shared")
        address.write_text(address.read_text().replace(SECRET, SECRET + "x"))
        repair(second, "Cannot connect")
        self.assertIsNone(first_finding(second))
        os.remove(os.path.join(second.home, "estate.key"))
        repair(second, "is missing")
        self.assertIsNone(first_finding(second))
        self.assertUsers(second)
        self.first.lab_command("destroy", "--yes", "--name", self.name)
        repair(second, "has no estate")
        self.assertEqual(first_finding(second)["check"], "estate")

    def test_database_dump_contains_no_encryption_key_or_password(self):
        self.first.lab_command("set", "journal", "on")
        self.make_shared()
        self.joined().lab_command("join", self.invitation, "--database", self.url)
        dump = postgres.run([postgres.program("pg_dump"), self.server.url, f'--schema="localhsm_{self.name}"'])
        self.assertIn(self.first.clusters["source"], dump)
        key = pathlib.Path(self.first.home, "estate.key").read_bytes()
        self.assertEqual(base64.b64decode(json.loads(self.first.read("team.json"))["key"]), key)
        for secret in key, SECRET.encode(), PASSWORD.encode():
            for form in secret.hex(), base64.b64encode(secret).decode(), secret.decode("latin-1"):
                self.assertIsNone(re.search(re.escape(form), dump + self.server.log()))


if __name__ == "__main__":
    unittest.main(verbosity=2)
