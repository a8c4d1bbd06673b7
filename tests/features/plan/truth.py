#!/usr/bin/env python3
"""Tests that a plan correctly predicts the findings, cluster settings, and IAM actions of its migration.

Each prediction is compared with the output of 'localhsm check' and describe-clusters before and after the migration,
and with the AWS CLI calls that the runbook makes.
"""

import csv
import json
import os
import pathlib
import re
import time

import lab
import lists
import recipes
import sanitizers
from change import AES, ChangeCase
from command import routes, said
from from_lists import OTHER, ListsCase, cluster_files, key
from lab import ADMIN, PASSWORD
from lists import CLUSTER

ROOT = pathlib.Path(__file__).resolve().parents[3]
DAY = 86400
RSA = "key generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 65537 --private-label"
# This aws wrapper logs every call that would be sent to AWS.
AWS = '#!/bin/sh\ncase $* in *--generate-cli-skeleton*) ;; *) echo "$*" >>"$CALLS" ;; esac\nexec localhsm "$@"\n'
PREFIXES = {"cloudhsmv2": "cloudhsm", "kms": "kms", "iam": "iam", "service-quotas": "servicequotas"}
CALL = re.compile(rf"(?<![\w-])({'|'.join(PREFIXES)}) ([a-z]+-[a-z-]+)")


def actions_in(text):
    return {f"{PREFIXES[service]}:{operation.title().replace('-', '')}" for service, operation in CALL.findall(text)}


def kept(plan):
    return {finding["rule"] for finding in plan["findings"]}


def fates(plan):
    return {row["member"]: row["fate"] for row in plan["members"]}


