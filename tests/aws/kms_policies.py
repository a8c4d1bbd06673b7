#!/usr/bin/python3
"""Tests key policy validation. Only strict mode checks that the simulated caller can still change a policy."""

import json
import unittest

import namespaces
import sharing
from endpoint_case import ARN, EndpointTest

ACCOUNT = "111122223333"
IAM = f"arn:aws:iam::{ACCOUNT}:"
LOCKOUT = "The new key policy will not allow you to update the key policy in the future."
NO_PRINCIPAL = "Policy contains a statement with no principal."
BAD_PRINCIPAL = "Policy contains a statement with one or more invalid principals."


def allow(**changes):
    """Returns the default policy statement with the given changes. A value of None removes that element."""
    statement = {"Effect": "Allow", "Principal": {"AWS": IAM + "root"}, "Action": "kms:*", "Resource": "*", **changes}
    return {name: value for name, value in statement.items() if value is not None}


def deny(**changes):
    return allow(**{"Effect": "Deny", "Principal": "*", **changes})


def policy(*statements):
    return {"Version": "2012-10-17", "Statement": list(statements)}


GOOD = [
    {"Statement": allow()},
    {"Id": "key", **policy(allow(Sid="Enable IAM User Permissions"), allow(Sid=""))},
    *(policy(allow(Principal=who)) for who in (
        "*", {"AWS": "*"}, {"AWS": ACCOUNT}, {"AWS": [IAM + "role/path/app", IAM + "user/admin"]})),
    *(policy(allow(Action=action)) for action in ("*", ["kms:Create*", "kms:Put*"], "KMS:putkeypolic?")),
    policy(allow(Action=None, NotAction="kms:Decrypt", Resource=[ARN + "key/*"])),
    policy(allow(), allow(Action=None), allow(Resource=None)),
    policy(allow(), allow(Principal={"Service": ["logs.us-east-1.amazonaws.com"], "AWS": "444455556666"},
                          Condition={"Bool": {"kms:GrantIsForAWSResource": True}})),
    policy(allow(Principal="*", Condition={"StringEquals": {"kms:CallerAccount": ACCOUNT}})),
    policy(allow(Condition={"IpAddress": {"aws:SourceIp": "192.0.2.0/24"}})),
    policy(allow(), allow(Principal={"AWS": "AROADBQP57FF2AEXAMPLE"})),
    policy(allow(), deny(Resource=ARN + "key/other")),
    policy(allow(), deny(Action="kms:ScheduleKeyDeletion")),
    policy(allow(), deny(Principal=None, NotPrincipal={"AWS": [IAM + "root", IAM + "user/admin"]})),
    policy(allow(), deny(Condition={"Bool": {"aws:SecureTransport": "false"}})),
    policy(allow(), deny(Condition={"ArnNotLike": {"aws:PrincipalArn": IAM + "user/*"}})),
    policy(allow(), deny(Condition={"StringNotEquals": {"aws:PrincipalOrgID": "o-1"}})),
    policy(allow(), deny(Condition={"ForAnyValue:StringNotEquals": {"kms:EncryptionContextKeys": "a"}})),
]

LOCKING_EVERYONE = [
    policy(allow(Principal={"Service": "logs.amazonaws.com"})),
    policy(allow(Principal={"Service": "logs.amazonaws.com", "AWS": []})),
    policy(allow(Action=["kms:Get*", "kms:Decrypt"])),
    policy(allow(Action=None, NotAction="kms:Put*")),
    policy(allow(Action=None)),
    policy(allow(Resource=None), allow(Action="kms:Decrypt")),
    policy(allow(), deny()),
    policy(deny(Principal={"AWS": ["*"]}, Action=None, NotAction="kms:Decrypt", Condition={}), allow()),
]

