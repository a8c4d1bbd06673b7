#!/usr/bin/env python3
"""The limits on what the runbook can do: its terms, what it reads back, and what it keeps for later runs."""

import contextlib
import json
import pathlib
import random
import re
import subprocess
import sys
import unittest

import lab
from lab import PASSWORD
from runbook_case import REGION, ROOT, SOURCE, Inventory, RunbookTest, login

ONE_KEY, SHARED_KEY = ("--filter", "attr.label=data"), ("--filter", "attr.label=shared")
MAKE_CAS = ("for name in ca other; do openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes "
            "-subj /CN=$name -keyout $name.key -out $name.crt 2>&1; done")


def policy(*accounts):
    return json.dumps({"Version": "2012-10-17", "Statement": [{
        "Sid": "Approved", "Effect": "Allow", "Action": "kms:*", "Resource": "*",
        "Principal": {"AWS": [f"arn:aws:iam::{account}:root" for account in ("111122223333", *accounts)]}}]})


def approval(result):
    return "--approve", re.search(r"pass --approve (\w+)", result.stdout)[1]


class Case(RunbookTest):
    frozen = None

    def setUp(self):
        if not self.frozen:
            inventory = Inventory(random.Random(2), 2, "hsm2m.medium")
            inventory.users[2]["quorum"] = []
            inventory.add("data", key_type="generic-secret")
            inventory.add("shared", sharees=["user1"])
            for _ in range(5):
                inventory.add("same")
            self.make_estate(inventory)
            other = self.add_cluster()
            self.estate.freeze()
            type(self).frozen = self.estate, other, self.credentials
        self.estate, self.other, self.credentials = self.frozen
        self.estate.restore()

    def plan_to_other(self, *options):
        self.make_plan("--destination-cluster-id", self.other, *options)

    def user(self, cluster, action, name, role, *options):
        self.estate.ask("user", action, "--username", name, "--role", role, *options, "--cluster-id", cluster,
                        as_user=login("admin"))

    def back_up(self):
        hsm = self.aws("cloudhsmv2", "create-hsm", "--cluster-id", SOURCE, "--availability-zone", REGION + "a")["Hsm"]
        self.aws("cloudhsmv2", "delete-hsm", "--cluster-id", SOURCE, "--hsm-id", hsm["HsmId"])
        return self.aws("cloudhsmv2", "describe-backups", "--filters", f"clusterIds={SOURCE}",
                        "--query", "max_by(Backups, &CreateTimestamp).BackupId")

    def kill_at(self, pattern, *options):
        return self.migrate(*options, status=137, env={"KILL_PATTERN": pattern, "KILL_BEFORE": "1"})

    def wrap_aws(self, code):
        """Replaces the aws shim with one that first runs some shell code."""
        self.estate.write("shims/aws", f'#!/bin/sh\nPATH=${{PATH#*:}}\n{code}\nexec aws "$@"\n')

    def deny(self, operation, code="AccessDeniedException", condition="true"):
        self.wrap_aws(f'if [ "$2 $3" = "{operation} --key-id" ] && {condition}; then\n'
                      f'echo "An error occurred ({code})" >&2; exit 254; fi')


