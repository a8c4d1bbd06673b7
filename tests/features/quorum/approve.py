#!/usr/bin/env python3
"""Tests 'localhsm approve' and scripts/sign-token.

Each must either produce a token file that an open session can use immediately, or fail and leave the file unchanged.
"""

import base64
import os
import pathlib
import re
import shutil
import stat

import advice
import lab
import recipes
import signing
from lab import LOGIN_ADMIN, LOGIN_ALICE, PASSWORD, LabTest

CREATE = f"user create --username dave --role crypto-user --password {PASSWORD} --approval token"
GENERATE = "quorum token-sign generate --token token --service"
SIGN_TOKEN = advice.ROOT / "scripts" / "sign-token"


def make_officers(estate):
    """Creates a cluster with three admins and a quorum of two, plus two unregistered signing keys."""
    estate.lab_command("set", "password-cost", "fast")
    estate.up("source", "--admins", "3", "--quorum", "2")
    recipes.make_user_keys(estate, "alice", "bob")


OFFICERS = signing.recipe("officers", make_officers)


class SigningTest(LabTest):
    def begin(self, recipe, *lines, words=()):
        if recipe:
            self.estate = self.lab.estate(recipe)
        self.session = lab.LiveSession(self.estate, *words)
        self.addCleanup(self.session.__exit__)
        for line in lines:
            self.session.must(line)

    def approve(self, *words):
        """Runs 'localhsm approve', and returns the users who signed and the number of signatures still needed."""
        data = self.estate.run("localhsm", "approve", *words, "token", check=True).data
        return data["signed-by"], data["still-needed"]

    def refuses(self, text, *words):
        before = self.estate.read("token")
        result = self.estate.run("localhsm", "approve", "token", *words)
        self.assertEqual(result.status, 1, str(result))
        self.assertIn(text, result.data)
        self.assertEqual(self.estate.read("token"), before)

    def signers(self):
        return [entry["username"] for entry in signing.read_json(self.estate.path("token"))["signatures"]]

    def kept(self, name):
        return os.path.join(self.estate.home, "user-keys", self.estate.clusters["source"], f"{name}.pem")

    def prompt(self, line):
        """Enters a command that prompts for a signature, and waits until the command has written its token file."""
        self.estate.shell("rm -f token")
        self.session.write(line)
        signing.wait_for(self.estate.path("token"))


