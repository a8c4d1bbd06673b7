#!/usr/bin/env python3
"""Tests the preflight's advice on clusters that another team shares, and after ordinary slips.

The other team's user is bob. features/verify/verdicts follows the advice in random combinations of these situations.
"""

import re

import lab
import signing
from lab import PASSWORD
from runbook_case import owner_of
from runbook_finish import AES, KMS, PUBLIC_KEYS_ONLY, Case

IN_PLACE = "--to", "cluster"
ALL_OVERRIDES = "--allow-warnings", "--allow-new-keys", "--allow-missing-passwords"


class TeamCase(Case):
    def add_pair(self, cluster, owner, label):
        self.ask(cluster, owner, "key", "generate-asymmetric-pair", "ec", "--curve", "secp256r1", "--public-label",
                 label, "--private-label", f"{label}-private")

    def find(self, cluster, user, label):
        keys = self.ask(cluster, user, "key", "list", "--filter", f"attr.label={label}")["matched_keys"]
        return [key["key-reference"] for key in keys]

    def relabel(self, old, new):
        self.ask(self.source, "alice", "key", "set-attribute", "--filter", f"attr.label={old}", "--name", "label",
                 "--value", new)

    def failed_preflight(self, *options, **more):
        return self.migrate("--preflight", *options, status=1, **more).stdout

    def paste_options(self):
        """Plans again with the exclusions that a preflight prints, and returns them."""
        words = " ".join(re.findall(r"(?:^ +|append )(--leave-\w+ [\w ]+)$", self.failed_preflight(), re.M)).split()
        self.plan_it(*self.options, *words)
        return words

    def mistyped(self):
        return self.credentials.replace(f"alice:{PASSWORD}", "alice:Typ0-pass")


class LabelTest(TeamCase):
    def setUp(self):
        self.start()
        self.add_pair(self.source, "alice", "signer")
        self.other = self.up()
        self.add_user(self.other, "bob")

    @lab.exhaustive
    def test_another_teams_public_key_stops_the_run_before_our_users_exist(self):
        self.add_pair(self.other, "bob", "signer")
        self.plan_it(self.other, "--leave-user", "bob")
        self.assertStops('same labels as keys to migrate.*\n +0x\\w+ "signer" of another user')
        self.relabel("signer", "ours")
        self.plan_it(*self.options)
        self.verify(self.migrate())
        self.assertEqual(len(self.find(self.other, "bob", "signer")), 1)

    @lab.exhaustive
    def test_another_teams_public_and_shared_keys_stop_the_run_if_our_user_exists(self):
        self.add_user(self.other, "alice")
        self.add_pair(self.other, "bob", "signer")
        self.ask(self.other, "bob", *AES, "data", "--share-crypto-users", "alice")
        self.plan_it(self.other, "--leave-user", "bob")
        self.assertEqual(sorted(re.findall(r'"(\w+)" of bob \(the source', self.failed_preflight())),
                         ["data", "signer"])

    @lab.exhaustive
    def test_the_second_team_must_not_make_the_first_teams_label_ambiguous(self):
        self.add_user(self.source, "bob")
        self.add_pair(self.source, "bob", "signer")
        self.add_user(self.other, "alice")
        keys = self.ask(self.source, "alice", "key", "list", "--verbose")["matched_keys"]
        ours = [key["key-reference"] for key in keys if owner_of(key) == "alice"]
        self.plan_it(self.other, "--leave-user", "alice", "--leave-key", *ours)
        self.migrate(credentials=self.credentials.replace("alice", "bob"))
        self.book.rename(self.estate.path("first"))
        self.plan_it(self.other, *self.collect(self.source, self.other), "--leave-user", "bob")
        self.assertStops('same labels as keys to migrate.*\n +0x\\w+ "signer" of bob')

    @lab.exhaustive
    def test_a_clone_may_keep_a_label_that_two_teams_have(self):
        self.add_user(self.source, "bob")
        self.add_pair(self.source, "bob", "signer")
        backup = self.estate.newest_backup()
        self.estate.lab_command("set", "quota-hsms", "--number", "8")
        clone = self.up("hsm2m.medium", "--source-backup-id", backup)
        self.plan_it(clone, *self.collect(self.source, clone), "--leave-user", "bob")
        self.paste_options()
        self.migrate("--preflight")
        self.make_estate(directory=self.estate.path("lists"))
        self.migrate()

    def test_our_public_key_must_not_have_the_label_of_their_secret_key(self):
        self.ask(self.other, "bob", *AES, "signer")
        for _ in "before alice exists", "afterward":
            self.plan_it(self.other, "--leave-user", "bob")
            self.assertStops('same labels as keys to migrate.*\n +0x\\w+ "signer" of another user')
            self.estate.cli("user", "create", "--username", "alice", "--role", "crypto-user", "--password", PASSWORD,
                            "--cluster-id", self.other, as_user=lab.ADMIN)

    def share_label_on_the_source(self):
        self.plan_it(self.other, *self.collect(self.source, self.other), "--leave-user", "bob")
        self.paste_options()
        self.migrate("--preflight")

    @lab.exhaustive
    def test_teams_keep_a_label_that_a_secret_key_and_a_public_key_already_share(self):
        self.add_user(self.source, "bob", "signer")
        self.ask(self.other, "bob", *AES, "signer")
        self.share_label_on_the_source()

    @lab.exhaustive
    def test_second_team_can_follow_if_the_first_teams_search_is_already_ambiguous(self):
        self.add_user(self.source, "bob")
        for cluster in (self.source, self.other) * 2:
            self.add_pair(cluster, "bob", "signer")
        self.share_label_on_the_source()

    @lab.exhaustive
    def test_neither_their_secret_keys_nor_our_own_copies_conflict(self):
        self.ask(self.other, "bob", *AES, "data")
        self.plan_it(self.other, "--leave-user", "bob")
        self.verify(self.migrate())
        wrong = self.estate.write("wrong", self.mistyped())
        self.assertNotIn("same labels", self.failed_preflight("--destination-credentials", wrong))