LOCKING_THE_CALLER = [
    *(policy(allow(Principal={"AWS": who})) for who in ("444455556666", IAM + "role/app", "AIDACKCEVSQ6C2EXAMPLE")),
    policy(allow(Resource=ARN + "key/other")),
    policy(allow(Condition={"StringEquals": {"kms:ViaService": "s3.us-east-1.amazonaws.com"}})),
    policy(allow(Principal="*", Condition={"StringEquals": {"kms:CallerAccount": "444455556666"}})),
    policy(deny(Principal={"AWS": ACCOUNT}, Action=None, NotAction="kms:Decrypt"), allow()),
    policy(allow(), deny(Principal=None, NotPrincipal={"AWS": IAM + "role/app"})),
    policy(allow(), deny(Condition={"StringNotLike": {"aws:PrincipalArn": IAM + "role/*"}})),
    policy(allow(), deny(Condition={"Null": {"kms:ViaService": "true"}})),
]

MALFORMED = [
    ({}, None),
    (policy(), None),
    (policy("text"), "not an object"),
    ({**policy(allow()), "Version": "2020-01-01"}, "an invalid Version"),
    (policy(allow(Effect=None)), "no Effect"),
    (policy(allow(Effect="allow")), "an invalid Effect"),
    (policy(allow(Actions="kms:*")), "the unknown element Actions"),
    (policy(allow(Resource=None)), "Missing required field Resource"),
    (policy(allow(Action=[1])), "an invalid Action"),
    (policy(allow(NotAction="kms:Decrypt")), "its negation"),
    *((policy(allow(Condition={operator: {"aws:username": "admin"}})), "an invalid Condition")
      for operator in ("StringIs", "stringequals")),
    *((policy(allow(), allow(Principal=who)), NO_PRINCIPAL) for who in (None, {}, {"AWS": []})),
    *((policy(allow(), allow(Principal=who)), BAD_PRINCIPAL) for who in (
        IAM + "root", {"User": "admin"}, {"Service": "*"}, *({"AWS": name} for name in (
            "", 1, "admin", "1234", "AROA", "arn:aws:iam:::root", IAM + "role/*", IAM + "group/all", IAM + "user/",
            f"arn:aws-cn:iam::{ACCOUNT}:root")))),
]


