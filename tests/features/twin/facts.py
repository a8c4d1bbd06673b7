#!/usr/bin/env python3
"""Tests that 'localhsm compare' and 'localhsm report' never treat a twin's dummy or assumed data as real.

They must match the keys of a twin by the data in its inventory, or else report the result as unknown.
"""

import base64

import lab
import lists
import recipes
from lab import ADMIN, ALICE, PASSWORD, LabTest

BLUE, GREEN = "cluster-bbbbbbbbbbb", "cluster-ggggggggggg"
BOTH = ("--source-cluster-id", BLUE, "--destination-cluster-id", GREEN)
POINT = "04" + "ab" * 64


def aes(number, label, check_value=None, **attributes):
    key = lists.key(f"0x{number:016x}", label, **{"check-value": f"0x{check_value or number:06x}", **attributes})
    key["key-info"]["key-quorum-values"] = {"manage-key-quorum-value": 0, "use-key-quorum-value": 0}
    key["attributes"] = {name: value for name, value in key["attributes"].items() if value is not None}
    return key


def generic(number, label, **attributes):
    return aes(number, label, **{"key-type": "generic-secret", "check-value": "0x", **attributes})


def public(number, label, point):
    return aes(number, label, **{"key-type": "ec", "class": "public-key", "curve": "secp256r1", "sensitive": False,
                                 "encrypt": False, "decrypt": False, "ec-point": "0x" + point})


def with_info(key, **info):
    return {**key, "key-info": {**key["key-info"], **info}}


def shared(key, *names, quorum=0):
    return with_info(key, **{"shared-users": [{"username": name, "key-coverage": "full"} for name in names],
                             "key-quorum-values": {"manage-key-quorum-value": quorum, "use-key-quorum-value": quorum}})


def owned(key, name):
    return with_info(key, **{"key-owners": [{"username": name, "key-coverage": "full"}]})


def approver(name, role="admin"):
    return {**lists.user(name, role), "quorum": [{"strategy": "token-sign", "status": "enabled"}]}


def answer(**data):
    return {"error_code": 0, "data": data}


def key_list(keys, name):
    """Returns the output of 'key list' for a user, who sees only owned and shared keys."""
    seen = [key for key in keys for user in key["key-info"]["key-owners"] + key["key-info"]["shared-users"]
            if user["username"] == name]
    return answer(matched_keys=seen, total_key_count=len(seen))


def cluster_files(cluster_id, keys, certificate=None, users=(), **files):
    """Returns a complete inventory of one cluster. 'files' overrides individual files, and None omits a file."""
    number = (BLUE, GREEN).index(cluster_id)
    cluster, = lists.clusters()["Clusters"]
    for index, hsm in enumerate(cluster["Hsms"]):
        hsm.update(HsmId=f"hsm-{index}{number:010}", EniIp=f"172.31.{index}.{number + 9}",
                   EniId=f"eni-{index}{number:016}")
    cluster.update(ClusterId=cluster_id, HsmType="hsm2m.medium", Mode="FIPS")
    if certificate != "":
        text = base64.b64encode((certificate or cluster_id).encode()).decode()
        cluster["Certificates"] = {
            "ClusterCertificate": f"-----BEGIN CERTIFICATE-----\n{text}\n-----END CERTIFICATE-----\n"}
    people = [lists.user("admin", "admin"), lists.user("alice", "crypto-user"), *users]
    files = {
        "cluster": {"Clusters": [cluster]}, "users": answer(users=people), "anchors": answer(trust_anchors=[]),
        "values": answer(user=1, quorum=1, cluster=1), "enforcement": answer(**{"mtls-enforcement-level": "none"}),
        **{user["username"]: key_list(keys, user["username"]) for user in users},
        "alice": key_list(keys, "alice"), **files}
    return {f"{cluster_id}/{name}.json": text for name, text in files.items() if text is not None}


class TwinTest(LabTest):
    maxDiff = None

    def twin(self, *runs, complete=True, name=""):
        """Runs 'localhsm twin' in a new estate, once for each inventory in 'runs'."""
        self.estate = lab.Estate(self.lab, self.id().split(".")[-1] + name)
        self.estate.lab_command("set", "password-cost", "fast")
        for number, files in enumerate(runs):
            lists.write(self.estate.path(f"lists{number}"), files)
            made = self.estate.lab_command("twin", f"lists{number}", "--password", PASSWORD).data
            self.assertEqual(made["complete"], complete, made)
        return made

    def pair(self, blue, green, **more):
        return self.twin({**cluster_files(BLUE, blue, **more), **cluster_files(GREEN, green, **more)})

    def forget_facts(self):
        """Deletes the saved inventory data, to simulate twins that an earlier version of localhsm created."""
        self.estate.sql("DELETE FROM setting WHERE name IN (?, ?)", f"twin-facts:{BLUE}", f"twin-facts:{GREEN}")


