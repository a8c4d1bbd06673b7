#!/usr/bin/env python3
"""Tests 'localhsm plan --inventory'. A plan must never present a value that the inventory is missing as a fact."""

import copy
import json
import os
import re
import signal
import subprocess

import lab
import lists
from command import TABLE, half, keys_of, routes, rsa, said
from lab import PASSWORD, LabTest
from lists import CLUSTER

OTHER = "cluster-zyxwvutsrqp"
POINT = "0x04" + "ab" * 64


def answer(**data):
    return {"error_code": 0, "data": data}


def key(number, label, *absent, owner="alice", **attributes):
    made = lists.key(f"0x{number:016x}", label, owner, **{"check-value": f"0x{number:06x}", **attributes})
    made["key-info"]["key-quorum-values"] = {"manage-key-quorum-value": 0, "use-key-quorum-value": 0}
    for name in absent:
        del made["attributes"][name]
    return made


def hmac(number, label, **attributes):
    return key(number, label, "check-value", **{"key-type": "generic-secret"}, **attributes)


def cluster_files(keys, cluster=CLUSTER, users=("alice",), **description):
    """Returns the inventory files of an hsm2m.medium cluster. Fields of 'description' that are None are omitted."""
    described = {**lists.clusters()["Clusters"][0], "ClusterId": cluster, "HsmType": "hsm2m.medium", "Mode": "FIPS",
                 "Certificates": {"ClusterCertificate": f"-----BEGIN CERTIFICATE-----\n{cluster[8:]}=\n"
                                                        "-----END CERTIFICATE-----\n"}, **description}
    if cluster != CLUSTER:
        described["Hsms"] = [{**hsm, "HsmId": f"hsm-zzzzzzzzzz{'yz'[at]}", "EniIp": f"172.31.{at}.77"}
                             for at, hsm in enumerate(described["Hsms"])]
    return {f"{cluster}/clusters.json": {"Clusters": [{name: value for name, value in described.items() if value}]},
            f"{cluster}/users.json": answer(users=[lists.user("admin", "admin"),
                                                   *(lists.user(name, "crypto-user") for name in users)]),
            f"{cluster}/alice.json": answer(matched_keys=keys, total_key_count=len(keys)),
            f"{cluster}/quorum-values.json": answer(user=1, quorum=1, cluster=1),
            f"{cluster}/mtls-enforcement.json": answer(**{"mtls-enforcement-level": "none"}),
            "key-stores.json": {"CustomKeyStores": []}}


def by_label(keys):
    return {row["label"]: row for row in keys}


class ListsCase(LabTest):
    def setUp(self):
        self.estate = lab.Estate(self.lab, self._testMethodName)
        self.temporary = self.estate.path("tmp")
        os.mkdir(self.temporary)
        self.count = 0

    def save(self, files):
        self.count += 1
        lists.write(self.estate.path(f"lists{self.count}"), files)
        return f"lists{self.count}"

    def run_plan(self, files, *words):
        result = self.estate.run("localhsm", "plan", "--inventory", self.save(files), *words,
                                 env={"TMPDIR": self.temporary})
        self.assertEqual(os.listdir(self.temporary), [])
        return result

    def plan(self, files, *words):
        result = self.run_plan(files, *words)
        self.assertEqual(result.status, 0, str(result))
        return result.data


