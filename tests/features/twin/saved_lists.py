#!/usr/bin/env python3
"""Tests that 'localhsm twin' builds a complete twin or reports what is missing, however the inventory was saved.

For speed, one run covers many ways of saving, each as a separate cluster. Those clusters are clones, because clones are
quick to create.
"""

import json
import re

import lab
import lists
import saving
from lab import ADMIN, ALICE, PASSWORD, LabTest

BOB = {**ALICE, "CLOUDHSM_PIN": f"bob:{PASSWORD}"}
LOGIN = f"login --username alice --role crypto-user --password {PASSWORD}"
ALL_KEYS = ("key", "list", "--verbose", "--max-items", "20000")
# These attributes must be requested separately, because getAttribute omits them from "all attributes".
MORE_ATTRIBUTES = (134, 268, 356, 357, 370, 528)


def id_of(way):
    return "cluster-" + re.sub("[^a-z0-9]", "", way).ljust(11, "a")[-16:]


def description(way, number):
    cluster, = lists.clusters()["Clusters"]
    for index, hsm in enumerate(cluster["Hsms"]):
        hsm.update(HsmId=f"hsm-{index}{number:010}", EniIp=f"172.31.{index}.{number + 9}",
                   EniId=f"eni-{index}{number:016}")
    return {**cluster, "ClusterId": id_of(way), "SourceBackupId": "backup-aaaaaaaaaaa"}


def keys_of(estate, *words):
    return lists.without_material(estate.ask(*ALL_KEYS, *words, as_user=ALICE)["matched_keys"])


def gaps_of(answer, way):
    return "\n".join(f"{each['what']}: {each['reason']}" for each in answer["differences"]
                     if each["gap"] and id_of(way) in each.get("cluster-id", each["what"]))