class Compare(TwinTest):
    def compare(self, *words):
        self.compared = self.estate.lab_verdict("compare", *(words or BOTH), "--delete").data
        return [(each.get("label", each["name"]), each["kind"], each.get("member"),
                 " ".join(each.get("command", "").split()[:2])) for each in self.compared["differences"]]

    def reasons(self):
        return "\n".join(each.get("reason", "") for each in self.compared["differences"])

    def commands(self, *words):
        return [(name, command) for name, _, _, command in self.compare(*words) if command]

    def local_clone(self):
        self.estate.lab_command("clock", "advance", "--by", "25h")
        backups = self.estate.lab_command("cloudhsmv2", "describe-backups", "--region", "eu-west-1").answer["Backups"]
        return self.estate.lab_command("up", "--source-backup-id", backups[0]["BackupId"],
                                       "--region", "eu-west-1").data["cluster-id"]

    def test_moved_keys_are_equal(self):
        blue = [aes(1, "orders"), aes(2, ""), public(3, "verify", "0441" + POINT)]
        green = [aes(11, "orders", 1), aes(12, "0x0000000000000002", 2), public(13, "verify", POINT)]
        self.pair(blue, green)
        self.assertEqual(self.compare(), [("", "attribute", "label", "")])
        self.assertEqual((self.compared["paired-keys"], self.compared["unknown"]), (3, 0))

    def test_keys_match_across_separately_built_twins_and_snapshots(self):
        self.twin(cluster_files(BLUE, [aes(1, "orders"), public(2, "verify", POINT)]),
                  cluster_files(GREEN, [aes(11, "orders", 1), public(12, "verify", POINT)]))
        self.estate.lab_command("snapshot", "save", "both")
        self.assertEqual(self.compare("--source-snapshot", "both", *BOTH), [])
        self.estate.lab_command("snapshot", "load", "--replace", "both")
        self.assertEqual(self.compare(), [])
        self.assertTrue(self.compared["equal"])

    def test_deletion_is_suggested_only_for_a_key_known_to_differ(self):
        self.pair([aes(1, "renamed"), generic(2, "hmac"), aes(3, "swapped", local=True), aes(4, "twice")],
                  [aes(11, "new name", 1), generic(12, "hmac", sign=True), aes(13, "swapped"), aes(14, "twice", 4),
                   aes(15, "twice", 4), generic(16, "imported"), generic(17, "short", **{"key-length-bytes": 20})])
        self.assertEqual(self.compare(), [
            ("renamed", "unknown", "material", ""), ("renamed", "attribute", "label", ""),
            ("hmac", "unknown", "material", ""), ("hmac", "attribute", "sign", ""),
            # This key might have been unwrapped as a generic secret, because the destination has one of equal length.
            ("swapped", "unknown", "key", ""), ("swapped", "unknown", "key", ""),
            ("twice", "key", None, ""), ("imported", "unknown", "key", ""), ("short", "key", None, "key delete")])
        for words in ("24-bit", "generic secret", "same key material as key 0x0000000000000004"):
            self.assertIn(words, self.reasons())

    def test_unlisted_mutual_tls_settings_are_unknown(self):
        self.twin({**cluster_files(BLUE, []), **cluster_files(GREEN, [], anchors=None, enforcement=None)})
        self.assertEqual(self.compare(), [(GREEN, "unknown", "trust-anchor", ""), (GREEN, "unknown", "mtls", "")])

    def test_generated_secrets_are_different_keys(self):
        self.pair([generic(1, "hmac", local=True), aes(2, "data", local=True)],
                  [generic(11, "hmac", local=True), aes(12, "data", local=True)])
        self.assertEqual([(kind, command) for _, kind, _, command in self.compare()],
                         [("key", "")] * 2 + [("key", "key delete")] * 2)

    def test_a_key_that_never_left_its_hsm_has_no_unwrapped_copy(self):
        self.pair([aes(1, "root", local=True, extractable=False, **{"never-extractable": True})], [generic(11, "hmac")])
        self.assertEqual([row[:2] for row in self.compare()], [("root", "key"), ("hmac", "key")])

    def test_clones_show_the_real_check_values_and_no_passwords(self):
        idle = [lists.user("idle", "crypto-user")]
        self.pair([aes(1, "same"), aes(2, "other"), generic(3, "hmac"), aes(4, "changed", sign=True)],
                  [aes(1, "same"), aes(2, "other", 0xabcdef), generic(3, "hmac"), aes(4, "changed")],
                  certificate="one", users=idle)
        self.assertEqual(self.compare(), [
            ("other", "material", None, ""), ("other", "attribute", "check-value", ""),
            ("hmac", "unknown", "material", ""), ("changed", "attribute", "sign", "key set-attribute")])
        values = self.compared["differences"][1]
        self.assertEqual((values["source"], values["destination"]), ("0x000002", "0xabcdef"))
        self.assertEqual((self.compared["clones"], self.compared["passwords-compared"]), (True, False))

    def test_clusters_with_different_certificates_are_not_clones(self):
        self.pair([aes(1, "imported")], [aes(1, "imported")])
        self.assertEqual((self.compare(), self.compared["clones"]), ([], False))

    def test_no_deletion_is_suggested_for_assumed_clones(self):
        made = self.pair([aes(1, "imported")], [aes(1, "imported"), aes(2, "own")], certificate="")
        self.assertIn("clones", [each["what"] for each in made["differences"]])
        self.assertEqual(self.compare(), [(BLUE, "unknown", "clones", ""), ("own", "key", None, "")])

    def test_assumed_attributes_are_reported_as_unknown(self):
        old = aes(3, "old client")
        del old["key-info"]["key-quorum-values"]
        own = aes(4, "own", destroyable=None, **{"key-length-bytes": 16})
        made = self.pair([aes(1, "less", derive=None, trusted=None), aes(2, "none", **{"check-value": None}), old],
                         [aes(1, "less", derive=True, sign=True), aes(2, "none"), old, own], certificate="one")
        self.assertIn("(for example, key 0x0000000000000001)", str(made["differences"]))
        self.assertEqual(self.compare(), [
            ("less", "unknown", "attribute", ""), ("less", "attribute", "sign", ""),
            ("none", "unknown", "material", ""), ("old client", "unknown", "attribute", ""), ("own", "key", None, "")])
        self.assertIn("missing from the inventory: derive, trusted", self.reasons())

    def test_no_deletion_is_suggested_for_an_incomplete_inventory(self):
        short = answer(matched_keys=[aes(1, "both"), aes(2, "new")], total_key_count=3)
        self.twin({**cluster_files(BLUE, [], "one", alice=short),
                   **cluster_files(GREEN, [aes(1, "both", sign=True), aes(3, "unseen")], "one",
                                   [lists.user("bob", "crypto-user")])}, complete=False)
        self.assertEqual(self.compare(), [
            (BLUE, "unknown", "lists", ""), ("both", "attribute", "sign", ""), ("new", "key", None, "key replicate"),
            ("unseen", "unknown", "key", ""), ("bob", "user", None, "")])

    def test_data_that_a_twin_cannot_reproduce_is_reported_as_unknown(self):
        key, user = aes(1, "torn"), lists.user("bob", "crypto-user")
        torn = {**key, "key-info": {**key["key-info"], "cluster-coverage": "inconsistent"}}
        unsure = {**user, "mfa": [{"strategy": "token-sign", "status": "inconsistent"}]}
        signer = {**lists.user("carol", "crypto-user"), "quorum": [{"strategy": "token-sign", "status": "enabled"}]}
        self.twin({**cluster_files(BLUE, [torn], "one", [unsure, signer], values=None),
                   **cluster_files(GREEN, [key], "one", [user, signer], values=answer(user=2, quorum=2, cluster=1))})
        self.assertEqual(self.compare(), [
            (BLUE, "unknown", "quorum-value", ""), ("bob", "unknown", "user", ""), ("carol", "unknown", "quorum", ""),
            ("torn", "unknown", "key-coverage", "")])
        self.assertFalse(self.compared["equal"])

    def test_invalid_quorum_value_is_unknown(self):
        self.twin({**cluster_files(BLUE, [], "one", values=answer(user=99, quorum=1, cluster=1)),
                   **cluster_files(GREEN, [], "one", values=answer(user=1, quorum=1, cluster=1))}, complete=False)
        self.assertIn((BLUE, "unknown", "quorum-value", ""), self.compare())

    def test_no_deletion_is_suggested_for_a_twin_of_an_earlier_version(self):
        self.pair([aes(1, "renamed")], [aes(11, "new name", 1), aes(12, "short", **{"key-length-bytes": 16})])
        self.forget_facts()
        self.assertEqual(self.compare(), [
            (BLUE, "unknown", "facts", ""), ("renamed", "unknown", "key", ""), ("new name", "unknown", "key", ""),
            ("short", "key", None, "")])

    def test_twin_and_its_local_clone_have_no_differences(self):
        self.twin(cluster_files(BLUE, [generic(1, "hmac"), aes(2, "less", derive=None)], values=None))
        self.assertEqual(self.compare(*BOTH[:3], self.local_clone()), [])

    def test_key_that_looks_masked_is_not_changed(self):
        pairs = [(aes(1, "label-00001", modifiable=False), aes(1, "label-00002")),
                 (aes(2, "label-00003"), aes(2, "orders")),
                 (aes(3, "orders"), aes(3, "label-00004", modifiable=False)),
                 (aes(4, "", id="0x00000001"), aes(4, "", id="0x00000002")),
                 (shared(aes(5, "label-00005"), "bob"), aes(5, "label-00005")),
                 (aes(6, "label-00006"), shared(aes(6, "label-00006"), "bob")),
                 (aes(7, "labeled", id="0x00000001"), aes(7, "labeled", id="0x00000002")),
                 (aes(8, "", id="0x01020304"), aes(8, "", id="0x0001")),
                 (aes(9, "label-0001"), aes(9, "label-00001-old"))]
        blue, green = zip(*pairs)
        self.pair([*blue, aes(10, "label-00007")], [*green, aes(11, "label-00008")], certificate="one",
                  users=[lists.user("bob", "crypto-user")])
        self.assertEqual(self.commands(), [
            ("labeled", "key set-attribute"), ("", "key set-attribute"), ("label-0001", "key set-attribute"),
            ("label-00007", "key replicate"), ("label-00008", "key delete")])
        self.assertEqual({int(each["name"], 16) for each in self.compared["differences"]
                          if "--mask" in each.get("reason", "")}, {1, 2, 3, 4, 5, 6})

    def test_masked_key_is_not_changed_on_an_unrelated_cluster(self):
        self.pair([public(1, "label-00001", POINT)], [public(11, "verify", POINT)])
        self.assertEqual(self.compare(), [("label-00001", "attribute", "label", "")])

    def test_masked_key_is_changed_only_on_a_local_clone(self):
        self.twin(cluster_files(BLUE, [aes(1, "label-00001")]))
        clone = self.local_clone()
        self.estate.ask(*"key set-attribute --filter attr.label=label-00001 --name label --value new".split(),
                        "--cluster-id", clone, as_user=ALICE)
        self.assertEqual(self.commands(BLUE, clone), [("label-00001", "key set-attribute")])
        self.assertEqual(self.compare(clone, BLUE), [("new", "attribute", "label", "")])

    def test_inconsistent_key_is_not_replicated(self):
        self.pair([aes(1, "whole"), with_info(aes(2, "partial"), **{"cluster-coverage": "inconsistent"}),
                   aes(3, "inconsistent"), aes(4, "inconsistent")], [aes(4, "orders")], certificate="one")
        self.assertEqual(self.commands(), [("whole", "key replicate")])
        self.assertEqual([each["kind"] for each in self.compared["differences"]].count("key"), 3)

    def test_inconsistent_user_receives_no_key(self):
        bob, carol = lists.user("bob", "crypto-user"), lists.user("carol", "crypto-user")
        blue = [shared(aes(1, "for bob"), "bob"), shared(aes(2, "for carol"), "carol"),
                shared(aes(3, "new for bob"), "bob"), shared(aes(4, "new for carol"), "carol"),
                owned(aes(5, "bobs"), "bob")]
        self.twin({**cluster_files(BLUE, blue, "one", [bob, carol]),
                   **cluster_files(GREEN, [aes(1, "for bob"), aes(2, "for carol")], "one",
                                   [{**bob, "cluster-coverage": "inconsistent"}, carol])})
        self.assertEqual(self.commands(), [("for carol", "key share"), ("new for carol", "key replicate")])
        self.assertEqual(self.reasons().count("inconsistent across the destination's HSMs"), 3)

    def test_inconsistent_admin_is_not_counted_for_a_new_quorum_value(self):
        """The 'user' value is lowered to 2, and the 'cluster' value is raised to 2."""
        for coverage, services in ("full", ["user", "cluster"]), ("inconsistent", []):
            admins = [approver("ann"), {**approver("ben"), "cluster-coverage": coverage}]
            self.twin({**cluster_files(BLUE, [], "one", admins, values=answer(user=2, quorum=1, cluster=2)),
                       **cluster_files(GREEN, [], "one", admins, values=answer(user=3, quorum=1, cluster=1))},
                      name=coverage)
            self.assertEqual([name for name, _ in self.commands()], services)

    def test_approver_is_not_deleted_if_the_quorum_would_depend_on_an_inconsistent_user(self):
        values = answer(user=2, quorum=1, cluster=1)
        for coverage, deleted in ("full", ["cat", "fay"]), ("inconsistent", []):
            users = [approver("ann"), {**approver("ben"), "cluster-coverage": coverage},
                     approver("dan", "crypto-user"), {**approver("eve", "crypto-user"), "cluster-coverage": coverage}]
            spare = [approver("cat"), approver("fay", "crypto-user")]
            self.twin({**cluster_files(BLUE, [shared(aes(1, "root"), "dan", "eve", quorum=2)], "one", users,
                                       values=values),
                       **cluster_files(GREEN, [shared(aes(1, "root"), "dan", "eve", "fay", quorum=2)], "one",
                                       users + spare, values=values)}, name=coverage)
            self.assertEqual([name for name, command in self.commands() if command == "user delete"], deleted)

    def test_keys_of_kmsuser_are_changed_only_without_a_key_store(self):
        def make_twins(name, stores):
            sides = {BLUE: [aes(1, "both"), aes(2, "new")], GREEN: [aes(1, "both", sign=True), aes(3, "extra")]}
            blue, green = (cluster_files(cluster_id, [owned(key, "kmsuser") for key in keys], "one",
                                         [lists.user("kmsuser", "crypto-user")], stores=stores)
                           for cluster_id, keys in sides.items())
            self.twin({**blue, **green}, name=name)

        make_twins("unknown", None)
        self.assertEqual(self.commands(), [("new", "key replicate")])
        self.assertEqual(self.reasons().count("might have a KMS key store"), 2)
        make_twins("without", {"CustomKeyStores": []})
        self.assertEqual(self.commands(),
                         [("both", "key set-attribute"), ("new", "key replicate"), ("extra", "key delete")])