class MutualTls(ListsCase):
    def files(self, cluster, anchors, level="none", **description):
        """Each letter of 'anchors' stands for one certificate. If 'anchors' is None, the anchors are unknown."""
        files = cluster_files([], cluster, **description)
        files[f"{cluster}/mtls-enforcement.json"] = answer(**{"mtls-enforcement-level": level})
        if anchors is not None:
            line_end = "\n" if cluster == CLUSTER else "\r\n"
            files[f"{cluster}/trust-anchors.json"] = answer(trust_anchors=[
                {"certificate-reference": f"0x{number:02x}", "cluster-coverage": "full",
                 "certificate": line_end.join(["-----BEGIN CERTIFICATE-----", letter * 4, "-----END CERTIFICATE-----"])}
                for number, letter in enumerate(anchors, 1)])
        return files

    def notes(self, source, destination, **settings):
        plan = self.plan({**self.files(CLUSTER, source), **self.files(OTHER, destination, **settings)},
                         "--source-cluster-id", CLUSTER, "--destination-cluster-id", OTHER)
        return said(plan, "lost"), said(plan, "cut-over")

    def test_anchors_are_compared_by_certificate(self):
        def number(pattern, text):
            found = re.search(pattern, text)
            return int(found[1]) if found else 0

        for source, destination, missing, extra, removed in (
                ("A", "A", 0, 0, 0), ("AB", "BA", 0, 0, 0), ("A", "AB", 0, 1, 0), ("AB", "", 2, 0, 0),
                ("AB", "B", 1, 0, 0), ("A", "B", 1, 1, 0), ("A", "BC", 1, 2, 1), ("AB", "C", 2, 1, 1),
                ("AB", "AC", 1, 1, 1), ("AB", "CD", 2, 2, 2)):
            with self.subTest(source=source, destination=destination):
                lost, cutover = self.notes(source, destination)
                self.assertEqual(number(r"missing (\d) of the source's mutual TLS", lost), missing)
                self.assertEqual(number(r"has (\d) mutual TLS", lost), extra)
                self.assertEqual(number(r"Register (\d) missing", cutover), missing)
                self.assertEqual(number(r"at most 2 trust anchors, so you must also remove (\d)", cutover), removed)
                self.assertEqual("Run the runbook again" in cutover, bool(missing))

    def test_unknown_anchors_are_not_reported_as_missing(self):
        for source, destination, unknown in ("A", None, "destination"), (None, "A", "source"), (None, None, "source"):
            lost, cutover = self.notes(source, destination)
            self.assertNotIn("trust anchor", lost)
            self.assertIn(f"doesn't show the {unknown} cluster's mutual TLS trust anchors", cutover)
        self.assertNotIn("trust anchor", "".join(self.notes("", None)))
        files = self.files(CLUSTER, None)
        self.assertIn("list-trust-anchors", said(self.plan(files, "--to", "cluster", "--unrelated"), "cut-over"))
        self.assertNotIn("list-trust-anchors", said(self.plan(files, "--to", "cluster"), "cut-over"))

    def test_a_destination_that_enforces_mutual_tls_needs_client_certificates(self):
        self.assertIn("every client needs a client certificate", self.notes("", "A", level="cluster")[1])

    def test_no_anchor_is_registered_on_hsm1(self):
        lost, cutover = self.notes("A", None, HsmType="hsm1.medium")
        self.assertIn("can no longer use mutual TLS", lost)
        self.assertNotIn("trust anchor", cutover)
        files = {**self.files(CLUSTER, "A"), **self.files(OTHER, None, HsmType="hsm1.medium")}
        self.assertIn("'--leave-setting mtls'", said(self.plan(files, CLUSTER, OTHER), "first"))
        self.assertNotIn("mtls", said(self.plan(files, CLUSTER, OTHER, "--leave-setting", "mtls"), "first"))


