#!/usr/bin/env python3
"""Tests that 'localhsm status' shows connection problems and inconsistent HSMs, and that its repair commands work."""

import contextlib
import json
import os
import re

import lab
import signing
from lab import ADMIN, ALICE, PASSWORD, LabTest

ODD_LABEL = "--x '$(touch pwned)' \"\\\n\x1b[2J\u202e\u6f22"


class StatusTest(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("hsm2m")
        self.cluster = self.estate.clusters["source"]
        self.hsms = [hsm["hsm-id"] for hsm in self.status()["clusters"][0]["hsms"]]

    def status(self, *words):
        return self.estate.lab_command("status", *words).data

    def screen(self, *words):
        text = self.estate.lab_command("status", "--output", "table", *words).stdout
        self.assertTrue(text.replace("\n", "").isprintable(), repr(text))
        return text

    def page(self):
        return self.estate.lab_command("status", "--output", "html").stdout

    def fault(self, hsm, kind):
        self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", kind)

    @contextlib.contextmanager
    def missed_by(self, hsm):
        self.fault(hsm, "lost-write")
        yield
        self.estate.lab_command("fault", "clear")

    def create_user(self, name):
        self.estate.ask("user", "create", "--username", name, "--role", "crypto-user", "--password", PASSWORD,
                        as_user=ADMIN)

    def create_key(self, label, as_user=ALICE):
        key = self.estate.ask("key", "generate-symmetric", "aes", f"--label={label}", "--key-length-bytes", "16",
                              as_user=as_user)
        return ("--filter", f"key-reference={key['key']['key-reference']}")

    def repair(self, as_user):
        """Runs the repair command for the first inconsistent item, and returns that item."""
        item = self.status()["inconsistent"]["items"][0]
        self.assertRegex(self.screen(), r"\nFound .*\. For details, run 'localhsm check'\.\n$")
        password = f" --password '{PASSWORD}'" if "username" in item and " delete " not in item["command"] else ""
        self.estate.run("bash", "-c", item["command"] + password, env=as_user, check=True)
        self.assertFalse(os.path.exists(self.estate.path("pwned")))
        return item

    def assert_healthy(self):
        status = self.status()
        self.assertEqual((status["clusters"][0]["health"], status["inconsistent"]), ("ok", {"total": 0, "items": []}))

    def test_hidden_cluster_is_not_reported_as_deleted(self):
        blue = {"name": "blue", "admin-password": PASSWORD}
        made = self.estate.lab_command("apply", "-", stdin=json.dumps({
            "clusters": [blue, {**blue, "name": "green", "source": "blue"}],
            "kms": {"key-stores": [{"name": "store", "cluster": "blue", "password": PASSWORD, "connected": False}]}}))

        def complaints():
            text = self.screen("green") + self.estate.lab_command("status", "green", "--output", "html").stdout
            return set(re.findall(r"1 critical finding|no longer exists|\(deleted\)", text))
        self.assertEqual(set(), complaints())
        self.estate.lab_command("down", made.data["clusters"][0]["cluster-id"], "--yes")
        self.assertEqual(3, len(complaints()))

    def test_healthy_estate_shows_no_problems_and_is_unchanged(self):
        stored = self.estate.tables()
        self.assertNotRegex(self.screen().lower(), r"fault|unreachable|inconsistent|!|\bkms\b|progress|warning|health")
        self.assertEqual(self.estate.tables(), stored)

    def test_a_cluster_that_no_client_can_reach(self):
        self.fault(self.hsms[0], "unreachable")
        self.assertEqual(self.status()["clusters"][0]["health"], "impaired")
        self.fault(self.hsms[1], "unreachable")
        cluster = self.status()["clusters"][0]
        self.assertEqual((cluster["state"], cluster["health"]), ("ACTIVE", "unreachable"))
        self.assertEqual([hsm["faults"] for hsm in cluster["hsms"]], [["unreachable"]] * 2)
        screen = self.screen()
        self.assertIn("\n  Health: unreachable\n", screen)
        self.assertEqual([line.split()[:5] for line in screen.splitlines() if line.startswith("cluster-")],
                         [[self.cluster, "hsm2m.medium", "FIPS", "ACTIVE", "2"]])
        self.assertEqual(self.status("--region", "eu-west-1")["other-regions"][0]["clusters-not-ok"], 1)
        self.assertIn("no clusters in Region eu-west-1, but other Regions have 1 cluster "
                      "(try 'localhsm status --region us-east-1')\n",
                      self.screen("--region", "eu-west-1"))
        self.estate.lab_command("fault", "clear")
        self.assert_healthy()

    def test_a_user_is_repaired_although_the_fault_is_still_there(self):
        self.fault(self.hsms[1], "unreachable")
        self.create_user("carol")
        self.assertEqual([(hsm["users"], hsm["missing-users"]) for hsm in self.status()["clusters"][0]["hsms"]],
                         [(4, 0), (3, 1)])
        item = self.repair(ADMIN)
        self.assertEqual((item["username"], item["missing-on"]), ("carol", [self.hsms[1]]))
        self.assert_healthy()

    def test_user_repairs_work_on_a_client_configured_by_ip_address(self):
        os.remove(self.estate.config_path())
        self.estate.run("configure-cli", "-a", self.status()["clusters"][0]["addresses"][0], check=True)
        for change in ("change-password", "--password", "Other-passw0rd"), ("delete",):
            with self.missed_by(self.hsms[0]):
                self.estate.ask("user", *change, "--username", "bob", "--role", "crypto-user", as_user=ADMIN)
            self.assertIn(f"user {change[0]} ", self.repair(ADMIN)["command"])
            self.assert_healthy()
        self.assertEqual(self.status()["clusters"][0]["users"], 2)

    def test_missed_key_changes_are_repaired(self):
        with self.missed_by(self.hsms[1]):
            key = self.create_key("plain")
        self.assertEqual(self.repair(ALICE)["missing-on"], [self.hsms[1]])
        self.assert_healthy()
        bob = ("--username", "bob", "--role", "crypto-user")
        label = ("set-attribute", "--name", "label", f"--value={ODD_LABEL}")
        for hsm, changes in (0, [label, ("share", *bob), ("set-attribute", "--name", "id", "--value", "0x01ff")]), \
                (1, [("unshare", *bob), ("set-attribute", "--name", "extractable", "--value", "false")]):
            with self.missed_by(self.hsms[hsm]):
                for change in changes:
                    self.estate.ask("key", *change, *key, as_user=ALICE)
            self.assertTrue(self.repair(ALICE)["differs"])
            self.assert_healthy()
        with self.missed_by(self.hsms[0]):
            self.estate.ask("key", "delete", *key, as_user=ALICE)
        self.assertEqual(self.repair(ALICE)["label"], ODD_LABEL)
        self.assert_healthy()
        self.assertEqual(self.status()["clusters"][0]["keys"], 0)

    def test_an_admin_whose_password_differs_cannot_repair(self):
        spare = ("--username", "spare", "--role", "admin")
        self.estate.ask("user", "create", *spare, "--password", PASSWORD, as_user=ADMIN)
        with self.missed_by(self.hsms[1]):
            self.estate.ask("user", "change-password", *spare, "--password", "Other-passw0rd", as_user=ADMIN)
        self.assertIn("Run the command as user admin.", self.repair(ADMIN)["advice"])
        self.estate.ask("user", "delete", *spare, as_user=ADMIN)
        with self.missed_by(self.hsms[1]):
            self.estate.ask("user", "change-password", "--username", "admin", "--role", "admin", "--password",
                            "Other-passw0rd", as_user=ADMIN)
        self.assertIn("each old password in turn", self.status()["inconsistent"]["items"][0]["advice"])
        self.estate.lab_command("cloudhsmv2", "delete-hsm", "--cluster-id", self.cluster, "--hsm-id", self.hsms[1])
        self.assertEqual(self.status()["clusters"][0]["health"], "one-hsm")
        self.assertIn("The cluster cannot be used.", self.page())
        self.estate.run("configure-cli", "--disable-key-availability-check", check=True)
        self.assertRegex(self.page(), r'"verdict warning">\s*<p><strong>The cluster is usable, but has warnings\.')

    def test_the_headline_counts_every_cluster_that_it_lists(self):
        second = self.estate.lab_command("up", "--name", "second", "--admin-password", PASSWORD).data["cluster-id"]
        self.fault(self.hsms[0], "refuses")
        self.assertIn("1 of 2 clusters needs attention.</strong>", self.page())
        self.fault(self.status()["clusters"][1]["hsms"][0]["hsm-id"], "unreachable")
        self.fault(self.status()["clusters"][1]["hsms"][1]["hsm-id"], "unreachable")
        banner = re.search('(?s)id="verdict".*?</section>', self.page())[0]
        self.assertIn("1 of 2 clusters cannot be used. One other cluster also has problems,", banner)
        self.assertRegex(banner, rf"<li>{second} \(<code>second</code>\): Clients can.*\n<ul>\n<li>Critical: ")
        self.assertEqual(banner.count("localhsm check"), 1)

    def rows(self, section):
        """Returns the text of each cell in a table of the HTML status page, row by row."""
        table = re.search(f'(?s)id="{section}".*?<tbody>(.*?)</tbody>', self.page())[1]
        return [[re.sub("<.*?>", "", cell) for cell in re.findall("<td>(.*?)</td>", row)]
                for row in table.strip().splitlines()]

    def test_html_page_lists_users_who_own_no_keys(self):
        self.create_user("aaron")
        signing.members(self.estate, "admin")
        self.estate.session(*["login --username bob --role crypto-user --password wrong-passw0rd"] * 11)
        self.assertEqual([row[:5] for row in self.rows("users")], [
            ["aaron", "crypto-user", "none", "none", "no"], ["admin", "admin", "registered", "none", "no"],
            ["alice", "crypto-user", "none", "none", "no"], ["bob", "crypto-user", "none", "none", "locked"]])

    def test_html_page_folds_failed_logins_and_highlights_the_lockout(self):
        self.estate.session(*["login --username bob --role crypto-user --password wrong-passw0rd"] * 30)
        self.assertEqual({row[-2]: row[-1] for row in self.rows("events") if row[2] == "bob"},
                         {"failed the user is locked": "18", "failed wrong password": "10",
                          "failed wrong password; this failure locked the user out": "2"})
        page = self.page()
        self.assertRegex(page, r'class="[^"]*bad[^"]*">locked<')
        self.assertRegex(page, f'<g class="(warning|bad)" data-id="{self.cluster}"')

    def test_html_page_shows_quorum_values_and_marks_a_cluster_with_warnings(self):
        other = self.estate.up("other", "--admins", "2", "--quorum", "2")["cluster-id"]
        page = self.page()
        self.assertIn("Quorum: user 2, quorum 2, cluster 2<", page)
        self.assertEqual(dict(reversed(pair) for pair in re.findall(r'<g class="(\w+)" data-id="(.*?)"', page)),
                         {self.cluster: "good", other: "warning"})

    def test_html_page_marks_inconsistent_users(self):
        with self.missed_by(self.hsms[1]):
            self.create_user("carol")
            self.estate.ask("user", "change-password", "--username", "bob", "--role", "crypto-user", "--password",
                            "Other-passw0rd", as_user=ADMIN)
        self.assertEqual({row[0]: row[-1] for row in self.rows("users")},
                         {"admin": "2 of 2", "alice": "2 of 2", "bob": "2 of 2 inconsistent",
                          "carol": "1 of 2 inconsistent"})

    def test_only_check_describes_an_inconsistent_user(self):
        with self.missed_by(self.hsms[1]):
            self.create_user("carol")
        texts = {command: self.estate.run("localhsm", command, "--output", "text").stdout
                 for command in ("status", "doctor", "check")}
        self.assertIn("user create --username carol", texts["check"])
        self.assertIn("\n  Crypto users: alice, bob, carol\n", texts["status"])
        self.assertEqual([texts[command].count("carol") for command in ("status", "doctor")], [1, 0])
        for command in "status", "doctor":
            [line] = [line for line in texts[command].splitlines() if "localhsm check" in line]
            self.assertIn(" 2 warnings", line)
        self.assertIn("carol", self.estate.run("localhsm", "doctor", "--output", "json").stdout)

    def test_check_puts_each_problem_before_a_fix_that_findings_share(self):
        with self.missed_by(self.hsms[1]):
            self.create_user("carol")
            self.create_user("dave")
        for form in "text", "markdown", "html":
            text = self.estate.run("localhsm", "check", "--output", form).stdout
            group = text.split("(inconsistent-user, 2 findings)")[1].split("Why it matters")[0]
            self.assertEqual(re.findall(r"\b(Problem|Fix)(?=:|</dt>)", group), ["Problem", "Fix"] * 2)

    def test_backups_and_subnets_are_shown_on_request(self):
        status = self.status()
        ids = [each["backup-id"] for each in status["backups"]] + [each["subnet-id"] for each in status["subnets"]]
        self.assertEqual([re.findall(r"(?m)^(?:backup|subnet)-\w+", self.screen(*words)) for words in ([], ["--all"])],
                         [[], ids])

    def test_html_page_sorts_keys_and_shows_one_event_per_change(self):
        for label in "delta", "bravo", "echo", "alpha":
            self.create_key(label)
        with self.missed_by(self.hsms[1]):
            key = self.create_key("charlie")[1].partition("=")[2]
            self.create_user("carol")
        self.estate.lab_command("clock", "advance", "--by", "2m")
        self.create_user("carol")
        self.create_user("dave")
        self.estate.lab_command("cloudhsmv2", "create-hsm", "--cluster-id", self.cluster, "--availability-zone",
                                "us-east-1a")
        self.assertEqual([row[0] for row in self.rows("keys")], ["alpha", "bravo", "charlie", "delta", "echo"])
        events = [row[2:] for row in self.rows("events") if row[1] == self.cluster]
        self.assertEqual(events[:3], [
            ["admin", "user created dave", "ok", "1"],
            ["admin", "user created carol", "only 1 of 2 HSMs applied the change", "2"],
            ["alice", f"key generated {key} charlie", "only 1 of 2 HSMs applied the change", "1"]])
        self.assertEqual([(what.split()[-1], result) for _, what, result, _ in events[3:5]],
                         [("alpha", "ok"), ("echo", "ok")])

    def test_change_sent_to_each_hsm_in_turn_is_one_event(self):
        self.estate = self.lab.estate("hsm1")
        self.estate.run("configure", "-a", self.status()["clusters"][0]["addresses"][0], check=True)
        config = os.path.join(os.path.dirname(self.estate.config_path()), "cloudhsm_mgmt_util.cfg")
        self.estate.run("cloudhsm_mgmt_util", config, check=True,
                        stdin=f"loginHSM CO admin {PASSWORD}\ncreateUser CU carol {PASSWORD}\ny\nquit\n")
        self.assertEqual([row[2:] for row in self.rows("events") if "carol" in row[3]],
                         [["admin", "user created carol", "ok", "1"]])

    def test_the_report_sorts_the_labels_of_several_clusters_together(self):
        other = self.estate.up("other")["cluster-id"]
        self.estate.make_users("alice", cluster=other)
        places = {"delta": self.cluster, "alpha": self.cluster, "echo": other, "bravo": other}
        for label, cluster in places.items():
            self.estate.ask("key", "generate-symmetric", "aes", "--label", label, "--key-length-bytes", "16",
                            "--cluster-id", cluster, as_user=ALICE)
        self.estate.lab_command("set", "journal", "on")
        for label, cluster in places.items():
            self.estate.ask("key", "delete", "--filter", f"attr.label={label}", "--cluster-id", cluster, as_user=ALICE)
        self.assertIn("alpha, bravo, delta, echo", self.estate.lab_command("report", "--output", "text").stdout)

    def test_a_single_admin_does_not_make_a_cluster_look_unhealthy(self):
        self.assertEqual(self.status()["clusters"][0]["findings"], {"critical": 0, "warning": 1})
        self.assertRegex(self.page(), r'"verdict good">\s*<p><strong>The cluster is healthy\.')
        self.assertNotIn("Warning", self.page())
        self.assertIn("\n  Admins: admin\n", self.screen())

    def test_a_twin_is_labeled(self):
        self.assertNotIn('id="twins"', self.page())
        self.estate = self.lab.estate("listed")
        self.estate.run("localhsm", "twin", "lists", "--password", PASSWORD)
        self.assertRegex(self.page(), r'id="twins">\s*<p>.*cluster-abcdefghijk.*: This cluster is a twin')
        self.assertIn("This cluster is a twin", self.screen("--region", "eu-west-1"))

    def test_locked_user_is_shown_by_name(self):
        self.estate.session(*["login --username bob --role crypto-user --password wrong-passw0rd"] * 11)
        self.assertIn("3 users (1 locked: bob)", self.screen())
        warnings = self.estate.lab_command("check").data["counts"]["warning"]
        self.assertIn(f"\nFound {warnings} warnings. For details, run 'localhsm check'.\n", self.screen())
        self.assertIn('"verdict warning"', self.page())
        self.assertIn("Warning: A user is locked: <code>bob</code>", self.page())

    def test_repair_command_replaces_a_tampered_hsm(self):
        self.fault(self.hsms[0], "tamper")
        self.estate.shell(re.sub("</?span>", "", re.search('(?s)id="faults".*?<code>(.*?)</code>', self.page())[1]))
        self.assert_healthy()
        self.assertEqual(len(self.status()["clusters"][0]["hsms"]), 2)

    def test_a_cluster_without_hsms_has_no_counts(self):
        for hsm in self.hsms:
            self.estate.lab_command("cloudhsmv2", "delete-hsm", "--cluster-id", self.cluster, "--hsm-id", hsm)
        self.assertNotIn("0 users", self.screen() + self.page())

    def test_state_message_is_shown_for_a_cluster_that_is_not_active(self):
        for hsm in self.hsms:
            self.estate.lab_command("cloudhsmv2", "delete-hsm", "--cluster-id", self.cluster, "--hsm-id", hsm)
        self.estate.lab_command("set", "lag", "realistic")
        self.estate.lab_command("cloudhsmv2", "delete-cluster", "--cluster-id", self.cluster)
        self.assertIn("\n  The cluster is being deleted.\n", self.screen())

    def test_repair_commands_with_several_configured_clusters(self):
        with self.missed_by(self.hsms[0]):
            self.create_user("carol")
        key = self.create_key("doomed")
        with self.missed_by(self.hsms[0]):
            self.estate.ask("key", "delete", *key, as_user=ALICE)
        self.estate.up("other")
        self.repair(ADMIN)
        # No command is suggested, because a client that has several clusters can't delete a key's last copy.
        self.assertEqual([(item["label"], "command" in item) for item in self.status()["inconsistent"]["items"]],
                         [("doomed", False)])

    def test_a_quorum_token_is_shown_while_its_login_lasts(self):
        with lab.LiveSession(self.estate) as session:
            session.must(lab.LOGIN_ADMIN)
            session.must("quorum token-sign generate --service user --token user.token")
            self.assertEqual([(token["username"], token["service"]) for token in self.status()["quorum-tokens"]],
                             [("admin", "user")])
        self.assertEqual(self.status()["quorum-tokens"], [])

    def test_long_lists_are_truncated_with_a_count(self):
        labels = [f"key-{number}" for number in range(10)]
        for label in labels:
            self.create_key(label)
        self.assertIn(f"\n  Keys: {', '.join(labels[:8])} and 2 more\n", self.screen())
        self.assertIn(f"\n  Keys: {', '.join(labels)}\n", self.screen("--all"))

    def test_a_deleted_backup_is_in_progress_but_an_expired_one_is_not(self):
        self.estate.lab_command("clock", "advance", "--by", "100d")
        self.assertEqual(self.status()["in-progress"], [])
        backup = self.estate.lab_command("cloudhsmv2", "describe-backups").answer["Backups"][0]["BackupId"]
        self.estate.lab_command("cloudhsmv2", "delete-backup", "--backup-id", backup)
        self.assertEqual([task["resource-id"] for task in self.status()["in-progress"]], [backup])

    def test_status_shows_clones_pending_tasks_kms_clock_and_settings(self):
        self.estate.lab_command("clock", "advance", "--by", "25h")
        backup = self.estate.newest_backup()
        self.estate.up("clone", "--source-backup-id", backup)
        self.estate.write("kms.json", json.dumps({"kms": {"keys": [
            {"aliases": ["alias/a", "alias/b"]}, {"aliases": ["alias/c"], "enabled": False},
            {"aliases": ["alias/d"], "region": "eu-west-1"}]}}).encode())
        self.estate.lab_command("apply", "kms.json")
        self.estate.lab_command("set", "lag", "realistic")
        hsm = self.estate.lab_command("cloudhsmv2", "create-hsm", "--cluster-id", self.cluster, "--availability-zone",
                                      "us-east-1a").answer["Hsm"]["HsmId"]
        status, screen = self.status(), self.screen()
        self.assertEqual([status["clusters"][1][name] for name in ("source-cluster-id", "source-backup-id")],
                         [self.cluster, backup])
        self.assertIn(hsm, [task["resource-id"] for task in status["in-progress"]])
        self.assertEqual(status["kms"], {"keys": 2, "enabled-keys": 1, "aliases": 3, "key-stores": []})
        self.assertEqual([(other["region"], other["kms-keys"]) for other in status["other-regions"]],
                         [("eu-west-1", 1)])
        self.assertEqual(status["settings"], {"password-cost": "fast", "lag": "realistic"})
        self.assertEqual(status["clock"]["seconds-ahead"], 25 * 3600)
        for text in (f"clone of {self.cluster}", f"was restored from backup {backup}", "HSM is being created",
                     "1d1h ahead", "eu-west-1"):
            self.assertIn(text, screen)
        self.assertRegex(self.page(), f"CreateHsm <code>{hsm}<")
        self.assertLessEqual(max(len(line) for line in screen.splitlines()[1:]), 100)


if __name__ == "__main__":
    lab.main()