class OptionTest(TeamCase):
    def setUp(self):
        self.start()
        self.add_user(self.source, "bob")

    @lab.exhaustive
    def test_the_second_team_can_exclude_the_keys_that_the_first_has_migrated(self):
        self.add_pair(self.source, "bob", "theirs")
        other = self.up()
        self.plan_it(other, "--leave-user", "alice", "--leave-key", "data")
        self.migrate(credentials=self.credentials.replace("alice", "bob"))
        self.book.rename(self.estate.path("first"))
        self.plan_it(other, *self.collect(self.source, other), "--leave-user", "bob")
        self.assertIn(self.find(self.source, "bob", "theirs")[0], self.paste_options())
        self.verify(self.migrate())

    @lab.exhaustive
    def test_a_team_whose_keys_are_all_shared_can_be_excluded(self):
        self.ask(self.source, "bob", *AES, "lent", "--share-crypto-users", "alice")
        self.plan_it(*KMS, *self.collect())
        self.assertIn(self.find(self.source, "bob", "lent")[0], self.paste_options())
        self.assertNotRegex(self.migrate("--preflight", status=None).stdout, "(?m)^(Stop|Warning)")

    @lab.exhaustive
    def test_a_user_who_cannot_be_added_can_be_excluded(self):
        self.plan_it(self.up())
        self.assertEqual(self.paste_options(), ["--leave-user", "bob"])
        self.migrate("--preflight")

    @lab.exhaustive
    def test_a_user_who_is_newer_than_the_plan_needs_a_new_inventory(self):
        self.plan_it(*KMS, *self.collect())
        self.add_user(self.source, "late", "theirs")
        self.assertStops("collect a new inventory, repeat.*\n +--leave-user bob late", "--allow-new-keys")

    @lab.exhaustive
    def test_our_key_that_is_shared_with_an_excluded_user_is_not_offered_for_exclusion(self):
        self.ask(self.source, "alice", *AES, "ours", "--share-crypto-users", "bob")
        self.ask(self.source, "bob", *AES, "theirs")
        other = self.up()
        self.plan_it(other, *self.collect(self.source, other), "--leave-user", "bob")
        self.assertEqual(self.paste_options(), ["--leave-key", *self.find(self.source, "bob", "theirs")])
        self.assertStops('your own users.*create that user on the destination.*\n +0x\\w+ "ours"')
        self.add_user(other, "bob")
        self.collect(self.source, other)
        self.plan_it(*self.options)
        self.assertRegex(self.failed_preflight(), "Warning: Keys will be shared with these users.*\n +bob")
        self.verify(self.migrate())
        self.assertEqual(len(self.find(other, "bob", "ours")), 1)

    @lab.exhaustive
    def test_a_user_whom_a_clone_lacks_is_replicated_unless_a_quorum_forbids_it(self):
        self.add_approvers("officer")
        clone = self.up("hsm2m.medium", "--source-backup-id", self.estate.newest_backup())
        self.add_user(self.source, "carol")
        self.ask(self.source, "alice", *AES, "ours", "--share-crypto-users", "carol")
        self.plan_it(clone, "--leave-user", "bob", "carol")
        self.assertStops("copy that user to the clone with 'user replicate'")
        self.estate.freeze()
        self.estate.ask("user", "replicate", "--username", "carol", "--role", "crypto-user", "--source-cluster-id",
                        self.source, "--destination-cluster-id", clone,
                        as_user={**lab.ADMIN, **{f"DESTINATION_{name}": value for name, value in lab.ADMIN.items()}})
        self.plan_it(*self.options)
        self.migrate()
        self.assertEqual(len(self.find(clone, "carol", "ours")), 1)
        self.estate.restore()
        self.ask(clone, "admin", "quorum", "token-sign", "set-quorum-value", "--service", "user", "--value", "2")
        self.plan_it(*self.options)
        self.assertStops("create that user on the destination.* Have 2 admins ready")

    @lab.exhaustive
    def test_the_preflight_says_how_to_migrate_a_shared_key_that_has_a_namesake(self):
        self.ask(self.source, "alice", *AES, "ours", "--share-crypto-users", "bob")
        other = self.up()
        self.add_user(other, "guest", "ours")
        self.plan_it(other, *self.collect(self.source, other), "--leave-user", "bob", "guest")
        self.assertRegex(self.failed_preflight(), '"ours": .*create that user on the destination')

    @lab.exhaustive
    def test_our_keys_that_the_inventory_lacks_are_not_offered_for_exclusion(self):
        self.ask(self.source, "bob", *AES, "theirs")
        self.add_user(self.source, "carol", "hers")
        self.ask(self.source, "carol", *AES, "lent", "--share-crypto-users", "alice")
        other = self.up()
        self.plan_it(other, *self.collect(self.source, other), "--leave-user", "bob")
        self.credentials += f"crypto-user carol:{PASSWORD}\n"
        self.assertEqual(self.assertStops('your own users.*can log in now.*\n +0x\\w+ "hers"'),
                         ["--leave-key", *self.find(self.source, "bob", "theirs")])