class InventoryOption(ListsCase):
    def test_chooses_the_same_methods_as_a_twin_and_creates_no_estate(self):
        table = {**TABLE, "rsa-public": (rsa(1, **{"class": "public-key", "sensitive": False}), "pem", "kms")}
        files = cluster_files(keys_of(table), Mode="NON_FIPS")
        for column, words in (1, ["cluster", "--mode", "FIPS"]), (2, ["kms"]):
            plan = self.plan(files, "--to", *words, "--runbook", "book")
            self.assertEqual(routes(plan), {label: row[column] for label, row in table.items()})
            self.assertEqual(json.loads(self.estate.read("book/plan.json")), plan)
        self.assertFalse(os.path.exists(self.estate.home) or os.path.exists(self.estate.client))

    def test_errors_for_an_ambiguous_or_invalid_cluster_or_region(self):
        both = {**cluster_files([]), **cluster_files([], OTHER)}
        self.assertUsage(self.run_plan(both, "--to", "kms"), "--source-cluster-id", CLUSTER, OTHER)
        self.assertIn(f"cluster {OTHER}. It contains only {CLUSTER}",
                      self.run_plan(cluster_files([]), "--destination-cluster-id", OTHER).data)
        self.assertIn("no users or keys to migrate",
                      self.run_plan(cluster_files([]), "--destination-cluster-id", CLUSTER).data)
        self.assertIn("mars-1", self.run_plan(cluster_files([]), "--to", "kms", "--region", "mars-1").data)

    def test_name_tags_are_accepted_as_cluster_ids(self):
        def named(first, second):
            return {**cluster_files([], TagList=[{"Key": "Name", "Value": first}]),
                    **cluster_files([], OTHER, TagList=[{"Key": "Name", "Value": second}])}

        files = named("blue", "green")
        plan = self.plan(files, "--source-cluster-id", "green", "--destination-cluster-id", "blue")
        self.assertEqual((plan["source"]["cluster-id"], plan["destination"]["cluster-id"]), (OTHER, CLUSTER))
        self.assertUsage(self.run_plan(files, "--source-cluster-id", "green", "--destination-cluster-id", OTHER),
                         "name the same cluster")
        self.assertUsage(self.run_plan(named("blue", "blue"), "--source-cluster-id", "blue", "--to", "kms"),
                         CLUSTER, OTHER)
        checked = self.estate.run("localhsm", "check", "--inventory", self.save(files), "--cluster-id", "green").data
        self.assertEqual([cluster["cluster-id"] for cluster in checked["clusters"]], [OTHER])

    def test_each_cluster_needs_a_second_hsm(self):
        one_hsm = lists.clusters(hsms=1)["Clusters"][0]["Hsms"]
        files = {**cluster_files([key(1, "k")], Hsms=one_hsm), **cluster_files([], OTHER, Hsms=one_hsm)}
        steps = self.run_plan(files, CLUSTER, OTHER).data["verdict"]["first"]
        self.assertEqual([step.partition(".")[0] for step in steps if "only one HSM" in step], [
            "Add an HSM to the source cluster", "Add an HSM to the destination cluster"])

    def test_advice_to_run_check_has_the_inventory(self):
        files = cluster_files([key(1, "k"), key(2, "localhsm-migrate-alice", id="0x" + "ab" * 24)])
        files[f"{CLUSTER}/users.json"]["data"]["users"][1]["locked"] = "true"
        lists.write(self.estate.path("my lists"), files)
        plan = self.estate.lab_command("plan", "--inventory", "my lists", "--to", "kms").data
        commands = re.findall(r"[Rr]un '(localhsm check.*?)'(?:\.|,| to)", json.dumps(plan))
        self.assertEqual(set(commands), {"localhsm check --inventory 'my lists'"})
        self.assertIn("alice", self.estate.shell(commands[0], check=False).stdout)

    def test_no_step_asks_for_the_details_of_a_connected_key_store(self):
        unseen = {"key-reference": "0x0000000000040007", "attributes": {"label": "payroll"}}

        def prerequisites(listed_by, *unlisted):
            people = [lists.user("admin", "admin"), *(lists.user(name, "crypto-user") for name in ("alice", *unlisted))]
            files = lists.collected(CLUSTER, people, [key(1, "k"), *[unseen] * ("admin" in listed_by)])
            files[f"{CLUSTER}/keys.json"]["data"]["listed_by"] = listed_by
            return said(self.plan(files, "--to", "kms"), "first")

        first = prerequisites(["admin", "alice"], "kmsuser")
        self.assertNotRegex(first, "Collect the missing data|Add an admin")
        self.assertRegex(first, f"Leave any KMS key store connected.*'--leave-key {unseen['key-reference']}'")
        self.assertIn("Add an admin to the credentials file", prerequisites(["alice"], "kmsuser"))
        self.assertRegex(prerequisites(["admin", "alice"], "bob", "kmsuser"),
                         'missing data, except for the items about kmsuser.*details of these keys: "payroll"')

    def test_check_passes_only_if_a_key_stores_keys_are_migrated_or_excluded(self):
        unseen = {"key-reference": "0x0000000000040007", "attributes": {"label": "payroll"}}
        clone, kms = ("--to", "cluster", "--region", "us-west-2"), ("--to", "kms")

        def passes(options, listed_by=("admin", "alice"), keys=(unseen,), unlisted=()):
            """Plans from the inventory and from its twin, which must agree."""
            people = [lists.user("admin", "admin"),
                      *(lists.user(name, "crypto-user") for name in ("alice", "kmsuser", *unlisted))]
            files = lists.collected(CLUSTER, people, [key(1, "k"), *keys])
            files[f"{CLUSTER}/keys.json"]["data"].update(listed_by=list(listed_by), admin_list_is_whole=bool(keys))
            estate = lab.Estate(self.lab, f"estate{len(os.listdir(self.lab.dir))}")
            lists.write(estate.path("lists"), files)
            estate.lab_command("set", "password-cost", "fast")
            estate.lab_command("twin", "lists", "--password", PASSWORD)
            first, second = (estate.run("localhsm", "plan", *basis, *options, "--check")
                             for basis in (("--inventory", "lists"), ()))
            self.assertEqual((first.status, first.data["complete"]), (second.status, False), str(second))
            self.assertEqual("possible outage" in said(second.data, "first"), options[:2] == kms)
            return first.status == 0

        self.assertTrue(passes(clone))
        self.assertTrue(passes((*kms, "--leave-key", "payroll")))
        self.assertTrue(passes(clone, keys=()))  # The admin might see only public keys, but the backup has them all.
        self.assertFalse(passes(kms))
        self.assertFalse(passes(kms, keys=()))
        self.assertFalse(passes(clone, listed_by=["alice"], keys=()))
        self.assertFalse(passes(clone, unlisted=["bob"]))
        self.assertFalse(passes((*clone, "--filter", "attr.label=typo")))

    def test_a_filter_that_rejects_the_only_key_of_a_key_store_matches_nothing(self):
        unseen = {"key-reference": "0x0000000000040007", "attributes": {"label": "payroll"}}
        files = lists.collected(CLUSTER, [lists.user("admin", "admin"), lists.user("kmsuser", "crypto-user")], [unseen])
        files[f"{CLUSTER}/keys.json"]["data"].update(listed_by=["admin"])
        estate = lab.Estate(self.lab, "only-a-key-store")
        lists.write(estate.path("lists"), files)
        result = estate.run("localhsm", "plan", "--inventory", "lists", "--to", "kms", "--filter", "attr.label=typo",
                            "--check")
        self.assertEqual(result.status, 1)
        self.assertIn("The filter doesn't match any key", result.stderr)

    def test_owner_of_a_key_without_details_is_added_to_a_clone_first(self):
        unseen = {"key-reference": "0x0000000000040007", "attributes": {"label": "payroll"}}
        people = [lists.user("admin", "admin"), lists.user("kmsuser", "crypto-user")]
        files = {**lists.collected(CLUSTER, people, [unseen]), **lists.collected(OTHER, people[:1], [])}
        files["clusters.json"] = {"Clusters": [lists.collected(each, [], [])["clusters.json"]["Clusters"][0]
                                               for each in (CLUSTER, OTHER)]}
        self.assertRegex(said(self.run_plan(files, CLUSTER, OTHER).data, "first"),
                         "'key replicate'.*lacks a key's owner, first add that user with 'user replicate'")

    def test_a_damaged_cluster_list_is_named_if_the_cluster_is_not_found(self):
        directory = self.save(cluster_files([key(1, "k")], TagList=[{"Key": "Name", "Value": "production"}]))
        path = f"{CLUSTER}/clusters.json"
        intact = self.estate.read(f"{directory}/{path}").decode()

        def error(name):
            return self.estate.run("localhsm", "plan", name, "--to", "cluster", "--inventory", directory).data

        self.assertIn(f"It contains only {CLUSTER} (production)", error("prodcution"))
        for text, problem in (intact[:200], "truncated or damaged"), ("", "the file is empty"):
            self.estate.write(f"{directory}/{path}", text)
            self.assertRegex(error("production"), f"shows only {CLUSTER}.*file {path} has a problem: .*{problem}")
        backups = [{"BackupId": f"backup-{letter * 11}", "BackupState": "READY", "ClusterId": CLUSTER}
                   for letter in "abc"]
        directory = self.save({"backups.json": {"Backups": backups}})
        self.estate.write(f"{directory}/clusters.json", intact[:200])
        self.assertRegex(error("production"), "No clusters were found.*clusters.json: .*truncated or damaged")

    def test_ctrl_c_leaves_no_temporary_files_or_runbook(self):
        many = [key(number, f"k{number}") for number in range(1, 3000)]
        words = ["plan", "--inventory", self.save(cluster_files(many)), "--to", "kms", "--runbook", "book"]
        with subprocess.Popen([self.lab.program("localhsm"), *words], cwd=self.estate.work, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, env=self.estate.environment({"TMPDIR": self.temporary}),
                              preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) as process:
            while not os.listdir(self.temporary) and process.poll() is None:
                os.sched_yield()
            process.send_signal(signal.SIGINT)
            process.communicate()
        self.assertEqual((process.returncode, os.listdir(self.temporary)), (-signal.SIGINT, []))
        self.assertFalse(os.path.exists(self.estate.path("book")))

    def test_missing_inventory_data_is_reported(self):
        unseen = {"key-reference": "0x0000000000000009", "attributes": {"label": "payroll"}}
        files = cluster_files([key(1, "orders"), unseen], users=("alice", "bob"))
        result = self.run_plan(files, "--to", "kms", "--check")
        self.assertEqual((result.status, result.data["complete"]), (1, False))
        self.assertEqual(result.data["other-keys"], [{"key-reference": unseen["key-reference"], "label": "payroll"}])
        self.assertIn("user bob", [gap["what"] for gap in result.data["gaps"]])
        self.assertIn("user bob", result.stderr)
        self.assertRegex(self.run_plan(files, "--to", "kms", "--output", "text").stdout,
                         r"(?s)Data missing from the inventory.*user bob")