class ApproveTest(SigningTest):
    def test_approve_signs_with_the_keys_that_up_saved(self):
        self.begin(OFFICERS, LOGIN_ADMIN, f"{GENERATE} user")
        os.chmod(self.estate.path("token"), 0o664)
        self.assertEqual(self.approve(), (["admin", "admin2"], 0))
        self.assertEqual(stat.S_IMODE(os.stat(self.estate.path("token")).st_mode), 0o664)
        self.refuses("already has enough signatures")
        self.session.must(CREATE)
        self.refuses("is used or deleted")

    def test_approvers_sign_one_after_the_other(self):
        self.begin(OFFICERS, LOGIN_ADMIN, f"{GENERATE} user")
        self.refuses("There is no user nobody", "--as", "admin", "--as", "nobody")
        self.refuses("No user has registered the key bob.key", "--key", "bob.key")
        self.refuses("admin can't sign the token. The user has registered a different signing key",
                     "--as", "admin", "--key", self.kept("admin2"))
        self.refuses("Invalid PEM file bob.pub", "--key", "bob.pub")
        self.assertEqual(self.approve("--key", self.kept("admin3")), (["admin3"], 1))
        self.refuses("This user has already signed", "--as", "Admin3")
        self.assertEqual(self.approve("--as", "admin3", "--as", "admin2", "--as", "admin2"), (["admin2"], 0))
        self.assertEqual(self.signers(), ["admin3", "admin2"])
        self.session.must(CREATE)

    def test_concurrent_approvers_do_not_overwrite_signatures(self):
        self.begin(OFFICERS, LOGIN_ADMIN, f"{GENERATE} user")
        self.estate.shell("for name in admin admin2 admin3; do localhsm approve token --as $name & done; wait")
        self.assertEqual(sorted(self.signers()), ["admin", "admin2", "admin3"])

    def test_locked_users_and_users_without_saved_keys_are_skipped(self):
        self.begin(OFFICERS, LOGIN_ADMIN, f"{GENERATE} user")
        self.estate.session(*["login --username admin2 --role admin --password wrong-one"] * 12)
        os.rename(self.kept("admin3"), self.estate.path("admin3.key"))
        self.refuses("admin2 can't sign the token. The user is locked", "--as", "admin2")
        self.refuses("doesn't have the user's registered signing key", "--as", "admin3")
        self.assertEqual(self.approve(), (["admin"], 1))
        self.refuses("has 1 of 2 required signatures. localhsm has no saved signing key")
        self.assertEqual(self.approve("--key", "admin3.key"), (["admin3"], 0))
        self.session.must(CREATE)

    def test_token_expires_at_logout_or_after_ten_minutes(self):
        self.begin(OFFICERS, LOGIN_ADMIN, f"{GENERATE} user", "logout")
        self.refuses("the user who generated it logs out")
        self.begin(None, LOGIN_ADMIN, f"{GENERATE} user")
        self.estate.lab_command("clock", "advance", "--by", "11m")
        self.refuses("has expired")
        self.begin(None, LOGIN_ADMIN, f"{GENERATE} user")
        self.session.end()
        self.refuses("the user who generated it logs out")

    def test_token_from_another_estate_is_rejected_with_a_hint(self):
        self.begin(OFFICERS, LOGIN_ADMIN, f"{GENERATE} user")
        token = self.estate.read("token")
        self.estate = self.lab.estate("hsm2m")
        self.estate.write("token", token)
        self.refuses("using the same LOCALHSM_HOME")

    def test_invalid_signature_key_or_token_file_is_rejected(self):
        self.begin(OFFICERS, LOGIN_ADMIN, f"{GENERATE} user")
        self.estate.shell("cp bob.key admin2.key; approve token admin2; openssl genrsa -out small.key 1024")
        self.refuses("invalid signature for user admin2")
        self.refuses("doesn't contain a 2048-bit RSA key", "--key", "small.key")
        self.estate.shell("jq '.signatures |= .[0]' token >edited && mv edited token")
        self.refuses("must be a JSON array")
        for text in ("", "[]", '{"version": "2.0"}', '{"version": "2.0", "tokens": []}'):
            self.estate.write("token", text)
            self.refuses("Invalid token file token")
        self.assertIn("regular file", self.estate.run("localhsm", "approve", ".").data)

    def test_encrypted_key_is_referred_to_sign_token(self):
        self.begin(OFFICERS, LOGIN_ADMIN, f"{GENERATE} user")
        for command in "pkcs8 -topk8", "pkcs8 -topk8 -outform DER", "rsa -traditional -aes256":
            self.estate.shell(f"openssl {command} -in bob.key -passout pass:secret -out encrypted")
            self.refuses("share/localhsm/sign-token", "--key", "encrypted")
            self.assertNotRegex(str(self.estate.run("localhsm", "approve", "token", "--key", "encrypted",
                                                    env={"LOCALHSM_ERROR_DETAIL": "1"})), "openssl|unencrypted")

    def test_restored_cluster_uses_the_signing_keys_of_its_source(self):
        self.estate = self.lab.estate(OFFICERS)
        self.estate.lab_command("clock", "advance", "--by", "1d")
        self.estate.up("restored", "--source-backup-id", self.estate.newest_backup())
        self.begin(None, LOGIN_ADMIN, f"{GENERATE} user", words=("--cluster-id", self.estate.clusters["restored"]))
        data = self.estate.run("localhsm", "approve", "token", check=True).data
        self.assertEqual(data["cluster-id"], self.estate.clusters["restored"])
        self.session.must(CREATE)

    def test_only_owner_and_shared_users_can_approve_a_key_token(self):
        self.begin("quorum", LOGIN_ALICE, "key generate-symmetric aes --label k --key-length-bytes 16 "
                   "--share-crypto-users bob carol --manage-key-quorum-value 2 --use-key-quorum-value 3",
                   f"{GENERATE} key-usage --filter attr.label=k")
        self.assertEqual(self.approve("--key", "alice.key"), (["alice"], 2))
        self.session.must(f"{GENERATE} key-management --filter attr.label=k")
        self.refuses("admin can't sign the token. Only the key's owner", "--key", "admin.key")
        self.refuses("carol can't sign the token. The user has not registered", "--as", "carol")
        os.makedirs(os.path.dirname(self.kept("bob")))
        for name in ("admin", "alice", "bob"):
            shutil.copy(self.estate.path(f"{name}.key"), self.kept(name))
        self.assertEqual(self.approve(), (["alice", "bob"], 0))
        self.session.must("key set-attribute --filter attr.label=k --name id --value 0x01 --approval token")
        self.begin(None, LOGIN_ADMIN, f"{GENERATE} user")
        for name in "alice", "carol":
            self.refuses(f"{name} can't sign the token. The user is not an admin", "--as", name)

    def test_approvers_without_signing_keys_are_told_to_register(self):
        self.estate = self.lab.estate("hsm2m")
        self.begin(None, LOGIN_ALICE, "key generate-symmetric aes --label k --key-length-bytes 16 "
                   "--share-crypto-users bob --manage-key-quorum-value 2 --use-key-quorum-value 2",
                   f"{GENERATE} key-management --filter attr.label=k")
        command = f"localhsm approve --cluster-id {self.estate.clusters['source']} --register"
        self.refuses(f"'{command} alice --register bob'")
        self.estate.shell(f"{command} 'alice:{PASSWORD}'")
        self.assertIn(f"\n  {command} bob\n", self.estate.lab_command("approve", "token").stderr)
        self.estate.shell(f"{command} 'bob:{PASSWORD}'")
        self.assertEqual(self.approve(), (["bob"], 0))
        self.session.must("key set-attribute --filter attr.label=k --name id --value 0x01 --approval token")

    def hand_over(self):
        """Saves a snapshot, and loads it into a new estate. Returns the results of both commands."""
        path = self.estate.path("handed.snapshot")
        saved = self.estate.lab_command("snapshot", "save", path)
        clusters, self.estate = self.estate.clusters, lab.Estate(self.lab, self.id().split(".")[-1])
        self.estate.clusters = clusters
        return saved, self.estate.lab_command("snapshot", "load", path, "--replace")

    def test_a_snapshot_has_the_generated_keys_and_overwrites_no_file(self):
        self.estate = self.lab.estate(OFFICERS)
        saved, loaded = self.hand_over()
        self.assertEqual(saved.stderr + loaded.stderr, "")
        self.assertEqual(stat.S_IMODE(os.stat(self.kept("admin")).st_mode), 0o600)
        mine = pathlib.Path(self.kept("admin2"))
        mine.write_text("my own file")
        for _ in range(2):
            self.estate.lab_command("snapshot", "load", saved.data["path"], "--replace")
        self.assertEqual(mine.with_suffix(".pem.1").read_text(), "my own file")
        self.assertEqual(sorted(os.listdir(mine.parent)), ["admin.pem", "admin2.pem", "admin2.pem.1", "admin3.pem"])
        self.begin(None, LOGIN_ADMIN, f"{GENERATE} user")
        self.assertEqual(self.approve(), (["admin", "admin2"], 0))
        self.session.must(CREATE)

    def test_loading_a_snapshot_gives_the_registered_key_the_plain_name(self):
        self.estate = self.lab.estate(OFFICERS)
        plain = pathlib.Path(self.kept("admin2"))
        self.estate.lab_command("snapshot", "save", "before")
        registered, other = plain.read_bytes(), self.estate.read("alice.key")
        plain.rename(f"{plain}.1")
        plain.write_bytes(other)
        self.estate.lab_command("snapshot", "load", "before", "--replace")
        self.assertEqual({path.name: path.read_bytes() for path in plain.parent.glob("admin2.*")},
                         {"admin2.pem": registered, "admin2.pem.1": other})

    def test_writing_a_runbook_gives_a_clone_the_keys_that_a_rehearsal_needs(self):
        self.estate = self.lab.estate(OFFICERS)
        clone = self.estate.lab_command("up", "--clone-of", self.estate.clusters["source"]).data["cluster-id"]
        for _ in range(2):
            self.estate.lab_command("plan", "--source-cluster-id", clone, "--to", "kms", "--runbook", "move")
        saved = {path.name: path.read_bytes() for path in pathlib.Path(self.estate.home, "user-keys", clone).iterdir()}
        self.assertEqual(saved, {f"{name}.pem": pathlib.Path(self.kept(name)).read_bytes()
                                 for name in ("admin", "admin2", "admin3")})

    def test_loading_a_snapshot_respects_symbolic_links(self):
        self.estate = self.lab.estate(OFFICERS)
        load = "localhsm", "snapshot", "load", self.hand_over()[0].data["path"], "--replace"
        directory, outside = pathlib.Path(self.kept("admin")).parent, self.estate.path("outside.pem")
        os.unlink(self.kept("admin"))
        os.symlink(outside, self.kept("admin"))
        self.assertEqual(self.estate.run(*load, check=True).stderr, "")
        self.assertFalse(os.path.exists(outside))
        self.assertEqual(os.readlink(self.kept("admin") + ".1"), outside)
        # A linked directory is accepted until a key has to be written to it.
        directory.symlink_to(shutil.move(directory, self.estate.path("moved")))
        self.assertEqual(self.estate.run(*load, check=True).stderr, "")
        os.unlink(self.kept("admin"))
        self.assertRefused(self.estate.run(*load), re.compile(f"{directory} is a symbolic link"))
        self.assertEqual(sorted(os.listdir(directory)), ["admin.pem.1", "admin2.pem", "admin3.pem"])

    def test_registering_never_writes_through_a_link(self):
        self.estate = self.lab.estate("hsm2m")
        mine, absent = self.estate.write("mine.pem", "my own key"), self.estate.path("absent.pem")
        os.makedirs(os.path.dirname(self.kept("alice")))
        for name, target in ("alice", mine), ("bob", absent):
            os.symlink(target, self.kept(name))
            self.estate.lab_command("approve", "--register", f"{name}:{PASSWORD}")
            self.assertFalse(os.path.islink(self.kept(name)))
            self.assertEqual(os.readlink(self.kept(name) + ".1"), target)
        self.assertEqual(self.estate.read("mine.pem"), b"my own key")
        self.assertFalse(os.path.exists(absent))

    def test_saving_a_snapshot_reads_no_other_clusters_keys(self):
        self.estate = self.lab.estate(OFFICERS)
        decoy = pathlib.Path(self.estate.home, "user-keys", "cluster-22222222222", "admin.pem")
        decoy.parent.mkdir()
        shutil.copy(self.estate.path("alice.key"), decoy)
        os.utime(decoy, (0, 0))
        self.estate.lab_command("snapshot", "save", "saved")
        self.assertEqual(decoy.stat().st_atime, 0)

    def test_a_snapshot_names_the_users_who_supplied_their_keys(self):
        self.estate = self.lab.estate(OFFICERS)
        self.estate.lab_command("approve", "--register", f"admin2:{PASSWORD}", "--key", "alice.key",
                                "--register", f"admin3:{PASSWORD}", "--key", "bob.key")
        os.unlink(self.kept("admin3"))
        os.symlink(self.estate.path("bob.key"), self.kept("admin3"))
        keys = [base64.b64decode("".join(pathlib.Path(path).read_text().splitlines()[1:-1]))
                for path in (self.kept("admin"), self.estate.path("alice.key"), self.estate.path("bob.key"))]
        saved, loaded = self.hand_over()
        for result in saved, loaded:
            self.assertEqual(re.findall(r"(?m)^  (\w+) in cluster-", result.stderr), ["admin2", "admin3"])
        contents = pathlib.Path(saved.data["path"]).read_bytes()
        self.assertEqual([key[-64:] in contents for key in keys], [True, False, False])

    def test_registration(self):
        self.begin(OFFICERS, LOGIN_ADMIN, f"{GENERATE} registration")
        self.assertEqual(self.approve(), (["admin"], 0))
        self.refuses("already signed")
        self.assertEqual(self.approve("--key", "bob.key"), (["admin"], 0))
        self.refuses("already signed", "--key", "bob.key")
        self.session.must("user change-quorum token-sign register --public-key bob.pub --signed-token token")

    def test_mfa_tokens(self):
        self.begin(OFFICERS, LOGIN_ADMIN)
        self.estate.shell(f"openssl pkey -in {self.kept('admin')} -pubout -out admin.pub")
        self.prompt(f"user change-mfa token-sign --username admin --role admin --change-password {PASSWORD} "
                    "--token token")
        self.refuses("doesn't say which user")
        self.refuses("Specify --as only once", "--as", "admin", "--as", "admin2")
        self.assertIn("not registered", self.estate.run("localhsm", "approve", "token", "--key", "bob.key").stderr)
        self.assertEqual(self.approve("--as", "admin"), (["admin"], 0))
        for line in ("\nadmin.pub", "logout"):
            self.session.must(line)
        self.prompt(f"{LOGIN_ADMIN} mfa-token-sign --token token")
        self.assertEqual(self.approve(), (["admin"], 0))
        for line in ("", "logout"):
            self.session.must(line)
        self.estate.up("other", "--admins", "1")
        self.prompt(f"{LOGIN_ADMIN} mfa-token-sign --token token")
        self.refuses("doesn't say which cluster", "--as", "admin")
        self.refuses("There is no cluster cluster-aaaaaaaaaaa", "--cluster-id", "cluster-aaaaaaaaaaa")
        self.estate.lab_command("cloudhsmv2", "tag-resource", "--resource-id", self.estate.clusters["source"],
                                "--tag-list", "Key=Name,Value=blue")
        self.assertEqual(self.approve("--as", "admin", "--cluster-id", "blue"), (["admin"], 0))
        self.session.must("")