class Predictions(ChangeCase):
    def make_neglected_source(self, *options):
        """Creates a source cluster with several problems, including a certificate that expires in three weeks.

        The simulated clock ends up one day ahead of real time, so that a CA created during the migration is valid.
        """
        self.estate = estate = lab.Estate(self.lab, self._testMethodName)
        recipes.fast(estate)
        estate.lab_command("clock", "set", "--time",
                           time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - 3629 * DAY)))
        self.source = self.cluster("source", *options)
        estate.lab_command("clock", "advance", "--by", "3630d")
        self.aws("modify-cluster", "--cluster-id", self.source, "--backup-retention-policy", "Type=DAYS,Value=7")
        estate.lab_command("cloudhsmv2", "tag-resource", "--resource-id", self.source, "--tag-list",
                           "Key=team,Value=pay")
        self.make(self.source, f"{AES} twice", f"{AES} twice --attributes wrap=true decrypt=true")
        self.prepare_host()

    def prepare_host(self):
        estate = self.estate
        estate.write("people", "".join(f"{user}:{PASSWORD}\n"
                                       for user in ("admin admin", "crypto-user alice", "crypto-user bob")))
        os.mkdir(estate.path("bin"))
        os.chmod(estate.write("bin/aws", AWS), 0o700)

    def findings(self, cluster):
        return {finding["rule"] for finding in self.estate.run("localhsm", "check", "--cluster-id",
                                                               cluster).data["findings"]}

    def describe(self, cluster, region="us-east-1"):
        found, = self.aws("describe-clusters", "--region", region, "--filters", f"clusterIds={cluster}")["Clusters"]
        found["TagList"] = [tag for tag in found["TagList"] if tag["Key"] != "localhsm-migrate"]
        # Compare only the cluster certificate. The other certificates belong to the cluster's first HSM.
        found["Certificates"] = found["Certificates"]["ClusterCertificate"]
        return found

    def migrate(self, *options):
        calls = self.estate.write("calls", "")
        self.estate.run("localhsm", "run", "--", "sh", "-c", 'PATH=$PWD/bin:$PATH exec bash "$@"', "sh",
                        "book/migrate.sh", "--rehearsal", "--credentials", "people", *options, env={"CALLS": calls},
                        timeout=3600, check=True)
        return actions_in(self.estate.read("calls").decode())

    def assertComesTrue(self, kind, *words):
        plan = self.to(*words, "--runbook", "book")
        there, source = plan["destination"], self.describe(self.source)
        self.assertEqual(there["kind"], kind)
        before = self.findings(self.source) | (self.findings(there["cluster-id"]) if kind == "cluster" else set())
        # Pass the source's subnets explicitly. Only a real run uses them by default.
        options = ["--subnet-ids", ",".join(source["SubnetMapping"].values())]
        options = options if kind.startswith("new-") and there["region"] == "us-east-1" else []
        if kind == "new-cluster":
            self.estate.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "3652", "-subj",
                            "/CN=own", "-keyout", "ca.key", "-out", "ca.crt", check=True)
            options += ["--ca-cert", "ca.crt", "--ca-key", "ca.key"]
        called = self.migrate(*options)
        self.assertIn("cloudhsm:DescribeClusters", called)
        self.assertLessEqual(called, set(plan["iam-actions"]))
        if kind == "kms":
            self.assertEqual((kept(plan), set(fates(plan).values())), (set(), {"lost"}))
            return plan
        cluster = there.get("cluster-id") or self.estate.read("book/destination-rehearsal.txt").decode().strip()
        self.assertEqual(kept(plan), before & self.findings(cluster))
        for rule in kept(plan):
            self.assertIn(rule, said(plan, "remains"))
        destination = self.describe(cluster, there["region"])
        self.assertEqual({name: fates(plan)[name] for name in source},
                         {name: "carried" if destination.get(name) == value else "lost"
                          for name, value in source.items()})
        for row in plan["members"]:
            self.assertIn(row.get("what", ""), said(plan, "lost"))
        return plan

    @lab.exhaustive
    def test_in_place(self):
        self.make_neglected_source("--hsm-type", "hsm1.medium")
        plan = self.assertComesTrue("in-place", "cluster")
        self.assertRegex(said(plan, "remains"), r"The expiration date is \d{4}-.*again with --unrelated")
        self.assertEqual({finding["rule"]: finding["ended-by"] for finding in plan["findings"]}["certificate-expiry"],
                         ["cluster", "new-cluster", "kms"])

    @lab.exhaustive
    def test_a_clone_in_another_region(self):
        self.make_neglected_source()
        self.assertIn("certificate-expiry", kept(self.assertComesTrue("new-clone", "cluster", "--region", "eu-west-1")))

    @lab.exhaustive
    def test_unrelated_cluster_resolves_the_certificate_expiry_finding(self):
        self.make_neglected_source()
        self.assertNotIn("certificate-expiry", kept(self.assertComesTrue("new-cluster", "cluster", "--unrelated")))

    @lab.exhaustive
    def test_an_existing_cluster(self):
        self.make_neglected_source("--hsms", "3")
        self.estate.ask("user", "create", "--username", "second", "--role", "admin", "--password", PASSWORD,
                        as_user=ADMIN)
        self.estate.write("people", self.estate.read("people").decode() + f"admin second:{PASSWORD}\n")
        plan = self.assertComesTrue("cluster", "--destination-cluster-id", self.estate.up("other")["cluster-id"])
        self.assertRegex(said(plan, "lost"), r"from 7 to 90 days.*1 of the source cluster's tags: team.*from 3 to 2")

    def test_the_runbook_accepts_every_copy_that_the_plan_accepts(self):
        def change(cluster, label, settings):
            self.make(cluster, *(f"key set-attribute --filter attr.label={label} --name {name} --value {value}"
                                 for name, value in (setting.split("=") for setting in settings.split())))

        # Each row has the changes to the original, the changes to its copy, and the expected migration method.
        cases = {"same": ("", "", "wrap"), "unfinished": ("modifiable=false", "", "wrap"),
                 "restricted": ("", "decrypt=false", "wrap"),
                 "irreversible": ("modifiable=false", "decrypt=false", "undecided"),
                 "locked": ("destroyable=false", "modifiable=false", "undecided"),
                 "rsa-restricted": ("", "decrypt=false", "wrap"),
                 "rsa-irreversible": ("modifiable=false", "decrypt=false", "undecided")}
        self.start()
        self.prepare_host()
        other = self.cluster("other")
        self.make(self.source, *(
            f"{RSA} {label} --public-label {label}-public --public-attributes wrap=true --private-attributes "
            "decrypt=true" if label.startswith("rsa") else f"{AES} {label} --attributes wrap=true decrypt=true"
            for label in cases))
        self.to("--destination-cluster-id", other, "--runbook", "book")
        self.migrate()
        for label, (on_source, on_destination, _) in cases.items():
            change(self.source, label, on_source)
            change(other, label, on_destination)
        result = self.run_plan(self.estate, "--destination-cluster-id", other, "--check")
        self.assertEqual((result.status, {label: routes(result.data)[label] for label in cases}),
                         (1, {label: row[2] for label, row in cases.items()}))
        undecided = [label for label, row in cases.items() if row[2] == "undecided"]
        plan = self.to("--destination-cluster-id", other, "--leave-key", *undecided, "--check", "--runbook", "book")
        unfinished, = (row for row in plan["keys"] if "--repair" in row["reason"])
        self.assertEqual(unfinished["label"], "unfinished")
        self.migrate("--repair", f"key:{unfinished['key-reference']}")
        rows = csv.DictReader(self.estate.read("book/result-rehearsal.csv").decode().splitlines())
        self.assertCountEqual([row["label"] for row in rows if row["result"] != "moved"], undecided)

    @lab.exhaustive
    def test_kms(self):
        self.make_neglected_source()
        self.assertComesTrue("kms", "kms")

    def test_dual_stack_is_kept_even_if_missing_from_the_inventory(self):
        self.estate = lab.Estate(self.lab, self._testMethodName)
        recipes.fast(self.estate)
        lists.write(self.estate.path("lists"), cluster_files([], NetworkType="DUALSTACK"))
        self.estate.lab_command("twin", "lists", "--password", PASSWORD)
        self.estate.clusters["source"] = CLUSTER
        self.estate.write("people", f"admin admin:{PASSWORD}\ncrypto-user alice:{PASSWORD}\n")
        os.mkdir(self.estate.path("bin"))
        os.chmod(self.estate.write("bin/aws", AWS), 0o700)
        self.assertEqual(self.to("cluster")["destination"]["network-type"], "DUALSTACK")
        lists.write(self.estate.path("old"), cluster_files([], NetworkType=None))
        plan = self.to("cluster", "--inventory", "old", "--runbook", "book")
        self.assertIn("same network type as the source", said(plan, "destination"))
        self.migrate()
        self.assertEqual(self.aws("describe-clusters", "--region", "eu-west-1", "--query", "Clusters[].NetworkType"),
                         ["DUALSTACK"] * 2)

    def test_planned_iam_actions_cover_every_aws_call_in_the_scripts(self):
        """Scans the source code, so that the calls that only --real makes are also covered."""
        self.start("--hsm-type", "hsm1.medium")
        routes = ["cluster"], ["cluster", "--region", "eu-west-1"], ["cluster", "--unrelated"], ["kms"]
        planned = {action for words in routes for action in self.to(*words)["iam-actions"]}
        lines = [line for path in [*(ROOT / "scripts/migrate/runbook").glob("*.py"), ROOT / "scripts/collect"]
                 for line in path.read_text().splitlines() if not line.lstrip().startswith("#")]
        # In the Python modules, the service and the operation are separate strings, so join them.
        called = actions_in(re.sub(r'",\s+"', " ", "\n".join(lines)))
        self.assertLessEqual({"iam:SimulatePrincipalPolicy", "kms:DescribeKey", "cloudhsm:DeleteHsm"}, called)
        # The runbook never changes a key policy or a key store. It only advises the operator to do so.
        self.assertLessEqual(called - {"kms:PutKeyPolicy", "kms:UpdateCustomKeyStore"}, planned)

    def test_a_label_that_is_not_utf_8(self):
        self.start()
        self.make(self.source, f"{AES} real\ufffd")
        self.estate.run("pkcs11-tool", "--module", os.environ["LOCALHSM_TEST_PKCS11"], "--login", "--pin",
                        f"alice:{PASSWORD}", "--keygen", "--key-type", "aes:32", "--label", "caf\udce9", "--private",
                        "--sensitive", "--extractable", env=sanitizers.for_host(detect_leaks=0), check=True)
        for words, fate in (["cluster"], "keep their labels"), (["cluster", "--unrelated"], "won't find the key"):
            plan = self.to(*words)
            self.assertEqual({row["label"]: row.get("label-inexact") for row in plan["keys"]},
                             {"real\ufffd": None, "caf\ufffd": True})
            self.assertRegex(said(plan, "first"), rf"label of 1 key: 0x\w+\. .*U\+FFFD.*{fate}")


