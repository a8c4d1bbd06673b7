"""Finds the KMS keys that earlier runs created, so that no key is imported twice. Nothing here changes AWS KMS.

This directory owns a KMS key if it saved the key's ARN, or if the key's tag has the random token that was saved before
create-key. A description or the other tags only identify a candidate, because anyone who can create keys can set them.
"""

from __future__ import annotations

import json
import re
import secrets
import urllib.parse
from dataclasses import dataclass
from typing import Mapping

from .aws import Aws, AwsError
from .errors import Failure, Fatal
from .keys import TAG, Key
from .ledger import KMS, Ledger, key_fingerprint
from .plan import Plan
from .report import Report
from .state import Progress, SavedKeys, digest
from .text import listing, printable
from .values import Json
from .waiting import Waiter

CLUSTER_TAG, REFERENCE_TAG = "cloudhsm-cluster-id", "cloudhsm-key-reference"
DESCRIPTION = re.compile(r"CloudHSM key (?P<reference>0x[0-9a-f]+) of (?P<cluster>\S+) \((?P<identity>[0-9a-f]+)\)")
UNRELATED_KEYS = "other-kms-keys"  # A saved record of the KMS keys that this migration didn't create.
FIRST_SEEN = "kms-first-seen"  # A saved record of when each of our KMS keys was created or recognized.
VISIBLE_SECONDS = 600  # KMS is eventually consistent, so a new KMS key can be missing for several minutes.
DELETION_SECONDS = 7 * 86400  # The shortest waiting period before KMS deletes a key.
NOT_FOUND, DENIED = "NotFoundException", ("AccessDeniedException", "AccessDenied")
DEFAULT_POLICY = """{"Statement": {"Effect": "Allow", "Action": "kms:*", "Resource": "*",
                                   "Principal": {"AWS": "arn:%s:iam::%s:root"}}}"""
LAST_KEY = "last-kms-key"  # A saved record of the newest KMS key. Only earlier releases write it.


@dataclass(frozen=True)
class KmsKey:
    arn: str
    state: str
    spec: str
    usage: str
    description: str = ""
    valid_to: str = ""  # When the key material expires, as aws prints it. Empty if it doesn't expire.
    has_imported_material: bool = True  # False if KMS generated the material, so that no run can have created the key.
    public_key: bytes = b""  # In DER. Only the inventory has it, and only for an enabled asymmetric key.

    @property
    def is_pending_deletion(self) -> bool:
        return self.state in ("PendingDeletion", "PendingReplicaDeletion")


def read_kms_key(response: Json) -> KmsKey:
    metadata = response["KeyMetadata"]
    return KmsKey(arn=printable(metadata["Arn"].text()), state=printable(metadata["KeyState"].text()),
                  spec=printable(metadata["KeySpec"].text_or("")), usage=printable(metadata["KeyUsage"].text_or("")),
                  description=metadata["Description"].text_or(""),
                  valid_to=str(metadata["ValidTo"].scalar() or ""),
                  has_imported_material=metadata["Origin"].text_or("EXTERNAL") == "EXTERNAL",
                  public_key=response["PublicKey"].binary() if response["PublicKey"].exists else b"")


def canonical(value: object, field: str = "") -> object:
    """Returns a part of a policy in a form that depends only on its meaning.

    KMS returns principals in a varying order (aws/aws-cli issue 9456), so every list is treated as a set. A list of one
    item means the same as that item, an account's root ARN means the same as its ID, and "Sid" is only a name.
    """
    if isinstance(value, dict):
        return {name: canonical(item, name) for name, item in sorted(value.items()) if name != "Sid"}
    if isinstance(value, list):
        items = {json.dumps(item): item for item in (canonical(each, field) for each in value)}
        return next(iter(items.values())) if len(items) == 1 else [items[text] for text in sorted(items)]
    root = re.fullmatch(r"arn:[\w-]+:iam::(\d{12}):root", str(value))
    return root[1] if root and field == "AWS" else value


def statements_digest(policy: str) -> str:
    return digest(json.dumps(canonical(json.loads(policy).get("Statement"))))


def quote_label(key: Key) -> str:
    return urllib.parse.quote(key.label, safe=" ", errors="surrogateescape")