class PolicyTest(EndpointTest):
    def calls(self, strict):
        """Turns strict mode on or off, and returns functions that call CreateKey and PutKeyPolicy.

        Both functions accept the Policy and BypassPolicyLockoutSafetyCheck arguments.
        """
        self.estate.lab_command("set", "strict", strict)
        key, _ = self.make()
        return self.kms.create_key, lambda **more: self.kms.put_key_policy(KeyId=key, PolicyName="default", **more)

    def test_valid_policies_are_accepted(self):
        for call in self.calls("on"):
            for document in GOOD:
                with self.subTest(document):
                    call(Policy=json.dumps(document))

    def check_lockouts(self, strict, documents):
        for call in self.calls(strict):
            for document in documents:
                with self.subTest(document):
                    self.refused("MalformedPolicyDocumentException", LOCKOUT, call, Policy=json.dumps(document))
            call(Policy=json.dumps(documents[0]), BypassPolicyLockoutSafetyCheck=True)

    def test_policy_that_nobody_can_change_is_rejected_unless_bypassed(self):
        self.check_lockouts("off", LOCKING_EVERYONE)

    def test_only_strict_mode_rejects_a_policy_that_locks_out_the_caller(self):
        _, put = self.calls("off")
        for document in LOCKING_THE_CALLER:
            with self.subTest(document):
                put(Policy=json.dumps(document))
        self.check_lockouts("on", LOCKING_THE_CALLER)

    def test_malformed_policies_are_rejected(self):
        for call in self.calls("off"):
            for document, text in MALFORMED:
                with self.subTest(document):
                    self.refused("MalformedPolicyDocumentException", text, call, Policy=json.dumps(document),
                                 BypassPolicyLockoutSafetyCheck=True)

    def test_replica_lockout_check_uses_the_replica_region(self):
        self.calls("on")
        replica = {"KeyId": self.make(MultiRegion=True)[0], "ReplicaRegion": "eu-west-1"}
        here, there = (json.dumps(policy(allow(Resource=ARN.replace("us-east-1", region) + "key/*")))
                       for region in ("us-east-1", "eu-west-1"))
        self.refused("MalformedPolicyDocumentException", LOCKOUT, self.kms.replicate_key, **replica, Policy=here)
        self.assertEqual(there, self.kms.replicate_key(**replica, Policy=there)["ReplicaPolicy"])

    def test_characters_beyond_latin_1_are_rejected(self):
        last, beyond = (json.dumps({"Id": text, **policy(allow())}, ensure_ascii=False) for text in "\u00ff\u0100")
        for call in self.calls("off"):
            call(Policy=last)
            self.refused("ValidationException", "'policy'", call, Policy=beyond)

    def test_the_quota_ignores_whitespace_and_counts_a_root_arn_as_an_account_id(self):
        def document(length, root=IAM + "root"):
            return {"Id": "\u00e9 " + "x" * length, **policy(allow(Principal={"AWS": root}))}

        room = 32768 - len(json.dumps(document(0, ACCOUNT), separators=(",", ":"), ensure_ascii=False))
        for call in self.calls("off"):
            call(Policy=json.dumps(document(room), indent=8, ensure_ascii=False).ljust(131072))
            self.refused("LimitExceededException", "Keys support only policies up to 32768 characters long in this "
                         "region. The supplied policy was 32769 characters long.", call,
                         Policy=json.dumps(document(room + 1), indent=8, ensure_ascii=False))

    def test_a_missing_key_is_reported_before_an_invalid_policy_name(self):
        for operation in "GetKeyPolicy", "PutKeyPolicy":
            self.refused("NotFoundException", "does not exist", self.call, operation=operation, PolicyName="other",
                         KeyId="mrk-" + "0" * 32, Policy=json.dumps(GOOD[0]))

    def test_an_assumed_role_needs_a_session(self):
        def naming(resource):
            return json.dumps(policy(allow(), allow(Principal={"AWS": f"arn:aws:sts::{ACCOUNT}:{resource}"})))

        for call in self.calls("off"):
            call(Policy=naming("assumed-role/app/job"))
            for resource in "assumed-role/app", "assumed-role/app/":
                self.refused("InvalidArnException", "An ARN in the specified key policy is invalid.", call,
                             Policy=naming(resource))

    def test_the_order_of_principals_varies_by_default(self):
        self.calls("off")
        names = [IAM + "root", IAM + "role/app"]
        key, _ = self.make(Policy=json.dumps(policy(allow(Principal={"AWS": names}))))
        self.assertEqual([policy(allow(Principal={"AWS": order})) for order in (names[::-1], names)],
                         [json.loads(self.call("GetKeyPolicy", KeyId=key)["Policy"]) for _ in range(2)])

    def test_a_reordered_policy_can_be_put_again(self):
        self.calls("off")
        names = [IAM + "root", IAM + "role/app"]
        # Indenting the second policy would make it longer than a request allows.
        for values, start in (["\u00e9", "\u0141", "\u2013", "\U0001f511", "\\u0141"], ""), ([""] * 10000, "\n"):
            def naming(order, values=values):
                return policy(allow(), allow(Principal={"AWS": order}, Condition={"StringEquals": {"a:b": values}}))

            key, _ = self.make(Policy=start + json.dumps(naming(names)))
            for order in names[::-1], names:
                text = self.call("GetKeyPolicy", KeyId=key)["Policy"]
                self.call("PutKeyPolicy", KeyId=key, Policy=text)
                self.assertEqual(naming(order), json.loads(text))

    @sharing.local_only("a read-only mount doesn't affect the database")
    def test_a_read_only_estate_returns_the_principals_in_their_stored_order(self):
        if "root" not in namespaces.WITH_MOUNTS:
            self.skipTest("user namespaces cannot be created here")
        estate, stored = self.lab.estate("none"), policy(allow(Principal={"AWS": [IAM + "root", IAM + "role/app"]}))
        key = estate.lab_command("kms", "create-key", "--policy", json.dumps(stored)).answer["KeyMetadata"]["KeyId"]
        result = estate.run(*namespaces.AS_ROOT, "--mount", "sh", "-ec", 'mount --bind -o ro "$0" "$0"; exec "$@"',
                            estate.home, "localhsm", "kms", "get-key-policy", "--key-id", key, check=True)
        self.assertEqual(stored, json.loads(result.answer["Policy"]))

    def test_the_default_policy_can_be_put_again(self):
        self.calls("on")
        for region in "us-east-1", "us-gov-west-1", "cn-north-1":
            kms = self.client("kms", region)
            name = {"KeyId": kms.create_key()["KeyMetadata"]["Arn"], "PolicyName": "default"}
            kms.put_key_policy(**name, Policy=kms.get_key_policy(**name)["Policy"])


