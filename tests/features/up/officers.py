#!/usr/bin/env python3
"""Tests how 'localhsm up' and 'localhsm apply' set up admins, quorums, and MFA, and how they save signing keys."""

import json
import pathlib
import shutil

import lab
import signing
from lab import PASSWORD, LabTest
from recipes import DECLARED_QUORUM
from sharing import local_only
from signing import Member


class KeptPair(signing.KeyPair):
    def __init__(self, path):
        self.private = str(path)


class OfficersTest(LabTest):
    def setUp(self):
        self.estate = lab.Estate(self.lab, self.id().split(".")[-1])
        self.estate.lab_command("set", "password-cost", "fast")
        self.estate.lab_command("set", "strict", "on")
        self.keys = pathlib.Path(self.estate.home, "user-keys")
        self.document = signing.read_json(DECLARED_QUORUM)
        self.cluster = self.document["clusters"][0]

    def up(self, *words):
        return self.estate.run("localhsm", "up", "--admin-password", PASSWORD, *words)

    def apply(self):
        return self.estate.run("localhsm", "apply", "-", stdin=json.dumps(self.document))

    def changes(self):
        result = self.apply()
        self.assertEqual(result.status, 0, str(result))
        return {item["name"]: item["action"] for item in result.data["items"] if item["action"] != "unchanged"}

    def having(self, strategy):
        return [user["username"] for user in self.estate.cli("user", "list").data["users"] if user[strategy]]

    def pair(self, name):
        path, = self.keys.glob(f"*/{name}.pem")
        self.assertEqual(path.stat().st_mode & 0o777, 0o600)
        return KeptPair(path)

    def approved(self, path, role, *names):
        signing.approve(path, *(signing.entry(path, name, role, self.pair(name)) for name in names))
        return path

    def assertSound(self):
        counts = self.estate.lab_command("check").data["counts"]
        self.assertEqual((counts["critical"], counts["warning"]), (0, 0))
        self.assertEqual(self.estate.cli("quorum", "token-sign", "list-quorum-values").data,
                         {"user": 2, "quorum": 2, "cluster": 2})

    def test_up_saves_signing_keys_that_can_approve_tokens(self):
        result = self.up("--admins", "3", "--quorum", "2", "--crypto-user", f"alice:{PASSWORD}")
        self.assertEqual((result.data["user-keys"], result.stderr), (str(self.keys), ""))
        self.assertEqual([path.name for path in self.keys.iterdir()], [result.data["cluster-id"]])
        self.assertSound()
        with Member(self.estate, "admin") as admin:
            token = self.approved(admin.enter().token("user", "token"), "admin", "admin2", "admin3")
            admin.data("user", "delete", "--username", "alice", "--role", "crypto-user", "--approval", token)

    @local_only("a shared estate is destroyed by its name")
    def test_destroy_lists_the_signing_keys_that_it_keeps(self):
        directory = self.keys / self.up("--admins", "2").data["cluster-id"]
        result = self.estate.run("localhsm", "destroy", "--yes")
        self.assertEqual(result.data["kept-user-keys"], [str(directory / "admin.pem"), str(directory / "admin2.pem")])
        self.assertEqual(sorted(result.data["kept-user-keys"]), sorted(map(str, directory.iterdir())))
        self.assertIn(f"unencrypted signing keys are still in {self.keys}.", result.stderr)

    def test_up_with_admins_but_no_quorum(self):
        self.assertEqual(self.up("--admins", "2").status, 0)
        self.assertEqual(self.having("quorum"), ["admin", "admin2"])
        self.estate.make_users("alice")

    def test_unwritable_keys_leave_no_cluster(self):
        self.keys.write_text("")
        self.assertIn("user-keys", self.up("--admins", "2").stderr)
        self.assertEqual(self.estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"], [])

    def test_apply_with_quorum_and_mfa(self):
        self.cluster["admin-mfa"] = self.cluster["users"][2]["mfa"] = True
        self.changes()
        self.assertEqual(self.changes(), {})
        self.assertSound()
        self.assertEqual(self.having("mfa"), ["admin", "admin3", "alice"])
        with Member(self.estate, "alice", "crypto-user") as alice:
            self.assertEqual(alice.login_mfa(self.pair("alice"))["error_code"], 0)
            token = self.approved(alice.token("key-usage", "token", "attr.label=root"), "crypto-user", "bob", "carol")
            alice.data("crypto", "sign", "ecdsa", "--key-filter", "attr.label=root", "--hash-function", "sha256",
                       "--data", "AAAA", "--approval", token)
        self.cluster["keys"].append({"key-type": "aes", "label": "more", "owner": "alice", "key-length-bytes": 32})
        self.cluster["users"][3]["mfa"] = True
        self.cluster["users"].append({"username": "dave", "role": "crypto-user", "password": PASSWORD})
        self.assertIn("requires approval from 2 admins. Make the change", self.apply().data)
        del self.cluster["users"][-1]
        self.assertEqual(self.changes(), {"bob": "changed", "more": "created"})

    def test_apply_with_a_new_password_or_lost_key_of_an_mfa_user(self):
        alice = {"username": "alice", "role": "crypto-user", "password": PASSWORD, "mfa": True}
        self.cluster.update({"quorum-values": {}, "users": [alice], "keys": []})
        self.changes()
        alice["password"] = "An0therPassword"
        self.assertEqual(self.changes(), {"alice": "changed"})
        self.assertEqual((self.changes(), self.having("quorum")), ({}, ["alice"]))
        shutil.copy(signing.ring_of(self.lab).of("alice").private, self.pair("alice").private)
        self.assertEqual(self.changes(), {"alice": "untried"})
        self.cluster["keys"] = [{"key-type": "aes", "label": "more", "owner": "alice", "key-length-bytes": 32}]
        self.cluster["users"].append({"username": "dave", "role": "crypto-user", "password": PASSWORD})
        self.assertIn("has MFA enabled", self.apply().data)
        self.assertNotIn("dave", self.estate.cli("user", "list").stdout)

    def test_clone_has_the_signing_keys_of_replicated_users(self):
        self.document["clusters"].append({**self.cluster, "name": "copy", "source": "guarded"})
        self.changes()
        self.assertEqual(self.changes(), {})
        self.assertEqual(self.estate.lab_command("check").data["counts"]["warning"], 0)
        source, clone = (path.read_text() for path in self.keys.glob("*/admin3.pem"))
        self.assertEqual(source, clone)


if __name__ == "__main__":
    lab.main()