class Lists(LabTest):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        real = cls.real = cls.lab.estate("sdk3")
        real.ask("key", "generate-symmetric", "aes", "--label", "own", "--key-length-bytes", "24", as_user=BOB)
        aes = "key generate-symmetric aes --key-length-bytes 32 --label"
        real.session(LOGIN, f"{aes} data --attributes id=0x00ff5c41", f"{aes} lent --share-crypto-users bob",
                     f"{aes} 'Schlüssel für 5 € {{\"a\"] --filter x' --attributes extractable=false",
                     "key generate-asymmetric-pair ec --curve secp384r1 --public-label pub --private-label priv "
                     "--private-attributes sign=true --public-attributes verify=true", check=True)
        cls.keys = keys_of(real)
        cls.common = real.session("user list", "cluster hsm-info", "quorum token-sign list-quorum-values").stdout
        cls.alice, cls.bob, cls.admin = (real.cli(*ALL_KEYS, as_user=user).stdout for user in (ALICE, BOB, ADMIN))
        cls.text = cls.common + cls.alice + cls.bob

    def twin(self, files):
        estate = lab.Estate(self.lab, self.id().split(".")[-1])
        lists.write(estate.path("lists"), files)
        estate.lab_command("set", "password-cost", "fast")
        return estate, estate.lab_command("twin", "lists", "--password", PASSWORD)

    def check_ways(self, whole, lossy):
        """Builds one twin for each way of saving an inventory, and checks the twins.

        'whole' maps the name of each lossless way to its files. 'lossy' maps the name of each other way to its files
        and to part of the expected message about the missing data.
        """
        ways = {**whole, **{way: files for way, (files, _) in lossy.items()}}
        files = {f"{id_of(way)}/{name}": text for way in ways for name, text in ways[way].items()}
        files["clusters.json"] = {"Clusters": [description(way, number) for number, way in enumerate(ways)]}
        estate, result = self.twin(files)
        counts = {each["cluster-id"]: (each["users"], each["keys"]) for each in result.data["clusters"]}
        for way in whole:
            with self.subTest(way):
                self.assertEqual(gaps_of(result.data, way), "")
                self.assertEqual(counts[id_of(way)], (3, 6))
                self.assertEqual(keys_of(estate, "--cluster-id", id_of(way)), self.keys)
        for way, (_, words) in lossy.items():
            with self.subTest(way):
                self.assertIn(words, gaps_of(result.data, way))
        self.assertEqual(next(iter(result.data.items())), ("complete", False))
        self.assertRegex(result.stderr, r"\AWarning: The twin is incomplete")
        return estate

    def test_ways_of_saving_an_inventory(self):
        self.check_ways({way: {"log": save(self.text)} for way, save in saving.WHOLE.items()},
                        {way: ({"log": save(self.text)}, words) for way, (save, words) in saving.LOSSY.items()})

    def test_completeness_is_determined_from_key_counts(self):
        def listed(*words):
            return self.real.cli("key", "list", *words, as_user=ALICE).stdout

        def log(*texts):
            return {"log": self.common + "".join(texts)}

        def merged(**more):
            keys = {key["key-reference"]: key for text in (self.alice, self.bob)
                    for key in json.loads(text)["data"]["matched_keys"]}
            return json.dumps({"data": {"matched_keys": list(keys.values()), "total_key_count": 6, **more}})

        page = [listed("-v", "--max-items", "2", "--starting-token", str(start)) for start in range(5)]
        filtered = listed("-v", "--filter", "attr.key-type=aes")
        uncounted = saving.LOSSY["jq-keys"][0](self.alice + self.bob)
        narrow, *admin_pages = (self.real.cli("key", "list", *words.split(), as_user=ADMIN).stdout for words in (
            "--filter attr.class=public-key", "--max-items 3", "--max-items 3 --starting-token 3"))
        command = "$ cloudhsm-cli key list -v\n"
        gap = {"cluster-id": id_of("collect-gap"), "reason": "The list moved"}
        estate = self.check_ways({
            "pages": log(page[4], self.bob, page[0], page[2]),
            "overlapping": log(*page, self.bob),
            "folders": {**log(), "alice/keys": self.alice, "bob/2026/keys": self.bob},
            "also-filtered": log(filtered, listed(), self.alice, self.bob),
            "with-commands": log(command, self.alice, filtered, command, self.bob, command, narrow),
            "filtered-file": {**log(command, self.alice, command, self.bob), "alice-aes.json": filtered},
            "filtered-input": log(self.alice, self.bob, "key list -v --filter attr.key-type=aes\naws-cloudhsm > ",
                                  filtered),
            "commands-first": log(command * 3, filtered, self.alice, self.bob),
            "also-admin": log(self.alice, self.admin, self.bob),
            "collect": log(merged(listed_by=["alice", "bob"]), '{"collect-gaps": []}'),
            "old-collect": log(merged()),
            "admin-counts": log(uncounted, self.admin),
            "admin-pages": {**log(uncounted), "admin": "".join(admin_pages)},
            "collect-wide": log(merged(listed_by=["admin", "alice"], admin_list_is_whole=True)),
            "admin-added": log(merged(listed_by=["admin", "alice"]), self.admin),
        }, {
            "first-page": (log(page[0]), "only 2 of the 5 keys"),
            "middle-page": (log(page[0], page[0], page[4]), "only 3 of the 5 keys"),
            "one-user": (log(self.alice, self.alice), "user bob: the inventory has no complete key list"),
            "admin-sees-more": (log(self.alice, self.admin), "as the key's owner"),
            "admin-lacks-keys": (log(uncounted, narrow), "user bob"),
            "admin-first-page": (log(uncounted, admin_pages[0]), "user bob"),
            "collect-narrow": (log(merged(listed_by=["admin", "alice"], admin_list_is_whole=False)), "user bob"),
            "collect-admin": (log(merged(listed_by=["admin", "alice"])), "user bob"),
            "not-verbose": (log(listed(), self.bob), "key list --verbose"),
            "filtered": (log(filtered, self.bob), "user alice: the inventory has no complete key list"),
            "filter-shown": (log("$ cloudhsm-cli key list -v \\\n> --filter attr.key-type=aes\n", filtered),
                             "user alice"),
            "no-users": ({"log": self.alice + self.bob}, "'user list'"),
            "stale": (log(self.alice, self.bob.replace('"lent"', '"old"')), "the inventory files disagree"),
            "later-list": (log(command, self.alice, self.bob, command, filtered), "at different times"),
            "after-filter": (log(self.alice, self.bob, "key list --filter attr.key-type=aes\naws-cloudhsm > ", filtered,
                                 "key list -v\naws-cloudhsm > ", filtered), "at different times"),
            "collect-one": (log(merged(listed_by=["alice"])), "user bob"),
            "collect-gap": (log(merged(), json.dumps({"collect-gaps": [gap]})), "The list moved"),
        })
        settings = dict(estate.sql("SELECT name, value FROM setting"))
        self.assertEqual([settings["twin-gaps:" + id_of(way)] for way in ("pages", "one-user")], ["0", "1"])

    def test_entries_that_lack_a_required_field_are_reported(self):
        def with_user(user, wrap=lambda users: {"data": {"users": users}}):
            users = self.real.ask("user", "list")["users"]
            return {"users": wrap([*users, user]), "keys": self.alice + self.bob}

        def without(field):
            return {name: value for name, value in lists.user("carol", "crypto-user").items() if name != field}

        anchors = {"data": {"trust_anchors": [{"certificate-reference": "0x01", "cluster-coverage": "full"}]}}
        self.check_ways({}, {
            "nameless": (with_user(without("username")), "'username' field is missing"),
            "array": (with_user(without("username"), list), "'username' field is missing"),
            "bare": (with_user({"role": "admin"}), "'username' field is missing"),
            "roleless": (with_user(without("role")), "user carol: the user was ignored because the 'role' field"),
            "anchor": ({"log": self.text, "anchors": anchors}, "'certificate' field is missing")})

    def test_admin_key_list_is_not_attributed_to_a_user_without_keys(self):
        def page(*keys):
            return json.dumps({"data": {"matched_keys": keys, "total_key_count": len(keys)}})

        users = {"data": {"users": [lists.user("admin", "admin"), lists.user("alice", "crypto-user"),
                                    lists.user("bob", "crypto-user")]}}
        ways = {"named": {"admin": page()}, "unnamed": {"other": page()}, "both": {"admin": page(), "other": page()}}
        _, result = self.twin({
            "clusters.json": {"Clusters": [description(way, number) for number, way in enumerate(ways)]},
            **{f"{id_of(way)}/{name}": text for way, files in ways.items()
               for name, text in {**files, "users": users, "alice": page(lists.key("0x7", "own"))}.items()}})
        self.assertEqual([gaps_of(result.data, way)[:8] for way in ways], ["user bob", "user bob", ""])

    def test_public_keys_do_not_prove_that_an_admin_list_is_complete(self):
        files = {"clusters.json": {"Clusters": [description("public", 0), description("private", 1)]}}
        users = [lists.user("admin", "admin"), *(lists.user(name, "crypto-user") for name in ("alice", "carol"))]
        for way in ("public", "private"):
            key, = (key for key in json.loads(self.alice)["data"]["matched_keys"]
                    if key["attributes"]["class"] == f"{way}-key")
            files[f"{id_of(way)}/users"] = {"data": {"users": users}}
            for name, shown in (("alice", key), ("admin", {"key-reference": key["key-reference"], "attributes": {
                    "label": key["attributes"]["label"]}})):
                files[f"{id_of(way)}/{name}"] = {"data": {"matched_keys": [shown], "total_key_count": 1}}
        _, result = self.twin(files)
        self.assertEqual([gaps_of(result.data, way)[:10] for way in ("public", "private")], ["user carol", ""])

    def sdk3_session(self, tool, *lines):
        """Runs a Client SDK 3 tool, and returns its output as a terminal shows it, with each command after its prompt.
        """
        words = ["/opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg"] if tool == "cloudhsm_mgmt_util" else []
        output = self.real.run(tool, *words, stdin="\n".join(lines) + "\n", check=True).stdout
        typed = iter(lines)
        return re.sub("aws-cloudhsm>|Command: ", lambda prompt: prompt[0] + next(typed, ""), output)

    def test_sdk3(self):
        cmu = self.sdk3_session("cloudhsm_mgmt_util", f"loginHSM CO admin {PASSWORD}", "listUsers", "getMValue 3",
                                "getMValue 4", "findAllKeys 3 1", "findAllKeys 4 0")
        officer, kmu = cmu, {}
        for user, text in (("alice", self.alice), ("bob", self.bob)):
            handles = [int(key["key-reference"], 16) for key in json.loads(text)["data"]["matched_keys"]]
            asked = [(handle, number) for handle in handles for number in (512, *MORE_ATTRIBUTES)]
            cmu += self.sdk3_session("cloudhsm_mgmt_util", f"loginHSM CU {user} {PASSWORD}",
                                     *(f"getKeyInfo {handle}" for handle in handles),
                                     *(f"getAttribute {handle} {number}" for handle, number in asked))
            kmu[f"{user}.log"] = self.sdk3_session(
                "key_mgmt_util", f"loginHSM -u CU -s {user} -p {PASSWORD}", "listUsers", "findKey",
                *(f"getKeyInfo -k {handle}" for handle in handles),
                *(f"getAttribute -o {handle} -a {number} -out {handle}.{number}" for handle, number in asked))
            kmu.update({f"{handle}.{number}": self.real.read(f"{handle}.{number}") for handle, number in asked})
        by_name = {f"attr_{name[:-4]}": b"".join(kmu[f"{name[:-4]}.{number}"] for number in (512, *MORE_ATTRIBUTES))
                   for name in kmu if name.endswith(".512")}
        estate = self.check_ways({
            **{way: {"log": saving.WHOLE[way](cmu)} for way in ("padded", "script", "github", "ssm", "tmux-80")},
            "kmu": kmu,
            "file-names": {**by_name, "log": re.sub("getAttribute.*", "", kmu["alice.log"] + kmu["bob.log"])},
            "other-ids": {"log": re.sub(r"(?m)(?<= )4(?= +CU| 0$|$)", "9", cmu).replace("found 9", "found 4")},
            "libedit": {"log": saving.recalled("\r\033[27G{handle}{rest}\033[K{back}")(cmu)},
            "readline": {"log": saving.recalled("{back}\033[2P\033[{width}@{handle}")(cmu)},
            "insert-mode": {"log": saving.recalled("\r\033[28C\033[2D\033[4h{handle}\033[4l\033[2P")(cmu)},
            "long-label": {"log": re.sub("(Schl.{26})", "\\1\n", cmu)},
        }, {
            "only-handles": ({"log": officer}, "missing the key's attributes"),
            "no-commands": ({"log": re.sub("aws-cloudhsm>.*", "", cmu)}, "which key it describes"),
            "lost-user": ({"log": re.sub(".* CU  +bob.*", "", cmu)}, "fewer entries"),
        })
        estate.run("configure", "-a", description("other-ids", 7)["Hsms"][0]["EniIp"], check=True)
        self.assertRegex(estate.run("key_mgmt_util", "singlecmd", "listUsers").stdout, r" 9 +CU +bob")

    def test_sdk3_key_lists_are_compared_for_each_hsm(self):
        own, = (int(key["key-reference"], 16) for key in json.loads(self.bob)["data"]["matched_keys"]
                if key["attributes"]["label"] == "own")
        users = self.sdk3_session("cloudhsm_mgmt_util", "listUsers")
        details = users + self.sdk3_session("cloudhsm_mgmt_util", f"loginHSM CU bob {PASSWORD}", f"getKeyInfo {own}",
                                            f"getAttribute {own} 512")

        def found(user, *counts):
            return f"\naws-cloudhsm>findAllKeys {user} 0\n" + "".join(
                f"Keys on server {server}(10.0.0.1):\nNumber of keys found {count}\n{str(own) * count}\n"
                f"findAllKeys success on server {server}\n" for server, count in enumerate(counts))

        ways = {"two-users": (found(3, 0, 0) + found(4, 1, 1), set()),
                "piped": (re.sub("aws-cloudhsm>.*", "", found(3, 0, 0) + found(4, 1, 1)), set()),
                "cut": (found(0, 1, 1).replace(str(own), "", 1), set()),
                "first-hsm": (found(0, 1, 0), {"is inconsistent"}), "last-hsm": (found(4, 0, 1), {"is inconsistent"}),
                "deleted-key": (found(0, 1, 1) + found(0, 0, 0), {"disagree about this key"}),
                "deleted-user": (re.sub(".* CU  +alice.*", "", users).replace("found:4", "found:3"),
                                 {"missing some users"})}
        files = {f"{id_of(way)}/log": details + text for way, (text, _) in ways.items()}
        files["clusters.json"] = {"Clusters": [description(way, number) for number, way in enumerate(ways)]}
        differences = self.twin(files)[1].data["differences"]
        for way, (_, expected) in ways.items():
            reasons = " ".join(each["reason"] for each in differences if each.get("cluster-id") == id_of(way))
            self.assertEqual(set(re.findall("is inconsistent|disagree about this key|missing some users", reasons)),
                             expected, way)

    def test_late_sdk3(self):
        self.real.lab_command("set", "sdk3-dialect", "late")
        self.addCleanup(self.real.lab_command, "set", "sdk3-dialect", "early")
        cmu = self.sdk3_session("cloudhsm_mgmt_util", f"loginHSM CO admin {PASSWORD}", "listUsers", "getMValue 3",
                                "getMValue 4", "findAllKeys 0 0")
        kmu = {}
        for user, text in (("alice", self.alice), ("bob", self.bob)):
            handles = [int(key["key-reference"], 16) for key in json.loads(text)["data"]["matched_keys"]]
            cmu += self.sdk3_session("cloudhsm_mgmt_util", f"loginHSM CU {user} {PASSWORD}",
                                     *(f"getKeyInfo {handle}" for handle in handles),
                                     *(f"getAttribute {handle} 512" for handle in handles))
            kmu[f"{user}.log"] = self.sdk3_session(
                "key_mgmt_util", f"loginHSM -u CU -s {user} -p {PASSWORD}", "listUsers", "findKey",
                *(f"getKeyInfo -k {handle}" for handle in handles),
                *(f"getAttribute -o {handle} -a 512 -out attr_{handle}" for handle in handles))
            kmu.update({f"attr_{handle}": self.real.read(f"attr_{handle}") for handle in handles})
        self.assertIn("Handles of matching keys:", kmu["bob.log"])
        self.check_ways({"cmu": {"log1": cmu}, "kmu": kmu},
                        {"cut-list": ({"log": re.sub(r"(?m)^\d+,", "", cmu)}, "fewer entries")})

    def test_formats_of_aws_cli(self):
        source = self.real.clusters["source"]
        self.real.lab_command("cloudhsmv2", "tag-resource", "--resource-id", source, "--tag-list",
                              json.dumps([{"Key": "cost centre", "Value": "Zürich: " + "very " * 30 + "long"}]))
        files, expected = {}, {}
        outputs = {form: [self.real.lab_command("cloudhsmv2", f"describe-{what}", "--output", form).stdout
                          for what in ("clusters", "backups")]
                   for form in ("json", "text", "yaml", "yaml-stream", "table")}
        ways = [(form, way) for form in outputs for way in ("plain", "script", "gitlab", "ssm")]
        for number, (form, way) in enumerate(ways):
            def renamed(text, number=number):
                text = re.sub(r"\b(cluster|hsm|backup|eni)-\w", rf"\1-{chr(ord('a') + number)}", text)
                return text.replace("10.0.", f"10.{number}.")
            files[f"{form}-{way}"] = saving.LOGS[way](renamed("".join(outputs[form])))
            if form != "table":
                files[f"{renamed(source)}/log"] = self.text
                expected[renamed(source)] = [json.loads(renamed(text)) for text in outputs["json"]]
        files["wrapped"] = re.sub(r"(vpc-\w{5})", "\\1\n", files["text-plain"])
        estate, result = self.twin(files)
        self.assertEqual({each["what"] for each in result.data["differences"] if each["gap"]},
                         {name for name in files if name.startswith(("table", "wrapped"))})
        made = {each["ClusterId"]: each
                for each in estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"]}
        backups = {each["cluster-id"]: each["backups"] for each in result.data["clusters"]}
        for cluster_id, (clusters, saved) in expected.items():
            self.assertEqual(lists.without_certificates(made[cluster_id]),
                             lists.without_certificates(clusters["Clusters"][0]))
            self.assertEqual(backups[cluster_id], len(saved["Backups"]))

    def test_escape_sequences_in_yaml_are_decoded(self):
        estate, _ = self.twin({"clusters.yaml": rf"""Clusters:
- ClusterId: {lists.CLUSTER}
  HsmType: hsm1.medium
  State: ACTIVE
  TagList:
  - Key: "Z\xFCrich\_\u6F22\U00020BB7"
    Value: "first\
      \ second\/third\L"
"""})
        cluster, = estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"]
        self.assertEqual(cluster["TagList"],
                         [{"Key": "Zürich\xa0\u6f22\U00020bb7", "Value": "first second/third\u2028"}])

    def test_mode_and_pages_of_aws_cli(self):
        clusters = [{**description(way, number), "HsmType": "hsm2m.medium"} for number, way in enumerate("bc")]
        _, result = self.twin({"clusters": {"Clusters": clusters, "NextToken": "more"}, "stray/keys": self.alice,
                               f"{id_of('b')}.log": self.text.replace('"2 [FIPS', '"0 [non-FIPS')})
        self.assertEqual([each["mode"] for each in result.data["clusters"]], ["NON_FIPS", "FIPS"])
        self.assertEqual(gaps_of(result.data, "b"), "")
        self.assertIn("it assumes FIPS", gaps_of(result.data, "c"))
        self.assertIn("clusters: the saved output is paginated", result.stderr)
        self.assertIn("stray/keys: localhsm can't tell which cluster", result.stderr)

    def test_blue_green_migration_from_a_saved_inventory(self):
        blue = self.real.clusters["source"]
        estate, result = self.twin({
            **{what: self.real.lab_command("cloudhsmv2", f"describe-{what}", "--output", form).stdout
               for what, form in (("clusters", "yaml"), ("backups", "text"))},
            "typescript": saving.script(self.common), "alice/keys": saving.WHOLE["ssm-in-log"](self.alice),
            "bob/keys": saving.WHOLE["tmux-80"](self.bob)})
        self.assertEqual((result.data["complete"], result.stderr), (True, ""))
        self.assertEqual([each["what"] for each in result.data["differences"]], ["backups"])
        estate.clusters["source"] = blue
        green = estate.lab_command("up", "--hsm-type", "hsm2m.medium", "--source-backup-id",
                                   estate.newest_backup()).data["cluster-id"]
        self.assertEqual(keys_of(estate, "--cluster-id", green), self.keys)
        both = ("--source-cluster-id", blue, "--destination-cluster-id", green)
        estate.ask("key", "generate-symmetric", "aes", "--label", "late", "--key-length-bytes", "32",
                   "--cluster-id", blue, as_user=ALICE)
        estate.ask("key", "replicate", "--filter", "attr.label=late", *both, as_user=ALICE,
                   env={f"DESTINATION_{name}": value for name, value in ALICE.items()})
        self.assertTrue(estate.lab_command("compare", *both).data["equal"])
        ecdsa = ("ecdsa", "--hash-function", "sha384", "--data", "dHdpbg==", "--cluster-id")
        signed = estate.ask("crypto", "sign", *ecdsa, green, "--key-filter", "attr.label=priv", as_user=ALICE)
        estate.ask("crypto", "verify", *ecdsa, blue, "--signature", signed["signature"],
                   "--key-filter", "attr.label=pub", as_user=ALICE)

    def test_masked_label(self):
        _, result = self.twin({"log": self.text.replace('"lent"', '"***"')})
        self.assertIn("might have altered the label", result.stdout)

    def test_keys_that_an_hsm_rejects_are_skipped_and_reported(self):
        users = [lists.user("admin", "admin"), lists.user("alice", "crypto-user")]
        rsa = {"key-type": "rsa", "class": "public-key", "sensitive": False, "decrypt": False, "modulus": "0x01"}
        rejected = {"an AES key has 16, 24 or 32 bytes": {"key-length-bytes": 5},
                    "a 3DES key has 24 bytes": {"key-type": "des3", "key-length-bytes": 5},
                    "2048": {**rsa, "modulus-size-bits": 512, "public-exponent": "0x010001"},
                    "exponent": {**rsa, "modulus-size-bits": 2048, "public-exponent": "0x03"}}
        keys = [lists.key(f"0x{number:016x}", f"key{number}", **attributes)
                for number, attributes in enumerate([{}, *rejected.values(), {}], 6)]
        estate, result = self.twin(lists.collected(lists.CLUSTER, users, keys))
        self.assertEqual([key["attributes"]["label"] for key in keys_of(estate)], ["key6", "key11"])
        self.assertEqual((result.data["complete"], result.data["clusters"][0]["keys"]), (False, 2))
        gaps = {each["what"]: each["reason"] for each in result.data["differences"] if each["gap"]}
        self.assertEqual(list(gaps), [f"key {key['key-reference']}" for key in keys[1:-1]])
        for cause, reason in zip(rejected, gaps.values()):
            self.assertIn(cause, reason)

    def test_des3_keys_have_parity(self):
        estate, _ = self.twin({"clusters": lists.clusters(), "keys": [
            lists.key("0x6", "kek", wrap=True, unwrap=True),
            lists.key("0x7", "old", **{"key-type": "des3", "key-length-bytes": 24})]})
        estate.run("key_mgmt_util", "singlecmd", "loginHSM", "-u", "CU", "-s", "alice", "-p", PASSWORD,
                   "exSymKey", "-k", "7", "-w", "6", "-out", "old.key", check=True)
        self.assertEqual([bin(byte).count("1") % 2 for byte in estate.read("old.key")], [1] * 24)


if __name__ == "__main__":
    lab.main()