class InventoryData(ListsCase):
    def test_key_attributes_come_from_the_inventory(self):
        keys = [key(1, "aes"), key(2, "ec", **{**half(1, "private-key"), "ec-point": POINT}), key(3, "rsa", **rsa(1)),
                key(4, "vague", "extractable", "check-value")]
        del keys[3]["key-info"]["key-quorum-values"]
        plan = self.plan(cluster_files(keys), "--to", "cluster", "--mode", "NON_FIPS")
        rows = by_label(plan["keys"])
        for listed in keys:
            row = rows[listed["attributes"]["label"]]
            self.assertEqual({**row["attributes"], **{name: row[name] for name in ("label", "key-type", "class")}},
                             listed["attributes"])
        self.assertEqual(["use-quorum" in rows[label] for label in ("aes", "vague")], [True, False])
        self.assertIn("doesn't show the key's 'extractable' attribute", rows["vague"]["reason"])
        self.assertRegex(said(plan, "unknown"), "incomplete data for 1 key, so the plan assumes .*extractable")
        self.assertIn("assumes that the runbook needs no quorum", said(plan, "present"))
        self.assertEqual((plan["source"]["twin"], plan["source"]["presumed"]), (True, []))
        self.assertEqual(list(routes(self.plan(cluster_files(keys), "--to", "kms", "--filter",
                                               "attr.check-value=0x000001"))), ["aes"])

    def test_settings_missing_from_the_inventory_are_reported_as_unknown(self):
        files = cluster_files([key(1, "k")], users=("alice", "kmsuser"), Hsms=None, BackupRetentionPolicy=None,
                              Certificates=None)
        for name in f"{CLUSTER}/quorum-values.json", f"{CLUSTER}/mtls-enforcement.json", "key-stores.json":
            del files[name]
        plan = self.plan(files, "--to", "cluster")
        self.assertEqual(plan["source"]["presumed"],
                         ["hsms", "backup-retention-days", "quorum-values", "mtls-enforcement", "key-stores"])
        self.assertNotIn("backup-retention-days", plan["destination"])
        self.assertNotIn("certificate-sha256", plan["source"])
        self.assertIn("the mutual TLS enforcement level", said(plan, "unknown"))
        self.assertIn("doesn't show whether a KMS key store uses the source", said(plan, "cut-over"))
        self.assertNotIn("has only one HSM", said(plan, "first"))

    def test_plan_accounts_for_the_settings_in_the_inventory(self):
        files = cluster_files([key(1, "k", trusted=True, wrap=True)], Hsms=[lists.hsm(0)])
        files[f"{CLUSTER}/mtls-enforcement.json"] = answer(**{"mtls-enforcement-level": "cluster"})
        files["key-stores.json"] = {"CustomKeyStores": [{
            "CustomKeyStoreId": "cks-1234567890abcdef0", "CustomKeyStoreName": "\x1b[2J",
            "CloudHsmClusterId": CLUSTER}]}
        plan = self.plan(files, "--to", "cluster", "--mode", "NON_FIPS")
        self.assertEqual(routes(plan), {"k": "wrap"})
        self.assertRegex(said(plan, "first"), "Add an HSM to the source.*source cluster enforces mutual TLS")
        self.assertRegex(said(plan, "lost"), "1 copied key as trusted.*doesn't enforce mutual TLS")
        self.assertIn("key store cks-1234567890abcdef0 uses the source", said(plan, "cut-over"))

    def test_quota_advice_ignores_the_simulated_quotas(self):
        hsms = [{**lists.hsm(0), "HsmId": f"hsm-{letter * 11}", "EniIp": f"172.31.0.{ord(letter)}"}
                for letter in "abcdefg"]
        plan = self.plan(cluster_files([], Hsms=hsms), "--to", "cluster", "--region", "us-west-2")
        self.assertRegex(said(plan, "first"),
                         "us-west-2 in Service Quotas.*new cluster.*eu-west-1 in .*doesn't show.*temporary HSM")