class ClusterTest(Case):
    @lab.exhaustive
    def test_an_approval_allows_only_its_page_in_this_run_and_later_ones(self):
        self.plan_to_other(*SHARED_KEY)
        preflight = self.migrate("--preflight")
        self.assertRegex(preflight.stdout, rf"(?s)Destination +{self.other} .*CA +CN=.*Signing key +SHA-256 \w+ for "
                                           'user0.*1 key owned by user0, shared with user1: "shared"')
        refused = self.migrate(*approval(preflight), "--skip-iam-check", status=1)
        self.assertIn("Compare the page above with the signed page", refused.stderr)
        self.assertEqual(re.findall(r"\b[0-9a-f]{32}\b", refused.stdout), [])  # There is no new digest to paste.
        self.assertEqual(self.count_calls("user create"), 0)
        self.kill_at("key wrap", *approval(preflight))
        self.user(self.other, "create", "intruder", "admin", "--password", PASSWORD)
        stopped = self.migrate(status=1)
        self.assertRegex(stopped.stdout, r"\+ Other user +intruder \(admin\): AN ADMIN THAT THE SOURCE DOESN'T HAVE")
        self.assertEqual((self.keys(SOURCE), self.keys(self.other)), (self.before, {}))  # No transport key remains.
        self.migrate(*approval(self.migrate("--preflight", status=1)))  # The new user is also a warning.
        self.assertMigrated()

    @lab.exhaustive
    def test_a_refused_run_leaves_the_client_configuration_alone(self):
        self.user(SOURCE, "create", "ops", "admin", "--password", PASSWORD)
        self.user(self.other, "create", "ops", "admin", "--password", "0ther-team")
        self.plan_to_other(*ONE_KEY)
        config = pathlib.Path(self.estate.config_path())
        ca = "--ca-cert", str(config.with_name(f"customerCA-{self.other}.crt"))
        self.estate.run("configure-cli", "remove-cluster", "--cluster-id", self.other, check=True)
        original, preflight = config.read_text(), self.migrate("--preflight", *ca)
        self.assertEqual(re.findall(r"(\w+) \(admin\): UNCONFIRMED", preflight.stdout), ["ops"])
        self.migrate(*ca, *approval(preflight), "--allow-new-keys", status=1)
        self.assertEqual(config.read_text(), original)
        self.assertIn("ops (admin): UNCONFIRMED", self.migrate().stdout)

    @lab.exhaustive
    def test_a_ca_from_windows_is_shown_by_its_name(self):
        self.estate.shell(MAKE_CAS.replace("/CN=$name", "/CN=Société -utf8"))
        for kind in "crt", "key":
            self.estate.write(f"wide.{kind}", self.estate.read(f"ca.{kind}").decode().encode("utf-16"))
        self.make_plan("--to", "cluster", "--unrelated", *ONE_KEY)
        dry_run = self.migrate("--dry-run", "--ca-cert", "wide.crt", "--ca-key", "ca.key").stdout
        self.assertRegex(dry_run, "CA +CN=Société, SHA-256")
        self.assertRegex(dry_run, f"would create a cluster in Region {REGION}.\n")  # A rehearsal costs nothing.
        self.assertIn("UTF-16", self.migrate("--dry-run", "--ca-cert", "ca.crt", "--ca-key", "wide.key",
                                             status=1).stderr)

    @lab.exhaustive
    def test_an_admin_that_an_old_backup_restores_needs_another_approval(self):
        self.user(SOURCE, "create", "gone", "admin", "--password", PASSWORD)
        backup = "--backup-id", self.back_up()
        self.user(SOURCE, "delete", "gone", "admin")
        self.make_plan("--to", "cluster")
        result = self.migrate(*backup, *approval(self.migrate("--preflight", *backup)), status=1)
        self.assertRegex(result.stdout, r"(?s)\+ Other user +gone \(admin\): AN ADMIN.*Migration stopped")

    @lab.exhaustive
    def test_the_ca_is_inherited_and_read_back_and_its_private_key_stays_in_its_file(self):
        self.estate.shell(MAKE_CAS.replace("/CN=$name", "/CN=test") + "; cat ca.key ca.crt >both.pem")
        self.make_plan("--to", "cluster", "--unrelated", *ONE_KEY)
        options = "--ca-cert", "both.pem", "--ca-key", "both.pem"
        self.kill_at("create-hsm", *options, *approval(self.migrate("--preflight", *options)))
        self.assertIn("requires --ca-key", self.migrate(status=2, adds_ca=False).stderr)
        terms, = self.book.glob("state/terms-*")
        terms.rename(self.book / "terms")  # Release 0.6.0 saved no terms.
        self.assertIn("had the option --ca-cert", self.migrate(status=1, adds_ca=False).stderr)
        (self.book / "terms").rename(terms)
        self.wrap_aws('for word; do case $word in file://*) cat "${word#file://}" >>sent ;; esac; done')
        self.migrate("--ca-key", "ca.key")
        self.assertIn(self.estate.read("ca.crt"), self.estate.read("sent"))
        files = [self.estate.path("sent"), *self.book.glob("state/*.pem"), terms,
                 *pathlib.Path(self.estate.config_path()).parent.glob("*.crt")]
        self.assertEqual([path for path in files if "PRIVATE KEY" in pathlib.Path(path).read_text()], [])
        self.estate.lab_command("cloudhsmv2", "untag-resource", "--region", REGION, "--resource-id", self.new_cluster(),
                                "--tag-key-list", "localhsm-migrate")
        self.migrate("--preflight", adds_ca=False)
        self.assertIn("a different CA signed", self.migrate("--preflight", "--ca-cert", "other.crt", status=1).stdout)

    @lab.exhaustive
    def test_a_key_is_not_shared_with_another_user_of_the_same_name(self):
        self.user(self.other, "create", "user1", "crypto-user", "--password", "0ther-team")
        self.plan_to_other(*SHARED_KEY)
        without_password = self.credentials.replace(f"crypto-user user1:{PASSWORD}\n", "")
        self.assertRegex(self.migrate("--preflight", credentials=without_password, status=1).stdout,
                         "Warning +Keys will be shared with these users, although no login confirms.*: user1")
        self.assertIn("pass --adopt user:user1", self.migrate(status=1).stderr)
        self.assertEqual(self.count_calls("key wrap"), 0)
        self.migrate("--adopt", "user:user1", status=1)  # The rejected password still makes the run incomplete.
        self.assertEqual([row["result"] for row in self.rows().values()], ["moved"])

    @lab.exhaustive
    def test_exports_stop_if_no_key_can_be_unwrapped_and_labels_are_read_once(self):
        self.plan_to_other("--filter", "attr.label=same")
        delete = (f"CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=user0:{PASSWORD} cloudhsm-cli key delete --cluster-id "
                  f"{self.other} --filter attr.label=localhsm-migrate-user0 attr.class=private-key")
        self.migrate(status=1, env={"HOOK_PATTERN": "key unwrap", "BEFORE": delete})
        self.assertEqual(self.count_calls("key wrap"), 3)
        self.migrate()
        self.assertEqual(self.count_calls("--verbose --filter attr.label=same"), 0)
        self.assertMigrated()

    @lab.exhaustive
    def test_a_failed_rerun_keeps_the_evidence_and_suggests_the_same_plan(self):
        self.plan_to_other("--leave-key", "same", "shared", "--leave-user", "user1")
        finished = self.migrate()
        self.user(self.other, "change-password", "user0", "crypto-user", "--password", "R0tated-pass")
        self.migrate(status=1)
        self.verify(finished)
        results = [path.read_text() for path in self.book.glob("rehearsal-*.csv")]
        self.assertCountEqual(['"moved"' in text for text in results], [True, False])
        # An inventory that is collected later is verified with the latest results, which must keep the proof.
        (self.book / "lists-rehearsal").rename(self.book / "later")
        self.estate.lab_command("verify", "--plan", str(self.book / "plan.json"), "--inventory",
                                str(self.book / "later"))
        self.estate.ask("key", "generate-symmetric", "aes", "--key-length-bytes", "32", "--label", "late",
                        "--cluster-id", SOURCE, as_user=login("user0"))
        command = re.search("    (localhsm plan .*)", self.migrate(status=1).stdout)[1]
        plan = self.estate.shell(command.replace("--inventory DIR", "")).data
        for part in "keys", "users":
            self.assertEqual([item.get("waiver") for item in plan[part] if item.get("label") != "late"],
                             [item.get("waiver") for item in self.plan[part]])

    @lab.exhaustive
    def test_a_replica_may_differ_in_never_extractable(self):
        self.make_plan("--to", "cluster", *SHARED_KEY)
        self.estate.write("shims/cloudhsm-cli", f"""#!/bin/sh
            PATH=${{PATH#*:}}
            case $* in *{SOURCE}* | --version) exec cloudhsm-cli "$@" ;; esac
            cloudhsm-cli "$@" | sed -u 's/"never-extractable": false/"never-extractable": true/' """)
        result = self.migrate()
        self.assertRegex(result.stdout, "'never-extractable' attribute of these keys differs.*\n +0x\\w+ \"shared\"")
        self.assertIn("'never-extractable' attribute differs", json.dumps(self.verify(result)))