class SlipTest(TeamCase):
    def setUp(self):
        self.start()

    @lab.exhaustive
    def test_a_mistyped_password_is_no_reason_to_disconnect_a_key_store(self):
        self.add_user(self.source, "kmsuser")
        self.add_user(self.source, "zoe")
        store = self.estate.lab_command(
            "kms", "create-custom-key-store", "--custom-key-store-name", "store", "--cloud-hsm-cluster-id", self.source,
            "--key-store-password", PASSWORD, "--trust-anchor-certificate",
            f"file://{self.estate.client}/etc/customerCA.crt").answer["CustomKeyStoreId"]
        self.estate.lab_command("kms", "connect-custom-key-store", "--custom-key-store-id", store)
        self.plan_it(*KMS, "--leave-user", "zoe")
        output = self.failed_preflight(credentials=self.mistyped())
        self.assertRegex(output, "has no secret or private key.*\n +alice, zoe\n")
        self.assertNotIn("disconnect", output)
        # The inventory lists kmsuser before zoe.
        self.plan_it(*KMS)
        findings = str(self.estate.lab_verdict("verify", "--plan", "book/plan.json", *self.collect()).data["findings"])
        self.assertNotIn("disconnect the", findings)

    def preflight_after_losing_mfa(self, *destination):
        with signing.Member(self.estate, "alice", "crypto-user", words=("--cluster-id", self.source)) as member:
            member.enter().change_mfa(member.pair)
        self.plan_it(*destination)
        self.ask(self.source, "admin", "user", "change-password", "--username", "alice", "--role", "crypto-user",
                 "--password", PASSWORD, "--deregister-mfa")
        return self.failed_preflight()

    @lab.exhaustive
    def test_lost_mfa_needs_only_a_new_plan_if_the_destination_is_kms(self):
        output = self.preflight_after_losing_mfa(*KMS)
        self.assertRegex(output, "Warning: .*'localhsm plan.*\n.*MFA or quorum settings of user alice")
        self.assertNotIn("enable it again", output)

    @lab.exhaustive
    def test_lost_mfa_must_be_enabled_again(self):
        output = self.preflight_after_losing_mfa(self.up())
        self.assertRegex(output, "Warning: .*enable it again with 'user change-mfa token-sign'.*\n +alice")
        self.assertNotIn("new inventory", output)
        self.plan_it(*self.options, *re.search("append (--leave-setting mfa)", output)[1].split())
        self.migrate("--preflight")

    @lab.exhaustive
    def test_the_terms_allow_creating_an_excluded_admin_by_hand(self):
        self.add_admin(self.source, "officer")
        other = self.up()
        self.plan_it(other, "--leave-user", "officer")
        digest = re.search(r"--approve (\w+)", self.migrate("--preflight").stdout)[1]
        self.add_admin(other, "officer")
        self.assertRegex(self.migrate("--approve", digest).stdout, r"\n  Other user +officer \(admin\): UNCONFIRMED")