class SignTokenTest(SigningTest):
    def sign(self, *words):
        self.estate.shell(f"sh {SIGN_TOKEN} {' '.join(words)}")

    def fails(self, text, *words):
        before = self.estate.read("token")
        result = self.estate.shell(f"sh {SIGN_TOKEN} {' '.join(words)}", check=False)
        self.assertEqual(result.status, 1, str(result))
        self.assertIn(text, result.stderr)
        self.assertEqual(self.estate.read("token"), before)

    def test_a_service_token(self):
        self.begin(OFFICERS, LOGIN_ADMIN, f"{GENERATE} user")
        self.estate.shell("openssl ecparam -genkey -name prime256v1 -out ec.key")
        self.fails("must specify the approver", "bob.key token")
        self.fails("not a valid username", "bob.key token '' admin")
        self.fails("not a valid role", "bob.key token admin officer")
        self.fails("cannot sign with bob.pub", "bob.pub token admin admin")
        self.fails("not a 2048-bit RSA key", "ec.key token admin admin")
        self.fails("must be readable and writable", "bob.key missing admin admin")
        self.sign("bob.key token Admin admin")
        for name in ("admin", "admin2"):
            self.sign(self.kept(name), "token", name, "admin")
        self.assertEqual(self.signers(), ["admin", "admin2"])
        self.session.must(CREATE)

    def test_a_token_file_is_read_like_other_text_files(self):
        self.begin(OFFICERS, LOGIN_ADMIN, f"{GENERATE} user")
        text = self.estate.read("token").decode().replace("{", '{"note": "grün",', 1)
        for encoding in "cp1252", "utf-16-le", "utf-32":
            self.estate.write("token", text.encode(encoding))
            self.fails("is not valid UTF-8 text", "bob.key token admin admin")
        for name, encoding in ("admin", "utf-8"), ("admin", "utf-16-le"), ("admin2", "utf-16-be"):
            self.estate.write("token", f"\ufeff{text}".encode(encoding))
            self.sign(self.kept(name), "token", name, "admin")
            text = self.estate.read("token").decode()
        self.assertIn('"note": "grün"', text)
        self.session.must(CREATE)

    def test_a_full_temporary_directory_is_reported(self):
        self.begin(OFFICERS, LOGIN_ADMIN, f"{GENERATE} user")
        before = self.estate.read("token")
        # With this limit, every write to a file fails, as it would on a full disk.
        result = self.estate.shell(
            f"(trap '' XFSZ; ulimit -f 0; sh {SIGN_TOKEN} bob.key token admin admin) 2>&1 | cat", check=False)
        self.assertIn("Cannot write to a temporary file", result.stdout)
        self.assertEqual(self.estate.read("token"), before)

    def sign_during(self, change):
        """Signs as admin, and runs 'change' while openssl waits for the key, as it would for a passphrase."""
        return self.estate.shell(f"""rm -f slow.key; mkfifo slow.key
            sh {SIGN_TOKEN} slow.key token admin admin &
            {{ {change}; cat {self.kept("admin")}; }} >slow.key
            wait $!""", check=False)

    def test_a_change_during_the_signing_is_not_overwritten(self):
        self.begin(OFFICERS, LOGIN_ADMIN, f"{GENERATE} user")
        self.assertEqual(self.sign_during(f"sh {SIGN_TOKEN} {self.kept('admin2')} token admin2 admin").status, 0)
        self.session.must(CREATE)
        self.session.must("quorum token-sign generate --token next --service user")
        self.assertIn("changed while you were signing", self.sign_during("cp next token").stderr)
        self.assertEqual(self.estate.read("token"), self.estate.read("next"))

    def test_the_caller_may_hold_a_lock_on_the_token_file(self):
        self.begin(OFFICERS, LOGIN_ADMIN, f"{GENERATE} user")
        self.estate.shell(f"sed 's/timeout 10/timeout 0.1/' {SIGN_TOKEN} >impatient")
        self.estate.shell(f"flock token timeout 60 sh impatient {self.kept('admin')} token admin admin")
        self.assertEqual(self.signers(), ["admin"])

    def test_registration_token_and_invalid_token_files(self):
        self.begin(OFFICERS, LOGIN_ADMIN, f"{GENERATE} registration")
        self.fails("omit the username", "bob.key token admin admin")
        self.sign("bob.key token")
        self.session.must("user change-quorum token-sign register --public-key bob.pub --signed-token token")
        for text in ("", "{}", "[]", "null", "text", '{"tokens": []}', '{"tokens": {"a": 1}}', '{"tokens": [{}]}',
                     '{"token": ""}', '{"token": "AAAA"}', '{"tokens": [1]} {"tokens": [1]}'):
            self.estate.write("token", text)
            for words in ("", "admin admin"):
                self.fails("sign-token: The file token ", "bob.key token", words)


if __name__ == "__main__":
    lab.main()