class KmsTest(Case):
    def setUp(self):
        super().setUp()
        self.make_plan("--to", "kms", *ONE_KEY)
        self.estate.write("policy.json", policy())

    def only_key(self):
        key, = self.aws("kms", "list-keys")["Keys"]
        return key["KeyArn"]

    def state(self):
        return self.aws("kms", "describe-key", "--key-id", self.only_key())["KeyMetadata"]["KeyState"]

    def applied_policy(self):
        return json.loads(self.aws("kms", "get-key-policy", "--key-id", self.only_key(), "--policy-name",
                                   "default")["Policy"])

    @lab.exhaustive
    def test_the_key_policy_is_shown_and_inherited(self):
        self.assertRegex(self.kill_at("create-key", "--key-policy", "policy.json").stdout,
                         'Key policy +{"Sid": "Approved", .*111122223333')
        self.estate.write("policy.json", policy("444455556666"))
        # Stand in for an AWS that reformats the policy.
        self.wrap_aws('[ "$2" != get-key-policy ] || { aws "$@" | sed s/2012-10-17/2008-10-17/\\;s/kms:/KMS:/; exit; }')
        self.migrate()
        self.assertEqual(self.applied_policy(), json.loads(policy()))

    @lab.exhaustive
    def test_a_first_run_that_stops_early_keeps_its_options(self):
        self.estate.write("policy.json", policy().encode("utf-16"))
        self.estate.write("wide.json", policy("444455556666"))
        options = "--key-policy", "policy.json", *approval(self.migrate("--preflight", "--key-policy", "policy.json"))
        self.wrap_aws('[ "$1" = --version ] || { echo "An error occurred (ExpiredTokenException)" >&2; exit 254; }')
        self.migrate(*options, status=1)
        self.wrap_aws("")
        self.assertIn("differ from the terms", self.migrate("--key-policy", "wide.json", status=1).stderr)
        self.migrate()
        self.assertEqual(self.applied_policy(), json.loads(policy()))

    def test_an_invalid_policy_is_reported_with_its_line(self):
        for data, message in (b'\xef\xbb\xbf{\n"Statement": [,]}', "line 2, column 15"), (b'{\n"\xe9"}', "line 2 is"):
            self.estate.write("policy.json", data)
            result = self.migrate("--preflight", "--key-policy", "policy.json", status=1)
            self.assertIn(message, result.stdout + result.stderr)

    @lab.exhaustive
    def test_principals_may_be_reordered_and_rewritten(self):
        self.estate.write("policy.json", policy("222222222222", "333333333333", "444444444444"))
        self.estate.write("rewrite.jq", """.Policy |= (fromjson | .Statement[0].Principal.AWS |=
            (sort | map(sub(".*4:root"; "AROAEXAMPLE")) | .[$n % 4:] + .[:$n % 4]) | tojson)""")
        self.wrap_aws('if [ "$2 $3" = "get-key-policy --key-id" ]; then echo >>reads\n'
                      'aws "$@" | jq --argjson n "$(wc -l <reads)" -f rewrite.jq; exit; fi')
        self.migrate("--key-policy", "policy.json")
        self.assertEqual((self.state(), self.estate.read("reads")), ("Enabled", b"\n\n"))

    @lab.exhaustive
    def test_an_unrecorded_key_that_is_not_visible_yet_is_not_created_again(self):
        self.migrate(status=137, env={"KILL_PATTERN": "create-key", "KILL_AFTER": "1"})
        self.deny("describe-key", "NotFoundException", "mkdir seen 2>/dev/null")
        self.migrate()
        self.assertEqual(self.state(), "Enabled")

    @lab.exhaustive
    def test_a_directory_without_terms_must_keep_its_key_policy(self):
        self.kill_at("get-parameters-for-import", "--key-policy", "policy.json")
        next(self.book.glob("state/terms-*")).unlink()
        self.estate.write("policy.json", policy("444455556666"))
        self.assertIn("with another key policy", self.migrate("--key-policy", "policy.json", status=1).stderr)

    @lab.exhaustive
    def test_nothing_is_imported_under_a_replaced_policy(self):
        self.estate.write("wide.json", policy("444455556666"))
        replace = (f"localhsm kms put-key-policy --region {REGION} --policy-name default --policy file://wide.json "
                   f"--key-id $(localhsm kms list-keys --region {REGION} --query 'Keys[0].KeyId' --output text)")
        result = self.migrate(status=1, env={"HOOK_PATTERN": "key wrap", "BEFORE": replace})
        self.assertIn("doesn't have the key policy that it was created with", result.stderr)
        next(self.book.glob("state/*/kms-policy-read-*")).unlink()  # As if the run had been killed after create-key.
        self.migrate(status=1)
        self.assertEqual((self.count_calls("key wrap"), self.state()), (0, "PendingImport"))
        self.follow_advice(result)

    @lab.exhaustive
    def test_a_role_that_cannot_read_policies_gets_a_warning(self):
        self.assertIn("kms:GetKeyPolicy", self.plan["optional-iam-actions"])
        self.deny("get-key-policy")
        self.assertIn("Warning: The runbook isn't allowed to call kms:GetKeyPolicy", self.migrate().stdout)

    @lab.exhaustive
    def test_repeated_failures_stop_only_similar_keys(self):
        self.make_plan("--to", "kms")
        self.deny("import-key-material")
        self.assertIn("3 similar keys have failed", self.migrate(status=1).stderr)
        self.assertEqual(len(self.aws("kms", "list-keys")["Keys"]), 4)  # Three AES keys, and the generic secret.

    @lab.exhaustive
    def test_a_new_key_that_is_not_visible_is_not_called_deleted(self):
        self.deny("describe-key", "NotFoundException", "[ -e hidden ]")
        self.estate.write("hidden", "")
        for _ in "created", "resumed":
            result = self.migrate(status=1)
            self.assertIn("can't have been deleted yet", result.stderr)
        self.estate.shell("rm hidden")
        self.migrate()
        self.assertEqual(self.state(), "Enabled")