def has_code(failure: Failure, *codes: str) -> bool:
    return isinstance(failure, AwsError) and failure.code in codes


def is_throttled(failure: Failure) -> bool:
    return has_code(failure, "ThrottlingException")


class KmsKeys:
    def __init__(self, plan: Plan, aws: Aws, progress: Progress, ledger: Ledger, waiter: Waiter,
                 report: Report) -> None:
        self.saved = SavedKeys(progress, "kms")
        self.by_reference: dict[str, KmsKey] = {}  # The KMS key to use for each source key, in its state when found.
        self.deleted: dict[str, str] = {}  # By reference, our KMS keys that are deleted or scheduled for deletion.
        self._original_of: dict[str, str] = {}  # The source key's reference for each recognized KMS key ARN.
        self._token_holders: dict[str, list[KmsKey]] = {}  # By reference, the KMS keys that have its request's token.
        if progress.is_rewound or "all" in ledger.repairs:  # A snapshot removes KMS keys without a waiting period.
            progress.forget(FIRST_SEEN)
        self._first_seen = {arn: int(time) for arn, time in map(str.split, progress.lines(FIRST_SEEN))}
        self._plan = plan
        self._aws = aws
        self._progress = progress
        self._ledger = ledger
        self._waiter = waiter
        self._report = report

    def identifying_options(self, key: Key) -> list[str]:
        """Returns the options for create-key that let later runs, and 'localhsm verify', recognize the new key."""
        token = self._progress.read(f"kms-request-{key.reference}") or secrets.token_hex(16)
        self._progress.save(f"kms-request-{key.reference}", token)
        cluster_id = self._plan.source.cluster_id
        return ["--description",
                f"CloudHSM key {key.reference} of {cluster_id} ({self._progress.source_identity}): {quote_label(key)}",
                "--tags", f"TagKey={CLUSTER_TAG},TagValue={cluster_id}",
                f"TagKey={REFERENCE_TAG},TagValue={key.reference}", f"TagKey={TAG},TagValue={token}"]

    def add(self, reference: str, kms_key: KmsKey) -> None:
        """Records a key that this directory has created, and discards the token, which others can now copy."""
        self.by_reference[reference] = kms_key
        if kms_key.arn not in self._first_seen:
            self._first_seen[kms_key.arn] = self._waiter.now()
            self._progress.append(FIRST_SEEN, f"{kms_key.arn} {self._first_seen[kms_key.arn]}")
        self.saved.save(reference, kms_key.arn)
        self._ledger.finish(KMS)
        self._progress.forget(f"kms-request-{reference}")

    def describe(self, arn: str) -> KmsKey:
        return read_kms_key(self._read_key(arn, "describe-key"))

    def _read_key(self, arn: str, operation: str, *options: str) -> Json:
        """Waits for a new KMS key to become visible. Passes on NotFoundException only if it can mean a deletion."""
        while True:
            try:
                return self._read("kms", operation, "--key-id", arn, *options)
            except Failure as failure:
                age = self._waiter.now() - self._first_seen.get(arn, 0) if has_code(failure, NOT_FOUND) else -1
                if not 0 <= age < DELETION_SECONDS:
                    raise
            if age >= VISIBLE_SECONDS:
                raise Failure("AWS KMS doesn't show the KMS key. That key existed less than 7 days ago, so it can't "
                              "have been deleted yet. Wait a few minutes, and run the same command again.")
            self._report.say(f"Waiting for AWS KMS to show the new KMS key {arn}.")
            self._waiter.pause(60)

    def check_policy(self, arn: str, sent: str, is_accepted: bool = False) -> None:
        """Fails if someone has replaced the key policy. With is_accepted, the current policy becomes the reference.

        KMS rewrites some principals, so the reference is the policy that was read just after create-key. If a run
        stopped before it could read that policy, it must be equivalent to the one that was sent, or to the default.
        """
        record = f"kms-policy-read-{digest(arn)[:32]}"
        if is_accepted:
            self._progress.forget(record)
        advice = f"Check that key's policy. To import the key under the current policy, pass --adopt {arn}."
        try:
            text = self._read_key(arn, "get-key-policy", "--policy-name", "default")["Policy"].text()
        except Failure as failure:
            if not has_code(failure, *DENIED):
                raise
            if self._progress.exists(record):
                raise Failure(f"The runbook is no longer allowed to read the policy of {arn}. {advice}") from None
            self._report.announce("Warning: The runbook isn't allowed to call kms:GetKeyPolicy, so it can't confirm "
                                  "that the KMS keys have the key policy in the terms. Check their policies yourself.")
            return
        actual = statements_digest(text)
        if self._progress.read(record) not in (actual, digest(text)):  # Release 0.7.0 saved a digest of the text.
            expected = sent or DEFAULT_POLICY % (arn.split(":")[1], arn.split(":")[4])
            if not is_accepted and actual != statements_digest(expected):
                raise Failure(f"The KMS key {arn} doesn't have the key policy that it was created with. {advice}")
            self._progress.save(record, actual)

    def original_of(self, kms_key: KmsKey) -> str:
        """Returns the reference of the source key that a KMS key was created for, or an empty string."""
        match = DESCRIPTION.match(kms_key.description)
        is_from_source = match is not None and match["cluster"] == self._plan.source.cluster_id
        return self._original_of.get(kms_key.arn, match["reference"] if match and is_from_source else "")

    def may_hold(self, kms_key: KmsKey, key: Key | None) -> bool:
        """Returns false if a KMS key that names a secret key's reference appears to hold an earlier key that had it.

        KMS shows no key check value, so this compares the recorded one, or else the label in the description.
        """
        if not key or key.key_class != "secret-key":
            return True
        recorded = self._ledger.recorded_fingerprint(key.reference, kms_key.arn)
        if recorded and key.has_check_value:
            return recorded == key_fingerprint(key, kms_key.spec)
        is_described = DESCRIPTION.match(kms_key.description)
        return not key.was_never_wrapped and (
            not is_described or kms_key.description.partition("): ")[2] == quote_label(key))

    def find_imports(self, finished: Mapping[str, str]) -> list[tuple[str, KmsKey]]:
        """Returns the KMS keys that have material, each with its original's reference. Unlike find_earlier_keys, this
        method saves nothing, so the preflight can call it. finished maps references to the ARNs of verified imports."""
        listed = {entry["KeyArn"].text() for entry in self._read("kms", "list-keys")["Keys"].array()}
        usable = {}
        for arn in sorted(listed.difference(self._progress.lines(UNRELATED_KEYS)).union(finished.values())):
            try:
                kms_key = self.describe(arn)
            except Failure as failure:
                if not has_code(failure, NOT_FOUND, *DENIED):
                    raise
            else:
                if kms_key.state != "PendingImport" and not kms_key.is_pending_deletion:
                    usable[arn] = kms_key
        return [*((self.saved.original_of.get(arn) or self.original_of(each), each) for arn, each in usable.items()),
                *((reference, usable[arn]) for reference, arn in finished.items() if arn in usable)]

    def find_earlier_keys(self) -> None:
        self._report.say(f"Searching Region {self._plan.destination.region} for KMS keys that earlier runs created.")
        try:
            listed = [entry["KeyArn"].text() for entry in self._read("kms", "list-keys")["Keys"].array()]
        except Failure as failure:
            raise Fatal("The runbook can't list the existing KMS keys, so it didn't create any new ones. "
                        f"{failure}") from None
        unrelated = set(self._progress.lines(UNRELATED_KEYS))
        # The list is eventually consistent, so it can be missing keys that an earlier run has just created.
        for arn in dict.fromkeys([*listed, *self.saved.original_of, *self._progress.lines(LAST_KEY)]):
            if arn.startswith("arn:") and arn not in unrelated:
                self._examine(arn)
        for reference, holders in self._token_holders.items():
            self._claim_by_token(reference, holders)

    def _claim_by_token(self, reference: str, holders: list[KmsKey]) -> None:
        """Tags can be copied, so a token proves ownership only if a single KMS key has it."""
        if any(self._ledger.owns(holder.arn) for holder in holders):
            return
        if len(holders) > 1:
            raise Fatal(f"Several KMS keys have the tag that an earlier run chose for key {reference}: "
                        f"{listing(holder.arn for holder in holders)}. Look up their CreateKey events in CloudTrail, "
                        "and pass --adopt with the ARN of the KMS key that the runbook created.")
        self._ledger.claim(holders[0].arn)
        self._use_if_suitable(reference, holders[0])

    def _read(self, *words: str) -> Json:
        return self._waiter.retry(lambda: self._aws.read(self._plan.destination.region, *words), is_throttled)

    def _examine(self, arn: str) -> None:
        saved_reference = self.saved.original_of.get(arn)

        def identify() -> tuple[KmsKey, str, bool]:
            found = self.describe(arn)
            return (found, saved_reference, True) if saved_reference else (found, *self._identify(found))

        try:
            # A run that was killed during create-key has no record of its KMS key, which may not be visible yet.
            kms_key, reference, is_own = self._waiter.retry(
                identify, lambda failure: not saved_reference and has_code(failure, NOT_FOUND))
        except Failure as failure:
            if has_code(failure, *DENIED) and not saved_reference:
                # A key policy can hide other people's keys.
                self._report.note("The runbook isn't allowed to read the description or tags of these KMS keys. It "
                                  "assumed that they don't belong to this migration.", printable(arn))
            elif not has_code(failure, NOT_FOUND):
                raise Fatal(f"Can't read the KMS key {printable(arn)}, which an earlier run may have created. "
                            f"{failure} To avoid duplicates, no KMS keys were created.") from None
            elif saved_reference and not self._progress.is_rewound:
                self.deleted[saved_reference] = arn
            return
        if reference:
            self._original_of[kms_key.arn] = reference
            if is_own:
                self._ledger.claim(arn)
            self._use_if_suitable(reference, kms_key)
        else:
            self._progress.append(UNRELATED_KEYS, arn)  # Later runs can then skip this key.

    def _identify(self, kms_key: KmsKey) -> tuple[str, bool]:
        """Returns the reference that the description or the tags name, if any, and whether the marker proves that
        we own the KMS key. A key that has our token is only set aside for _claim_by_token."""
        match = DESCRIPTION.match(kms_key.description)
        # Unlike the tags, an unedited description distinguishes a real cluster from its twins.
        if not kms_key.has_imported_material or match and (match["cluster"], match["identity"]) != (
                self._plan.source.cluster_id, self._progress.source_identity):
            return "", False
        tags = {tag["TagKey"].text(): tag["TagValue"].text_or("")
                for tag in self._read("kms", "list-resource-tags", "--key-id", kms_key.arn)["Tags"].array_or_empty()}
        tagged = tags.get(REFERENCE_TAG, "") if tags.get(CLUSTER_TAG) == self._plan.source.cluster_id else ""
        reference = match["reference"] if match else tagged
        if reference not in self._plan.keys:
            return reference, False
        if TAG not in tags:
            return reference, match is not None and self._progress.has_earlier_release
        if tags[TAG] == self._progress.read(f"kms-request-{reference}"):
            self._token_holders.setdefault(reference, []).append(kms_key)
        return reference, False

    def _preference(self, kms_key: KmsKey) -> tuple[bool, bool, str]:
        """Ranks the KMS keys of one source key, so that the choice doesn't depend on the order of 'list-keys'."""
        return self._ledger.owns(kms_key.arn), kms_key.state == "Enabled", kms_key.arn

    def _use_if_suitable(self, reference: str, kms_key: KmsKey) -> None:
        planned = self._plan.keys.get(reference)
        if not planned or planned.method != "kms":
            return
        is_suitable = (kms_key.spec, kms_key.usage) == (planned.kms_spec, planned.kms_usage)
        if kms_key.is_pending_deletion:
            if is_suitable and self._ledger.owns(kms_key.arn):
                self.deleted[reference] = kms_key.arn
        elif is_suitable:
            self.by_reference[reference] = max(kms_key, self.by_reference.get(reference, kms_key), key=self._preference)
        else:
            self._report.note("An earlier migration imported these keys into AWS KMS with a different key spec or key "
                              "usage. The runbook didn't reuse or change those KMS keys.",
                              f"Key {planned.key} was imported as the KMS key {kms_key.arn}, with key spec "
                              f"{kms_key.spec} and key usage {kms_key.usage}.")
