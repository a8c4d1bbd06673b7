#!/usr/bin/python3
"""Tests multi-Region KMS keys, including shared properties, key states, imported key material, and deletion."""

import base64
import json
import os
import subprocess
import tempfile
import unittest

from endpoint_case import REGION as HOME, EndpointTest

WEST, TOKYO = "eu-west-1", "ap-northeast-1"
STATE, UNSUPPORTED = "KMSInvalidStateException", "UnsupportedOperationException"
WRAPPING = {"WrappingAlgorithm": "RSAES_OAEP_SHA_1", "WrappingKeySpec": "RSA_2048"}
GRANT = {"GranteePrincipal": "arn:aws:iam::111122223333:root", "Operations": ["Encrypt"]}
WAITS, READY = "PENDING_MULTI_REGION_IMPORT_AND_ROTATION", "PENDING_ROTATION"


def arn(key, region):
    return f"arn:aws:kms:{region}:111122223333:key/{key}"


class RegionsTest(EndpointTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.west, cls.tokyo = cls.client("kms", WEST), cls.client("kms", TOKYO)

    def replicated(self, *regions, **arguments):
        key, _ = self.make(MultiRegion=True, **arguments)
        for region in regions:
            self.kms.replicate_key(KeyId=key, ReplicaRegion=region)
        return key

    def describe(self, key, region=HOME):
        return self.call("DescribeKey", region, KeyId=key)["KeyMetadata"]

    def states(self, key, *regions):
        return [self.describe(key, region)["KeyState"] for region in regions]

    def assert_interoperable(self, key, sender, receiver):
        blob = sender.encrypt(KeyId=key, Plaintext=b"text")["CiphertextBlob"]
        answer = receiver.decrypt(CiphertextBlob=blob)
        self.assertEqual((b"text", arn(key, receiver.meta.region_name)), (answer["Plaintext"], answer["KeyId"]))

    def all_refused(self, text, key, region, operations):
        for operation, members in operations.items():
            with self.subTest(operation):
                self.refused(STATE, f"{arn(key, region)} {text}", self.call, operation=operation, region=region,
                             KeyId=key, **members)


class ReplicaTest(RegionsTest):
    def test_metadata(self):
        key = self.replicated(Description="first")
        self.assertRegex(key, "^mrk-[0-9a-f]{32}$")
        configuration = {"MultiRegionKeyType": "PRIMARY", "PrimaryKey": {"Arn": arn(key, HOME), "Region": HOME},
                         "ReplicaKeys": []}
        self.assertEqual(configuration, self.describe(key)["MultiRegionConfiguration"])
        self.refused("NotFoundException", f"Key '{arn(key, WEST)}' does not exist", self.west.describe_key, KeyId=key)
        answer = self.call("ReplicateKey", KeyId=key, ReplicaRegion=WEST)
        self.assertEqual(["ReplicaKeyMetadata", "ReplicaPolicy"], list(answer))
        self.assertEqual("key-default-1", json.loads(answer["ReplicaPolicy"])["Id"])
        new = answer["ReplicaKeyMetadata"]
        self.assertEqual(("Creating", False, "", True, None), tuple(map(
            new.get, ("KeyState", "Enabled", "Description", "MultiRegion", "CurrentKeyMaterialId"))))
        configuration["ReplicaKeys"] = [{"Arn": arn(key, WEST), "Region": WEST}]
        primary = self.describe(key)
        self.assertEqual(configuration, primary["MultiRegionConfiguration"])
        self.assertEqual({**configuration, "MultiRegionKeyType": "REPLICA"}, new["MultiRegionConfiguration"])
        self.assertEqual({**new, "KeyState": "Enabled", "Enabled": True,
                          "CurrentKeyMaterialId": primary["CurrentKeyMaterialId"]}, self.describe(key, WEST))

    def test_each_region_has_its_own_named_grants(self):
        def create(client):
            made = {client.create_grant(KeyId=key, Name=name, **GRANT)["GrantId"] for name in "abc"}
            self.assertCountEqual(made, [grant["GrantId"] for grant in client.list_grants(KeyId=key)["Grants"]])
            return made

        key = self.replicated(WEST)
        home, west = create(self.kms), create(self.west)
        self.assertEqual(6, len(home | west))
        for grant in home:
            self.kms.revoke_grant(KeyId=key, GrantId=grant)
        self.assertEqual((west, home), (create(self.west), create(self.kms)))

    def test_primary_and_replicas_are_interoperable(self):
        key = self.replicated(WEST, TOKYO)
        self.assert_interoperable(key, self.kms, self.west)
        self.assert_interoperable(key, self.west, self.tokyo)
        pair = self.replicated(WEST, KeySpec="ECC_NIST_P256", KeyUsage="SIGN_VERIFY")
        message = {"KeyId": pair, "Message": b"m", "SigningAlgorithm": "ECDSA_SHA_256"}
        self.assertTrue(self.kms.verify(Signature=self.west.sign(**message)["Signature"], **message)["SignatureValid"])
        self.assertEqual(*(kms.get_public_key(KeyId=pair)["PublicKey"] for kms in (self.kms, self.west)))

    def test_independent_properties_are_not_replicated(self):
        first, second = ([{"TagKey": "place", "TagValue": place}] for place in ("home", "west"))
        key = self.replicated(Tags=first)
        default = self.kms.get_key_policy(KeyId=key, PolicyName="default")["Policy"]
        policy = default.replace("key-default-1", "west")
        answer = self.kms.replicate_key(KeyId=key, ReplicaRegion=WEST, Tags=second, Policy=policy, Description="west")
        self.assertEqual((second, policy), (answer["ReplicaTags"], answer["ReplicaPolicy"]))
        self.kms.create_alias(AliasName="alias/home", TargetKeyId=key)
        self.kms.create_grant(KeyId=key, **GRANT)
        self.kms.disable_key(KeyId=key)
        for kms, expected in ((self.kms, (first, default, 1, 1, "", False)),
                              (self.west, (second, policy, 0, 0, "west", True))):
            metadata = kms.describe_key(KeyId=key)["KeyMetadata"]
            self.assertEqual(expected, (
                kms.list_resource_tags(KeyId=key)["Tags"],
                kms.get_key_policy(KeyId=key, PolicyName="default")["Policy"],
                len(kms.list_aliases(KeyId=key)["Aliases"]), len(kms.list_grants(KeyId=key)["Grants"]),
                metadata["Description"], metadata["Enabled"]))

    def test_invalid_replication_requests_are_rejected(self):
        key = self.replicated(WEST)
        replicate, move = self.kms.replicate_key, self.kms.update_primary_region
        self.refused("AlreadyExistsException", "You can create only one replica of each primary key", replicate,
                     KeyId=key, ReplicaRegion=WEST)
        self.refused("ValidationException", f"{HOME} cannot have a replica because it contains the primary.",
                     replicate, KeyId=key, ReplicaRegion=HOME)
        missing = "mrk-" + "0" * 32
        for region in ("us-gov-west-1", "no-where-1"):
            for name in key, missing:
                self.refused("ValidationException", f"Region {region} is not a valid Region or", replicate,
                             KeyId=name, ReplicaRegion=region)
            self.refused("ValidationException", "does not have a replica key", move, KeyId=key, PrimaryRegion=region)
            self.refused("NotFoundException", "does not exist", move, KeyId=missing, PrimaryRegion=region)
        self.refused("ValidationException", "at 'replicaRegion'", replicate, KeyId=key, ReplicaRegion="Tokyo")
        self.refused("MalformedPolicyDocumentException", "", replicate, KeyId=key, ReplicaRegion=TOKYO, Policy="no")
        self.refused("TagException", "reserved", replicate, KeyId=key, ReplicaRegion=TOKYO,
                     Tags=[{"TagKey": "aws:a", "TagValue": ""}])
        self.refused(UNSUPPORTED, f"{arn(key, WEST)} is not a multi-region primary key.", self.west.replicate_key,
                     KeyId=key, ReplicaRegion=TOKYO)
        self.refused("KMSInvalidStateException", f"{arn(key, WEST)} is not a multi-Region primary key.",
                     self.west.update_primary_region, KeyId=key, PrimaryRegion=WEST)
        self.refused(UNSUPPORTED, "is not a multi-region key.", replicate, KeyId=self.make()[0], ReplicaRegion=TOKYO)
        # The source is update_primary_region_non_primary_key_rejected, in AWS's aws-emulator-evaluation-suite.
        self.refused("ValidationException", f"{key} does not have a replica key in the specified Region.", move,
                     KeyId=arn(key, HOME), PrimaryRegion=TOKYO)
        self.west.disable_key(KeyId=key)
        self.refused("DisabledException", arn(key, WEST), move, KeyId=key, PrimaryRegion=WEST)
        self.kms.disable_key(KeyId=key)
        self.refused("DisabledException", arn(key, HOME), replicate, KeyId=key, ReplicaRegion=TOKYO)
        self.refused("ValidationException", "Multi-Region keys are not supported in custom key stores.",
                     self.kms.create_key, MultiRegion=True, Origin="AWS_CLOUDHSM",
                     CustomKeyStoreId="cks-0123456789abcdef0")

    def test_rotation_follows_the_primary(self):
        key = self.replicated(WEST)
        old = self.west.encrypt(KeyId=key, Plaintext=b"old")["CiphertextBlob"]
        for operation in ("EnableKeyRotation", "DisableKeyRotation", "RotateKeyOnDemand"):
            self.refused(UNSUPPORTED, f"{arn(key, WEST)} is a multi-region replica key which is not valid for "
                         f"{operation}.", self.call, operation=operation, region=WEST, KeyId=key)
        self.call("EnableKeyRotation", KeyId=key, RotationPeriodInDays=90)
        self.call("RotateKeyOnDemand", KeyId=key)
        self.kms.update_primary_region(KeyId=key, PrimaryRegion=WEST)
        self.pass_time("91d")
        self.west.replicate_key(KeyId=key, ReplicaRegion=TOKYO)
        materials = {self.describe(key, region)["CurrentKeyMaterialId"] for region in (HOME, WEST, TOKYO)}
        for region in (HOME, WEST, TOKYO):
            self.assertEqual(90, self.call("GetKeyRotationStatus", region, KeyId=key)["RotationPeriodInDays"])
            rotations = self.call("ListKeyRotations", region, KeyId=key)["Rotations"]
            self.assertEqual(["ON_DEMAND", "AUTOMATIC"], [each["RotationType"] for each in rotations])
            self.assertEqual(materials, {rotations[-1]["KeyMaterialId"]})
        self.assertEqual(b"old", self.tokyo.decrypt(CiphertextBlob=old)["Plaintext"])
        self.assert_interoperable(key, self.west, self.kms)

    def test_the_primary_is_deleted_last(self):
        tags = [{"TagKey": "a", "TagValue": "b"}]
        key = self.replicated(WEST, TOKYO, Tags=tags)
        self.kms.enable_key_rotation(KeyId=key)
        self.kms.schedule_key_deletion(KeyId=key)
        self.assertFalse(self.kms.get_key_rotation_status(KeyId=key)["KeyRotationEnabled"])
        self.kms.cancel_key_deletion(KeyId=key)
        self.assertEqual("Disabled", self.state(key))
        self.assertEqual({"KeyId": arn(key, HOME), "KeyState": "PendingReplicaDeletion", "PendingWindowInDays": 10},
                         self.call("ScheduleKeyDeletion", KeyId=key, PendingWindowInDays=10))
        self.all_refused("is pending replica deletion.", key, HOME, {
            "Encrypt": {"Plaintext": b"a"}, "EnableKey": {}, "ScheduleKeyDeletion": {},
            "ReplicateKey": {"ReplicaRegion": "us-west-2"}})
        self.west.schedule_key_deletion(KeyId=key, PendingWindowInDays=7)
        self.pass_time("40d")
        waiting = self.describe(key)
        self.assertEqual((10, None), (waiting["PendingDeletionWindowInDays"], waiting.get("DeletionDate")))
        self.assertEqual([TOKYO], [each["Region"] for each in waiting["MultiRegionConfiguration"]["ReplicaKeys"]])
        self.assertEqual(tags, self.kms.list_resource_tags(KeyId=key)["Tags"])
        self.assert_interoperable(key, self.tokyo, self.tokyo)
        last = self.call("ScheduleKeyDeletion", TOKYO, KeyId=key, PendingWindowInDays=7)["DeletionDate"]
        self.pass_time("8d")
        alone = self.describe(key)
        self.assertEqual(("PendingDeletion", None), (alone["KeyState"], alone.get("PendingDeletionWindowInDays")))
        self.assertAlmostEqual(last + 10 * 86400, alone["DeletionDate"], delta=1)
        self.pass_time("10d")
        self.refused("NotFoundException", "does not exist", self.kms.describe_key, KeyId=key)

    def test_api_log_records_calls_in_both_regions(self):
        key = self.replicated(WEST)
        self.kms.update_primary_region(KeyId=key, PrimaryRegion=WEST)
        records = self.estate.lab_command("api-log").data["Records"]
        for region, names in ((HOME, ["CreateKey", "ReplicateKey", "UpdatePrimaryRegion"]),
                              (WEST, ["CreateKey", "UpdatePrimaryRegion"])):
            self.assertCountEqual(names, [each["eventName"] for each in records
                                          if each["awsRegion"] == region and key in json.dumps(each)])

    def test_snapshot_restores_the_primary_region(self):
        key = self.replicated(WEST)
        before = self.describe(key, WEST)
        self.estate.lab_command("snapshot", "save", "replicated")
        self.kms.update_primary_region(KeyId=key, PrimaryRegion=WEST)
        self.estate.lab_command("snapshot", "load", "replicated", "--replace")
        self.assertEqual(before, self.describe(key, WEST))


class TransitionTest(RegionsTest):
    def types(self, key):
        return [self.describe(key, region)["MultiRegionConfiguration"]["MultiRegionKeyType"] for region in (HOME, WEST)]

    def test_creating_and_updating_states_with_realistic_lag(self):
        self.estate.lab_command("set", "lag", "realistic")
        key = self.replicated(WEST)
        self.assertEqual(["Enabled", "Creating"], self.states(key, HOME, WEST))
        self.all_refused("is creating.", key, WEST, {
            "Encrypt": {"Plaintext": b"a"}, "CreateGrant": GRANT, "EnableKey": {}, "DisableKey": {}})
        self.west.create_alias(AliasName="alias/early", TargetKeyId=key)
        self.pass_time("10s")
        self.kms.update_primary_region(KeyId=key, PrimaryRegion=WEST)
        self.assertEqual(["Updating", "Updating"], self.states(key, HOME, WEST))
        self.assertEqual(["REPLICA", "REPLICA"], self.types(key))
        self.all_refused("is updating.", key, WEST, {
            "EnableKey": {}, "DisableKey": {}, "ScheduleKeyDeletion": {}, "ReplicateKey": {"ReplicaRegion": TOKYO}})
        self.assert_interoperable(key, self.kms, self.west)
        self.pass_time("10s")
        self.assertEqual(["Enabled", "Enabled"], self.states(key, HOME, WEST))
        self.assertEqual(["REPLICA", "PRIMARY"], self.types(key))

    def test_on_demand_rotation_takes_time_and_survives_a_change_of_primary(self):
        def materials():
            return {self.describe(key, region)["CurrentKeyMaterialId"] for region in (HOME, WEST)}

        self.estate.lab_command("set", "lag", "realistic")
        key = self.replicated(WEST)
        self.pass_time("10s")
        old, = materials()
        for _ in range(2):
            self.call("RotateKeyOnDemand", KeyId=key)
        self.assertEqual({old}, materials())
        self.assertIn("OnDemandRotationStartDate", self.call("GetKeyRotationStatus", KeyId=key))
        self.assertEqual([], self.call("ListKeyRotations", KeyId=key)["Rotations"])
        self.kms.update_primary_region(KeyId=key, PrimaryRegion=WEST)
        self.pass_time("1m")
        rotation, = self.call("ListKeyRotations", KeyId=key)["Rotations"]
        self.assertEqual(("ON_DEMAND", {rotation["KeyMaterialId"]}), (rotation["RotationType"], materials()))
        self.assertNotIn(old, materials())
        self.assertNotIn("OnDemandRotationStartDate", self.call("GetKeyRotationStatus", KeyId=key))


class ImportTest(RegionsTest):
    def wrapped(self, key, region, material):
        parameters = self.call("GetParametersForImport", region, KeyId=key, **WRAPPING)
        with tempfile.NamedTemporaryFile() as public:
            public.write(base64.b64decode(parameters["PublicKey"]))
            public.flush()
            blob = subprocess.run(["openssl", "pkeyutl", "-encrypt", "-pubin", "-keyform", "DER", "-inkey", public.name,
                                   "-pkeyopt", "rsa_padding_mode:oaep"], input=material, capture_output=True,
                                  check=True)
        return {"KeyId": key, "ImportToken": parameters["ImportToken"], "EncryptedKeyMaterial": blob.stdout,
                "ExpirationModel": "KEY_MATERIAL_DOES_NOT_EXPIRE"}

    def bring(self, key, region, material, **more):
        members = {**self.wrapped(key, region, material), **more}
        return self.call("ImportKeyMaterial", region, **members)["KeyMaterialId"]

    def materials(self, key, region):
        listed = self.call("ListKeyRotations", region, KeyId=key, IncludeKeyMaterial="ALL_KEY_MATERIAL")["Rotations"]
        return [(each["KeyMaterialState"], each["ImportState"]) for each in listed]

    def test_each_region_imports_key_material_separately(self):
        key, material = self.replicated(Origin="EXTERNAL"), os.urandom(32)
        self.refused(STATE, "is pending import.", self.kms.replicate_key, KeyId=key, ReplicaRegion=WEST)
        at_home = self.wrapped(key, HOME, material)
        self.call("ImportKeyMaterial", **at_home)
        self.refused("ValidationException", "at 'keyMaterialDescription'", self.call, operation="ImportKeyMaterial",
                     KeyMaterialDescription="what?", **at_home)
        created = self.call("ReplicateKey", KeyId=key, ReplicaRegion=WEST)["ReplicaKeyMetadata"]["CreationDate"]
        self.assertEqual(["Enabled", "PendingImport"], self.states(key, HOME, WEST))
        self.refused("InvalidImportTokenException", "different KMS key", self.call, operation="ImportKeyMaterial",
                     region=WEST, **at_home)
        other = self.wrapped(key, WEST, os.urandom(32))
        for kind in ("NEW_KEY_MATERIAL", "EXISTING_KEY_MATERIAL"):
            self.refused("IncorrectKeyMaterialException", "of its primary key", self.call,
                         operation="ImportKeyMaterial", region=WEST, ImportType=kind, **other)
        self.bring(key, WEST, material, ExpirationModel="KEY_MATERIAL_EXPIRES", ValidTo=created + 86400)
        self.assert_interoperable(key, self.kms, self.west)
        self.kms.delete_imported_key_material(KeyId=key)
        self.assertEqual(["PendingImport", "Enabled"], self.states(key, HOME, WEST))
        self.call("ImportKeyMaterial", **at_home)
        self.pass_time("2d")
        self.assertEqual(["Enabled", "PendingImport"], self.states(key, HOME, WEST))

    def test_import_operations_in_creating_and_updating_states(self):
        key, material = self.replicated(Origin="EXTERNAL"), os.urandom(32)
        at_home = self.wrapped(key, HOME, material)
        self.call("ImportKeyMaterial", **at_home)
        self.estate.lab_command("set", "lag", "realistic")
        self.addCleanup(self.estate.lab_command, "set", "lag", "none")
        refused = {"GetParametersForImport": WRAPPING, "DeleteImportedKeyMaterial": {}}
        self.kms.replicate_key(KeyId=key, ReplicaRegion=WEST)
        self.all_refused("is creating.", key, WEST, refused)
        self.refused(STATE, "is creating.", self.call, operation="ImportKeyMaterial", region=WEST, **at_home)
        self.pass_time("10s")
        self.refused(STATE, f"{arn(key, WEST)} is pending import.", self.kms.update_primary_region, KeyId=key,
                     PrimaryRegion=WEST)
        self.bring(key, WEST, material)
        self.kms.update_primary_region(KeyId=key, PrimaryRegion=WEST)
        self.all_refused("is updating.", key, HOME, refused)
        self.call("ImportKeyMaterial", **at_home)

    def test_rotation_to_imported_material_takes_time_with_realistic_lag(self):
        key = self.replicated(Origin="EXTERNAL")
        old = self.bring(key, HOME, os.urandom(32))
        self.estate.lab_command("set", "lag", "realistic")
        self.addCleanup(self.estate.lab_command, "set", "lag", "none")
        for is_deleted in True, False:
            new = self.bring(key, HOME, os.urandom(32), ImportType="NEW_KEY_MATERIAL")
            self.call("RotateKeyOnDemand", KeyId=key)
            self.assertEqual(old, self.describe(key)["CurrentKeyMaterialId"])
            if is_deleted:
                self.call("DeleteImportedKeyMaterial", KeyId=key, KeyMaterialId=new)
            self.pass_time("1m")
            self.assertEqual(old if is_deleted else new, self.describe(key)["CurrentKeyMaterialId"])
            self.assertNotIn("OnDemandRotationStartDate", self.call("GetKeyRotationStatus", KeyId=key))

    def test_rotation_takes_ten_seconds_with_short_lag(self):
        """The source is e2e_key_rotation_and_decrypt_old_ciphertext, in AWS's aws-emulator-evaluation-suite."""
        def observe(key, region):
            current = self.describe(key, region)["CurrentKeyMaterialId"]
            blob = self.call("Encrypt", region, KeyId=key, Plaintext="dGV4dA==")["CiphertextBlob"]
            self.assertEqual(current, self.call("Decrypt", region, CiphertextBlob=blob)["KeyMaterialId"])
            listed = self.call("ListKeyRotations", region, KeyId=key, IncludeKeyMaterial="ALL_KEY_MATERIAL")
            return (current, "OnDemandRotationStartDate" in self.call("GetKeyRotationStatus", region, KeyId=key),
                    [(each["KeyMaterialState"], "RotationDate" in each) for each in listed["Rotations"]])

        generated, imported = self.replicated(WEST), self.replicated(Origin="EXTERNAL")
        self.bring(imported, HOME, os.urandom(32))
        self.bring(imported, HOME, os.urandom(32), ImportType="NEW_KEY_MATERIAL")
        self.estate.lab_command("set", "lag", "short")
        self.addCleanup(self.estate.lab_command, "set", "lag", "none")
        for key, region in (generated, WEST), (imported, HOME):
            old, _, materials = observe(key, region)
            self.call("RotateKeyOnDemand", KeyId=key)
            self.assertEqual((old, True, materials), observe(key, region))
            self.pass_time("10s")
            new, *rest = observe(key, region)
            self.assertNotEqual(old, new)
            self.assertEqual([False, [("NON_CURRENT", False), ("CURRENT", True)]], rest)

    def test_new_material_is_rejected_during_a_rotation(self):
        key, second = self.replicated(Origin="EXTERNAL"), os.urandom(32)
        self.bring(key, HOME, os.urandom(32))
        pending = self.bring(key, HOME, second, ImportType="NEW_KEY_MATERIAL")
        again = self.wrapped(key, HOME, second)
        third = {"operation": "ImportKeyMaterial", "ImportType": "NEW_KEY_MATERIAL",
                 **self.wrapped(key, HOME, os.urandom(32))}
        self.estate.lab_command("set", "lag", "short")
        self.addCleanup(self.estate.lab_command, "set", "lag", "none")
        self.call("RotateKeyOnDemand", KeyId=key)
        self.refused(STATE, f"(id: {pending}) is pending rotation.", self.call, **third)
        self.call("ImportKeyMaterial", **again)
        self.pass_time("10s")
        self.call(**third)
        self.assertEqual(["NON_CURRENT", "CURRENT", READY], [state for state, _ in self.materials(key, HOME)])

        generated = self.replicated()
        for _ in range(2):
            self.call("RotateKeyOnDemand", KeyId=generated)
        self.pass_time("10s")
        self.assertEqual(1, len(self.call("ListKeyRotations", KeyId=generated)["Rotations"]))

    def test_deleting_the_current_material_during_a_rotation(self):
        self.addCleanup(self.estate.lab_command, "set", "lag", "none")
        for lag in "short", "realistic":
            with self.subTest(lag):
                key, first = self.make(Origin="EXTERNAL")[0], os.urandom(32)
                wrapped = self.wrapped(key, HOME, first)
                current = self.call("ImportKeyMaterial", **wrapped)["KeyMaterialId"]
                blob = self.kms.encrypt(KeyId=key, Plaintext=b"text")["CiphertextBlob"]
                self.bring(key, HOME, os.urandom(32), ImportType="NEW_KEY_MATERIAL")
                self.estate.lab_command("set", "lag", lag)
                self.call("RotateKeyOnDemand", KeyId=key)
                self.assertEqual(current, self.call("DeleteImportedKeyMaterial", KeyId=key)["KeyMaterialId"])
                self.pass_time("5m")
                self.assertEqual([("NON_CURRENT", "PENDING_IMPORT"), ("CURRENT", "IMPORTED")],
                                 self.materials(key, HOME))
                self.assertEqual("PendingImport", self.state(key))
                self.call("ImportKeyMaterial", **wrapped)
                self.assertEqual(b"text", self.kms.decrypt(CiphertextBlob=blob)["Plaintext"])

    def test_rotation_requires_the_new_material_in_every_region(self):
        key, first, second = self.replicated(Origin="EXTERNAL"), os.urandom(32), os.urandom(32)
        current = ("CURRENT", "IMPORTED")
        self.bring(key, HOME, first)
        self.kms.replicate_key(KeyId=key, ReplicaRegion=WEST)
        self.bring(key, WEST, first)
        new = self.bring(key, HOME, second, ImportType="NEW_KEY_MATERIAL")
        self.assertEqual([current, (WAITS, "IMPORTED")], self.materials(key, HOME))
        self.assertEqual([current, (WAITS, "PENDING_IMPORT")], self.materials(key, WEST))
        self.assertEqual(["Enabled", "Enabled"], self.states(key, HOME, WEST))
        self.refused(STATE, "each Region", self.call, operation="RotateKeyOnDemand", KeyId=key)
        self.assertEqual(new, self.bring(key, WEST, second))
        self.assertEqual([current, (READY, "IMPORTED")], self.materials(key, HOME))

        self.call("DeleteImportedKeyMaterial", WEST, KeyId=key, KeyMaterialId=new)
        self.assertEqual([current, (WAITS, "IMPORTED")], self.materials(key, HOME))
        self.call("DeleteImportedKeyMaterial", KeyId=key, KeyMaterialId=new)
        self.assertEqual([current], self.materials(key, WEST))

        self.bring(key, HOME, second, ImportType="NEW_KEY_MATERIAL")
        self.bring(key, WEST, second, ImportType="EXISTING_KEY_MATERIAL")
        self.call("RotateKeyOnDemand", KeyId=key)
        self.assertEqual([("NON_CURRENT", "IMPORTED"), current], self.materials(key, WEST))
        self.assert_interoperable(key, self.west, self.kms)

        self.kms.replicate_key(KeyId=key, ReplicaRegion=TOKYO)
        self.bring(key, TOKYO, second)
        self.assertEqual(["PendingImport"], self.states(key, TOKYO))
        self.bring(key, TOKYO, first)
        self.assert_interoperable(key, self.tokyo, self.west)


if __name__ == "__main__":
    unittest.main(verbosity=2)