class ResumedRunTest(Case):
    """runbook_guards.py changes the Account line, which needs --real."""

    def start(self, pattern, *options):
        """Starts an approved run, and kills it before the first command that matches the pattern."""
        preflight = self.migrate("--preflight", *options)
        self.headings |= set(re.findall(r"(?m)^  (\S.{13}) ", preflight.stdout))
        self.kill_at(pattern, *options, *approval(preflight))

    def assertStops(self, headings, *options, **more):
        """Asserts that a resumed run changes nothing, and marks lines with these headings as new or missing."""
        with self.subTest(headings=headings, options=options):
            result = self.migrate(*options, status=1, **more)
            marked = set(re.findall(r"(?m)^[+-] (.{14}) ", result.stdout + result.stderr))
            self.assertLessEqual(set(headings.split(", ")), set(map(str.strip, marked)), str(result))
            self.assertIn("This run has not changed any cluster", result.stderr)
            self.marked |= marked

    @contextlib.contextmanager
    def edited(self, name, change):
        original = (self.book / name).read_text()
        (self.book / name).write_text(change(original))
        yield
        (self.book / name).write_text(original)

    @lab.exhaustive
    def test_each_kind_of_line_stops_the_run_or_is_kept(self):
        self.headings, self.marked = set(), set()
        for change_inputs in self.of_a_new_cluster, self.of_a_clone, self.of_an_existing_cluster, self.of_kms:
            self.setUp()
            change_inputs()
        self.assertEqual([heading.strip() for heading in self.headings - self.marked], ["Account"])

    def of_a_new_cluster(self):
        def change_plan(text):
            plan = json.loads(text)
            plan["complete"], plan["source"]["quorum-values"] = False, {"user": 2}
            plan["excluded-settings"], plan["users"][0]["route"] = ["mfa"], "stays"
            plan["keys"][0].update(route="stays", waiver="user")
            return json.dumps(plan)

        self.estate.shell(f"{MAKE_CAS}; mkdir no-keys; touch same; echo 'crypto-user user0:N3w-password' >new")
        self.make_plan("--to", "cluster", "--unrelated", *ONE_KEY)
        secrets = "--ca-key", "ca.key", "--destination-credentials", "new"
        self.start("create-cluster", *secrets, "--ca-cert", "ca.crt", "--allow-new-keys")
        self.assertStops("Signing key", *secrets, "--signing-keys", "no-keys")
        self.assertStops("New password", *secrets, "--destination-credentials", "same")
        self.assertStops("HSMs, CA, Override", *secrets, "--subnet-ids", self.subnet(), "--ca-cert",
                         "other.crt", "--ca-key", "other.key", "--skip-iam-check")
        with self.edited("plan.json", change_plan):
            self.assertStops("Keys, Not migrated, Users, Manual step, Excluded, Incomplete, Plan", *secrets)
        with self.edited("runbook/to_cluster.py", lambda text: text.replace("then deletes", "keeps")):
            self.assertStops("Steps, Code", *secrets)
        self.migrate(*secrets)  # An override promises nothing, so it may be dropped.
        users = self.estate.ask("user", "list", "--cluster-id", self.new_cluster())["users"]
        self.assertEqual([user["username"] for user in users if user["quorum"]], ["user0"])
        self.migrate(*secrets, "--signing-keys", "no-keys", "--dry-run")  # That promise has now been kept.

    def subnet(self):
        source, = self.aws("cloudhsmv2", "describe-clusters", "--filters", f"clusterIds={SOURCE}")["Clusters"]
        return min(source["SubnetMapping"].values())

    def of_a_clone(self):
        backup = "--backup-id", self.back_up()
        self.make_plan("--to", "cluster")
        self.start("create-cluster", *backup)
        self.assertStops("Backup")

    def of_an_existing_cluster(self):
        self.plan_to_other(*ONE_KEY)
        self.start("user create")
        for cluster in SOURCE, self.other:
            self.estate.lab_command("cloudhsmv2", "tag-resource", "--region", REGION, "--resource-id", cluster,
                                    "--tag-list", "Key=Name,Value=renamed")
        self.user(self.other, "create", "intruder", "admin", "--password", PASSWORD)
        self.assertStops("Source, Destination, Other user, Warning, Signing key", "--single-commands")

    def of_kms(self):
        self.make_plan("--to", "kms", *ONE_KEY)
        self.estate.write("policy.json", policy())
        self.start("create-key", "--key-policy", "policy.json")
        self.estate.write("policy.json", policy("444455556666"))
        self.assertStops("Key policy", "--key-policy", "policy.json")