class InventoryPredictions(ListsCase):
    def test_findings_match_those_of_check_on_the_inventory(self):
        self.estate.run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-keyout", "key", "-out", "crt", "-subj", "/CN=old", "-days", "20", check=True)
        certificates = {"ClusterCertificate": self.estate.read("crt").decode()}
        directory = self.save(cluster_files([key(1, "caf\ufffd")], Certificates=certificates))
        checked = {finding["rule"] for finding in self.estate.run("localhsm", "check", "--inventory",
                                                                  directory).data["findings"]}
        plan = self.estate.lab_command("plan", "--inventory", directory, "--to", "cluster").data
        self.assertIn("certificate-expiry", checked)
        self.assertEqual(kept(plan), checked - {"missing-list"})
        self.assertTrue(plan["keys"][0]["label-inexact"])
        self.estate.lab_command("twin", directory, "--password", PASSWORD)
        self.assertIn("certificate-expiry", kept(self.estate.lab_command("plan", "--to", "cluster").data))

    def test_missing_destination_settings_are_unknown_instead_of_lost(self):
        files = {**cluster_files([], NetworkType="DUALSTACK"),
                 **cluster_files([], OTHER, NetworkType=None, BackupRetentionPolicy=None)}
        plan = self.run_plan(files, "--source-cluster-id", CLUSTER, "--destination-cluster-id", OTHER).data
        self.assertEqual({name for name, fate in fates(plan).items() if fate == "unknown"},
                         {"NetworkType", "BackupRetentionPolicy"})
        self.assertIn("cluster settings: the network type and the backup retention period", said(plan, "unknown"))
        self.assertNotIn("DUALSTACK", json.dumps(plan["verdict"]["lost"]))


if __name__ == "__main__":
    lab.main()