class CallerTest(EndpointTest):
    STS = f"arn:aws:sts::{ACCOUNT}:"
    # Each tuple contains the configured caller ARN, the ARN that STS returns, the identity type in the API log, the
    # value of aws:PrincipalType, and the policy principals that match the caller.
    CALLERS = [
        (IAM + "role/ci/deploy", STS + "assumed-role/deploy/localhsm", "AssumedRole", "AssumedRole",
         [IAM + "role/ci/deploy", STS + "assumed-role/deploy/localhsm"]),
        (STS + "assumed-role/deploy/job", STS + "assumed-role/deploy/job", "AssumedRole", "AssumedRole",
         [IAM + "role/ci/deploy", IAM + "role/deploy", STS + "assumed-role/deploy/job"]),
        (STS + "user/moto", STS + "user/moto", "IAMUser", "User", [STS + "user/moto"]),
        (IAM + "root", IAM + "root", "Root", "Account", []),
        (IAM + "user/admin", IAM + "user/admin", "IAMUser", "User", [IAM + "user/admin"]),
    ]

    def put(self, **changes):
        self.kms.put_key_policy(KeyId=self.key, PolicyName="default", Policy=json.dumps(policy(allow(**changes))))

    def test_sts_api_log_and_lockout_check_use_the_configured_caller(self):
        self.estate.lab_command("set", "strict", "on")
        self.key, arn = self.make()
        everybody = {name for *_, names in self.CALLERS for name in names} | {IAM + "role/redeploy"}
        for caller, shown, in_trail, in_conditions, names in self.CALLERS:
            with self.subTest(caller):
                self.estate.lab_command("set", "caller", "--arn", caller)
                for name in sorted(everybody - set(names)):
                    self.refused("MalformedPolicyDocumentException", BAD_PRINCIPAL if "moto" in name else LOCKOUT,
                                 self.put, Principal={"AWS": name})
                for name in names:
                    self.put(Principal={"AWS": name})
                self.put(Condition={"StringEquals": {"aws:PrincipalType": in_conditions}})
                self.refused("AccessDeniedException", f"User: {shown} is", self.kms.describe_key,
                             KeyId=arn.replace(ACCOUNT, "444455556666"))
                identity = self.client("sts").get_caller_identity()
                logged = self.estate.lab_command("api-log", "--limit", "1").data["Records"][0]["userIdentity"]
                self.assertEqual((shown, shown, identity["UserId"], in_trail),
                                 (identity["Arn"], logged["arn"], logged["principalId"], logged["type"]))

    def test_a_role_in_conditions_and_in_another_partition(self):
        self.estate.lab_command("set", "strict", "on")
        self.estate.lab_command("set", "caller", "--arn", IAM + "role/deploy")
        self.key, _ = self.make()
        self.put(Condition={"ArnEquals": {"aws:PrincipalArn": IAM + "role/deploy"}, "Null": {"aws:username": "true"}})
        self.assertEqual(f"arn:aws-cn:sts::{ACCOUNT}:assumed-role/deploy/localhsm",
                         self.client("sts", "cn-north-1").get_caller_identity()["Arn"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