class Report(TwinTest):
    def move(self, *labels):
        """Copies keys from the blue cluster to the green cluster by wrapping and unwrapping them."""
        oaep = "--hash-function sha256 --mgf mgf1-sha256"

        def on(cluster_id, *lines):
            self.estate.session(f"login --username alice --role crypto-user --password {PASSWORD}", *lines,
                                words=["--cluster-id", cluster_id], check=True)

        on(GREEN, "key generate-asymmetric-pair rsa --public-label out --private-label in --modulus-size-bits 2048 "
           "--public-exponent 65537 --private-attributes unwrap=true",
           "key generate-file --encoding pem --path out.pem --filter attr.label=out")
        on(BLUE, "key import pem --path out.pem --label out --key-type-class rsa-public --attributes wrap=true",
           *(f"key wrap rsa-oaep --payload-filter attr.label={label} --wrapping-filter attr.label=out {oaep} "
             f"--path {label}" for label in labels), "key delete --filter attr.label=out")
        on(GREEN, *(f"key unwrap rsa-oaep --filter attr.label=in --key-type-class aes --label {label} {oaep} "
                    f"--data-path {label} --attributes derive=true" for label in labels),
           "key delete --filter attr.label=in", "key delete --filter attr.label=out")

    def report(self):
        self.migration = self.estate.lab_command("report").data["migration"]
        self.text = " ".join(self.estate.lab_command("report", "--output", "text").stdout.split())
        return [(each["label"], each["outcome"], *(copy["route"] for copy in each["copies"]))
                for each in self.migration["keys"]]

    def test_existing_destination_keys_are_paired_by_inventory_data(self):
        self.twin(cluster_files(BLUE, [aes(1, "zulu"), aes(2, "there"), aes(3, "alpha"), generic(4, "hmac")]),
                  cluster_files(GREEN, [aes(12, "there", 2), generic(14, "hmac")]))
        self.move("zulu", "alpha")
        self.assertEqual(self.report(), [("alpha", "moved", "wrap"), ("there", "moved", "already-there"),
                                         ("zulu", "moved", "wrap"), ("hmac", "unknown")])
        self.assertEqual([self.migration[name] for name in ("verdict", "complete", "unknown", "temporary")],
                         ["unknown", False, 1, 3])
        self.assertEqual([each["label"] for each in self.migration["lowered"]], ["alpha", "zulu"])
        self.assertIn("3 of 4 keys were migrated. 1 key couldn't be checked, so it might exist only on the source.",
                      self.text)
        self.assertIn("twin that has dummy keys", self.text)

    def test_equal_references_do_not_prove_that_generic_secrets_match(self):
        self.pair([aes(1, "new"), generic(2, "hmac"), aes(3, "left", local=True)], [generic(2, "hmac", local=True)],
                  certificate="one")
        self.move("new")
        self.assertEqual(self.report(), [("left", "left"), ("new", "moved", "wrap"), ("hmac", "unknown")])
        self.forget_facts()
        self.assertIn(("hmac", "unknown"), self.report())
        self.assertEqual([each["unknown"] for each in self.migration["twins"]], [["facts"]] * 2)

    def test_signing_with_a_dummy_key_is_reported(self):
        bob = lists.user("bob", "crypto-user")
        registered = {**bob, "quorum": [{"strategy": "token-sign", "status": "enabled"}]}
        self.twin(cluster_files(BLUE, [], users=[registered]))
        other = self.estate.up("destination")["cluster-id"]
        self.estate.make_users("bob", cluster=other)
        recipes.make_user_keys(self.estate, "bob")
        for is_dummy in False, True:
            if is_dummy:
                self.estate.shell(f"cp {self.estate.home}/user-keys/{BLUE}/bob.pem bob.key && "
                                  "openssl pkey -in bob.key -pubout -out bob.pub")
            with recipes.Registering(self.estate, other) as users:
                users.quorum("bob", "crypto-user")
            self.report()
            self.assertEqual(self.migration.get("signed-with-twin-keys", False), is_dummy)
            self.assertEqual("created with dummy signing keys" in self.text, is_dummy)

    def test_assumed_security_settings_are_reported_as_unknown(self):
        enforced = answer(**{"mtls-enforcement-level": "cluster"})
        made = self.twin({**cluster_files(BLUE, [aes(1, "kek", wrap=True, derive=None)], enforcement=enforced),
                          **cluster_files(GREEN, [], anchors=None, enforcement=None, values=None)})
        self.assertEqual([each["cluster-id"] for each in made["differences"] if each["what"] == "mutual TLS"],
                         [BLUE, GREEN])
        self.estate.ask("user", "list", "--cluster-id", BLUE, as_user=ADMIN)
        self.move("kek")
        self.report()
        self.assertEqual({each["kind"]: each["detail"] for each in self.migration["lowered"]}, {
            "usage": "sign=true, verify=true, derive=true (original value unknown)",
            "mtls": "the mutual TLS enforcement level changed from 'cluster' to 'none' "
                    "(the original value is an assumption, because the inventory doesn't include it)"})
        self.assertEqual({each["cluster-id"]: each["unknown"] for each in self.migration["twins"]},
                         {BLUE: ["attributes", "templates"], GREEN: ["quorum-values", "mtls"]})
        self.assertIn("show: quorum values; mutual TLS enforcement; some key attributes", self.text)

    def test_report_notes_that_real_backups_and_hsms_may_differ(self):
        backups = {"Backups": [{"BackupId": "backup-aaaaaaaaaaa", "BackupState": "READY", "ClusterId": BLUE}]}
        self.twin(cluster_files(BLUE, [aes(1, "gone")], backups=backups,
                                users=[{**lists.user("bob", "crypto-user"), "cluster-coverage": "inconsistent"}]))
        self.estate.ask("key", "delete", "--filter", "attr.label=gone", as_user=ALICE)
        self.assertEqual(self.report(), [("gone", "deleted")])
        self.assertTrue(self.migration["keys"][0]["backup-presumed"])
        self.assertIn("doesn't show which keys are in the backup on AWS", self.text)
        self.assertIn("inconsistent across the real cluster's HSMs", self.text)


if __name__ == "__main__":
    lab.main()