class ExistingDestination(ListsCase):
    SOURCE = [key(1, "moved"), key(2, "new"), key(3, "taken"), key(4, "weakened", extractable=True, sign=True),
              key(5, "ec", **{**half(1, "private-key"), "ec-point": POINT}), hmac(6, "hmac", local=True),
              hmac(7, "own-hmac", local=True), key(8, "unseen")]

    def destination(self):
        moved, _, taken, weakened, pair, *_ = keys = copy.deepcopy(self.SOURCE)
        for number, each in enumerate(keys, 0x101):
            each["key-reference"] = f"0x{number:016x}"
        taken["attributes"]["check-value"] = "0xffffff"
        weakened["attributes"]["wrap"] = True
        return [moved, taken, weakened, pair, hmac(0x106, "hmac"), hmac(0x107, "own-hmac", local=True),
                {"key-reference": "0x0000000000000108", "attributes": {"label": "unseen"}}]

    def check(self, plan):
        rows = by_label(plan["keys"])
        self.assertEqual({label for label, row in rows.items() if "already has the key" in row["reason"]},
                         {"moved", "ec"})
        self.assertEqual(rows["moved"]["destination-reference"], "0x0000000000000101")
        self.assertEqual({label for label, row in rows.items() if "label-taken-by" in row}, {"taken", "own-hmac"})
        self.assertEqual({label for label, row in rows.items() if "can't tell" in row["reason"]}, {"hmac", "unseen"})
        self.assertEqual({label for label, row in rows.items() if row["route"] != "wrap"}, {"weakened"})
        self.assertIn('a copy of 2 source keys: "hmac" and "unseen"', said(plan, "unknown"))
        self.assertEqual(sorted(by_label(plan["destination"]["other-keys"])), ["hmac", "own-hmac", "taken", "unseen"])

    def test_keys_are_matched_by_their_inventory_attributes(self):
        files = {**cluster_files(self.SOURCE), **cluster_files(self.destination(), OTHER)}
        self.check(self.plan(files, "--destination-cluster-id", OTHER))
        self.estate.lab_command("twin", self.save(files), "--password", PASSWORD)
        self.check(self.estate.lab_command("plan", "--source-cluster-id", CLUSTER, "--destination-cluster-id",
                                           OTHER).data)

    def test_a_possible_copy_must_have_the_attributes_of_the_original(self):
        source = cluster_files([hmac(1, "k", sign=True)])
        for attributes, route, reason in (({"sign": False}, "undecided", "Otherwise, change its label"),
                                          ({"sign": True, "extractable": False}, "wrap", "only if an earlier run")):
            row, = self.plan({**source, **cluster_files([hmac(2, "k", **attributes)], OTHER)},
                             "--destination-cluster-id", OTHER)["keys"]
            self.assertEqual(row["route"], route)
            self.assertIn(reason, row["reason"])

    def test_a_copy_must_be_the_same_on_every_hsm(self):
        source = cluster_files([key(1, "k")])
        certificates = source[f"{CLUSTER}/clusters.json"]["Clusters"][0]["Certificates"]
        for description in {}, {"Certificates": certificates}:
            destination = cluster_files([key(1, "k", derive="inconsistent")], OTHER, **description)
            row, = self.plan({**source, **destination}, "--destination-cluster-id", OTHER)["keys"]
            self.assertEqual(row["route"], "undecided", description)
            self.assertIn("inconsistent across the destination's HSMs", row["reason"])

    def test_a_destination_in_another_aws_partition_is_rejected(self):
        source = cluster_files([key(1, "k")])
        other = json.loads(json.dumps(cluster_files([], OTHER)).replace("eu-west-1", "us-gov-west-1"))
        for files, words in ((source, ["--to", "kms", "--region", "us-gov-west-1"]),
                             (source, ["--to", "cluster", "--region", "cn-north-1"]),
                             ({**source, **other}, ["--destination-cluster-id", OTHER])):
            result = self.run_plan(files, *words, "--runbook", "book")
            self.assertEqual((result.status, os.path.exists(self.estate.path("book/plan.json"))), (1, False), words)
            self.assertIn("another AWS partition", str(result))

    def test_leftover_transport_keys_are_not_migrated_and_fail_the_check(self):
        kept, leftover = key(1, "localhsm-migrate-alice"), key(2, "localhsm-migrate-alice", id="0x" + "ab" * 24)
        source = cluster_files([kept, leftover])
        for words in (["--to", "kms"], ["--to", "cluster"], ["--to", "cluster", "--unrelated"],
                      ["--to", "kms", "--leave-key", "0x2"], ["--to", "kms", "--filter", "key-reference=0x1"]):
            result = self.run_plan(source, *words, "--check")
            plan = result.data
            self.assertEqual((result.status, plan["all-keys-move"], plan["verdict"]["moving-keys"]), (1, True, 1))
            self.assertRegex(plan["verdict"]["summary"], r"^1 of 1 key can be migrated\. [^.]* 1 transport key [^.]*.$")
            self.assertRegex(said(plan, "first"), "1 leftover transport key from the source cluster.*: 0x0+2\\.")
        result = self.run_plan({**cluster_files([kept]), **cluster_files([leftover], OTHER)},
                               "--destination-cluster-id", OTHER, "--check")
        self.assertEqual(result.status, 1)
        self.assertIn("1 leftover transport key from the destination cluster", said(result.data, "first"))

    def test_twin_from_an_earlier_version_has_unknown_key_attributes(self):
        files = {**cluster_files([key(1, "k")]), **cluster_files([key(2, "k")], OTHER)}
        self.estate.lab_command("twin", self.save(files), "--password", PASSWORD)
        self.estate.sql("DELETE FROM setting WHERE name LIKE 'twin-facts:%'")
        plan = self.estate.lab_command("plan", "--source-cluster-id", CLUSTER, "--destination-cluster-id", OTHER).data
        row, = plan["keys"]
        self.assertEqual((row["attributes"], row["may-be-same-as"]), ({}, "0x0000000000000002"))
        self.assertIn("by an earlier version of localhsm", said(plan, "unknown"))

    def test_the_copy_of_a_key_that_can_no_longer_be_exported_must_be_kept(self):
        source = cluster_files([key(1, "k", extractable=False)])
        for extractable, route in (True, "undecided"), (False, "rotate"):
            copied = key(2, "k", extractable=extractable, **{"check-value": "0x000001"})
            plan = self.plan({**source, **cluster_files([copied], OTHER)}, "--destination-cluster-id", OTHER)
            row, = plan["keys"]
            self.assertEqual(row["route"], route)
            self.assertIn("Keep that copy", row["reason"])
            self.assertNotIn("delete", row["reason"].lower())
            self.assertNotIn("only on the source", plan["verdict"]["summary"])

    def test_wrapped_copy_on_a_clone_is_a_label_conflict(self):
        source = cluster_files([key(1, "k")])
        certificates = source[f"{CLUSTER}/clusters.json"]["Clusters"][0]["Certificates"]
        clone = cluster_files([key(2, "k", **{"check-value": "0x000001"})], OTHER, Certificates=certificates)
        row, = self.plan({**source, **clone}, "--destination-cluster-id", OTHER)["keys"]
        self.assertEqual((row["route"], row["label-taken-by"]), ("replicate", ["0x0000000000000002"]))

    def test_a_derived_key_is_replicated_to_hsm1_only_from_hsm1(self):
        derived = key(1, "derived", local=True, extractable=False, **{"never-extractable": False})
        for hsm_type, route in ("hsm1.medium", "replicate"), ("hsm2m.medium", "rotate"):
            source = cluster_files([derived], HsmType=hsm_type)
            certificates = source[f"{CLUSTER}/clusters.json"]["Clusters"][0]["Certificates"]
            clone = cluster_files([], OTHER, HsmType="hsm1.medium", Certificates=certificates)
            plan = self.plan({**source, **clone}, "--destination-cluster-id", OTHER)
            self.assertEqual(routes(plan), {"derived": route})
            self.assertEqual("from hsm2m.medium to hsm1.medium" in said(plan, "guesses"), route == "rotate")

    def test_clones_are_paired_by_reference(self):
        source = cluster_files([key(1, "old"), hmac(2, "hmac"), key(3, "new"), key(4, "swapped")])
        certificates = source[f"{CLUSTER}/clusters.json"]["Clusters"][0]["Certificates"]
        clone = cluster_files([key(1, "old"), hmac(2, "hmac"), key(4, "swapped", **{"check-value": "0xffffff"})], OTHER,
                              Certificates=certificates)
        plan = self.plan({**source, **clone}, "--destination-cluster-id", OTHER)
        self.assertEqual(routes(plan),
                         {"old": "restore", "hmac": "restore", "new": "replicate", "swapped": "undecided"})
        self.assertEqual([row["label"] for row in plan["keys"] if "can't tell" in row["reason"]], ["hmac"])


if __name__ == "__main__":
    lab.main()