class InPlaceTest(TeamCase):
    def setUp(self):
        self.start("hsm1.medium")

    def assertNothingOverrides(self, *patterns, **more):
        result = self.migrate(*ALL_OVERRIDES, status=1, **more)
        for pattern in patterns:
            self.assertRegex(result.stderr, f"Stop: {pattern}")
        self.assertNotIn("roll back", result.stdout + result.stderr)
        self.assertEqual(self.count_calls("modify-cluster --cluster-id"), 0)

    @lab.exhaustive
    def test_changes_that_the_final_check_refuses_stop_the_preflight(self):
        self.ask(self.source, "alice", *AES, "retired")
        self.add_user(self.source, "idle")
        self.add_admin(self.source, "officer")
        self.plan_it(*IN_PLACE)
        self.assertNothingOverrides("These users can't log in.*\n.*alice", credentials=self.mistyped())
        self.ask(self.source, "alice", "key", "delete", "--filter", "attr.label=retired")
        self.relabel("data", "renamed")
        self.ask(self.source, "admin", "user", "delete", "--username", "idle", "--role", "crypto-user")
        self.estate.session(*["login --username officer --role admin --password Wr0ng-pass"] * 12)
        self.assertNothingOverrides('These keys don\'t match.*\n.*"data" has changed.*\n.*"retired" no longer exists',
                                    "These users don't match.*\n +User idle", "These users are locked out.*\n +officer")
        self.assertNotIn("--approve", self.failed_preflight(*ALL_OVERRIDES))

    @lab.exhaustive
    def test_a_change_to_another_teams_shared_key_stops_the_preflight(self):
        self.add_user(self.source, "bob")
        self.ask(self.source, "bob", *AES, "lent", "--share-crypto-users", "alice")
        self.plan_it(*IN_PLACE, "--leave-user", "bob")
        self.migrate("--preflight", *ALL_OVERRIDES)
        self.ask(self.source, "bob", "key", "set-attribute", "--filter", "attr.label=lent", "--name", "derive",
                 "--value", "true")
        self.assertNothingOverrides('These keys don\'t match.*\n.*"lent" has changed')

    @lab.exhaustive
    def test_a_lower_quorum_value_stops_the_preflight(self):
        set_quorum = "quorum", "token-sign", "set-quorum-value", "--service", "user", "--value"
        self.add_approvers("second", "third")
        self.ask(self.source, "admin", *set_quorum, "3")
        self.plan_it(*IN_PLACE)
        self.ask(self.source, "admin", *set_quorum, "2")
        self.assertNothingOverrides("These quorum values are lower")

    @lab.exhaustive
    def test_a_key_with_too_few_approvers_stops_the_preflight(self):
        self.add_user(self.source, "bob")
        self.estate.lab_command("approve", "--register", f"alice:{PASSWORD}", "--register", f"bob:{PASSWORD}")
        self.ask(self.source, "bob", *AES, "vault", "--share-crypto-users", "alice", "--manage-key-quorum-value", "2",
                 "--use-key-quorum-value", "2")
        self.ask(self.source, "admin", "user", "change-password", "--username", "bob", "--role", "crypto-user",
                 "--password", PASSWORD, "--deregister-quorum")
        self.plan_it(*IN_PLACE, "--leave-user", "bob")
        self.assertNothingOverrides('These keys are unusable.*\n.*"vault"')
        self.plan_it(*self.options, "--leave-key", "vault")
        self.migrate("--preflight", *ALL_OVERRIDES)

    @lab.exhaustive
    def test_a_key_that_nobody_can_list_stops_the_preflight(self):
        self.add_user(self.source, "bob", "theirs")
        self.plan_it(*IN_PLACE, "--leave-user", "bob")
        self.migrate("--preflight", *ALL_OVERRIDES)
        advice = self.assertStops("admin's key list doesn't show them", *ALL_OVERRIDES, run_options=PUBLIC_KEYS_ONLY)
        self.plan_it(*self.options, *advice)
        self.migrate(*ALL_OVERRIDES, run_options=PUBLIC_KEYS_ONLY)

    @lab.exhaustive
    def test_allow_warnings_overrides_what_the_final_check_accepts(self):
        self.plan_it(*IN_PLACE)
        self.add_admin(self.source, "late")
        self.estate.lab_command("approve", "--register", f"admin:{PASSWORD}")
        self.estate.lab_command("cloudhsmv2", "create-hsm", "--cluster-id", self.source, "--availability-zone",
                                self.estate.zone())
        self.assertIn("pass --allow-warnings", self.migrate(status=1).stderr)
        output = self.migrate("--allow-warnings")
        self.assertEqual(output.stdout.count("- Overridden with --allow-warnings"), 2)
        self.verify(output)

    def test_a_key_that_an_application_keeps_replacing_can_be_excluded(self):
        self.ask(self.source, "alice", *AES, "hourly")
        self.plan_it(*IN_PLACE, *self.collect())
        self.ask(self.source, "alice", "key", "delete", "--filter", "attr.label=hourly")
        self.ask(self.source, "alice", *AES, "hourly")
        self.assertStops("plan with --leave-key LABEL, and run the runbook with --allow-new-keys", "--allow-new-keys")
        self.plan_it(*self.options, "--leave-key", "hourly")
        self.verify(self.migrate("--allow-new-keys"))

    def plan_with_an_unsynchronized_key(self):
        hsms = self.estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"][0]["Hsms"]
        self.estate.lab_command("fault", "set", "--kind", "lost-write", "--hsm-id", hsms[1]["HsmId"])
        self.ask(self.source, "alice", *AES, "fresh")
        self.estate.lab_command("fault", "clear")
        self.plan_it(*IN_PLACE, *self.collect())
        self.estate.lab_command("clock", "advance", "--by", "2h")

    def start_migration(self):
        self.estate.lab_command("cloudhsmv2", "modify-cluster", "--cluster-id", self.source, "--hsm-type",
                                "hsm2m.medium")

    @lab.exhaustive
    def test_a_key_that_was_synchronized_after_the_plan_counts_as_migrated(self):
        self.plan_with_an_unsynchronized_key()
        output = self.migrate("--allow-warnings").stdout
        self.assertIn("2 of 2 keys were migrated", output)
        self.assertNotIn("failed", output)

    @lab.exhaustive
    def test_such_a_key_still_fails_if_it_is_lost(self):
        self.plan_with_an_unsynchronized_key()
        self.start_migration()
        self.ask(self.source, "alice", "key", "delete", "--filter", "attr.label=fresh")
        output = str(self.migrate("--allow-warnings", status=1))
        self.assertRegex(output, '(?s)"fresh".*roll back')
        self.assertNotRegex(output, "2 of 2 keys|--allow-new-keys")

    def test_a_harmless_warning_advises_no_rollback_during_the_migration(self):
        self.plan_it(*IN_PLACE)
        self.estate.lab_command("cloudhsmv2", "create-hsm", "--cluster-id", self.source, "--availability-zone",
                                self.estate.zone())
        self.estate.lab_command("set", "lag", "realistic")
        self.start_migration()
        self.assertRegex(self.migrate("--preflight", "--allow-warnings", status=None).stdout,
                         r"plan expects 2\. Find out who made the change\.\n")

    def test_the_advice_to_set_passwords_again_mentions_mfa_and_approvers(self):
        self.plan_it(*IN_PLACE)
        self.assertRegex(self.migrate("--preflight").stdout, "set them again.*MFA must then register.*approvers ready")

    @lab.exhaustive
    def test_an_overridden_number_of_hsms_does_not_fail_a_rerun(self):
        self.plan_it(*IN_PLACE)
        self.estate.lab_command("cloudhsmv2", "create-hsm", "--cluster-id", self.source, "--availability-zone",
                                self.estate.zone())
        for _ in range(2):
            self.migrate("--allow-warnings")
        self.estate.lab_command("cloudhsmv2", "create-hsm", "--cluster-id", self.source, "--availability-zone",
                                self.estate.zone())
        self.assertIn("number of HSMs in the source cluster is 4", str(self.migrate("--allow-warnings", status=1)))


if __name__ == "__main__":
    lab.main()