class GuideTest(lab.LabTest):
    @lab.exhaustive
    def test_the_steps_work_for_one_key_and_then_for_all(self):
        guide = (ROOT / "docs" / "migrating.md").read_text().partition("## Step 5")[0]
        guide = guide.replace("/usr/share/localhsm/collect", str(ROOT / "scripts" / "collect"))
        guide = guide.replace("/usr/share/localhsm", str(ROOT / "share"))
        setup = "".join(re.findall("(?s)```sh\n(.*?)```", guide))
        steps = "\n".join(re.findall(r"(?m)^[$>] (.*)", guide))
        steps += '\nlocalhsm verify --plan move/plan.json --inventory "$(ls -d move/lists-* | tail -n 1)"\n'
        first_steps = steps.replace("--runbook move", "--runbook move --filter attr.label=orders")
        script = f"set -o pipefail\nexport TMPDIR=$PWD\n{setup}{first_steps}{steps}"
        result = lab.Estate(self.lab, "reader").run("bash", "-ec", script, timeout=3600, check=True)
        self.assertEqual(re.findall(r"Migration complete.\n(\d) of 4", result.stdout), ["1", "1", "3", "3"])


class BackupTimeTest(unittest.TestCase):
    def test_times_are_compared_as_instants(self):
        """Summer time ends between the first two. Python runs with -B, so it writes no bytecode into the tree."""
        times = ["2032-10-31T02:50:00.500000+02:00", "2032-10-31T02:10:00+01:00", "2032-10-31T01:20:00Z", 1982799000.5]
        code = ("from runbook.backup import Json, read_time; "
                f"print([read_time(Json(time, '')) - 1982793600 for time in {times}])")
        self.assertEqual(subprocess.check_output([sys.executable, "-B", "-c", code], cwd=ROOT / "scripts" / "migrate",
                                                 text=True), "[3000.5, 4200.0, 4800.0, 5400.5]\n")


if __name__ == "__main__":
    lab.main()
