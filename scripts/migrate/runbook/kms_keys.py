"""Finds the KMS keys that earlier runs created, so that no key is imported twice. Nothing here changes AWS KMS.

A KMS key is recognized by the saved progress, by its description, or by its tags, in that order. Either of the last two
is enough for a run in a new directory. They only identify a candidate: to_kms.py still verifies its key material.
"""

from __future__ import annotations

import re
import urllib.parse
from dataclasses import dataclass

from .aws import Aws, AwsError
from .errors import Failure, Fatal
from .keys import Key
from .plan import Plan
from .report import Report
from .state import Progress, SavedKeys
from .text import printable
from .values import Json
from .waiting import Waiter

CLUSTER_TAG, REFERENCE_TAG = "cloudhsm-cluster-id", "cloudhsm-key-reference"
DESCRIPTION = re.compile(r"CloudHSM key (?P<reference>0x[0-9a-f]+) of (?P<cluster>\S+) \((?P<identity>[0-9a-f]+)\)")
UNRELATED_KEYS = "other-kms-keys"  # A saved record of the KMS keys that this migration didn't create.
LAST_KEY = "last-kms-key"  # A saved record of the newest KMS key. Only earlier releases write it.


@dataclass(frozen=True)
class KmsKey:
    arn: str
    state: str
    spec: str
    usage: str
    description: str = ""
    has_imported_material: bool = True  # False if KMS generated the material, so that no run can have created the key.

    @property
    def is_pending_deletion(self) -> bool:
        return self.state in ("PendingDeletion", "PendingReplicaDeletion")


def read_kms_key(response: Json) -> KmsKey:
    metadata = response["KeyMetadata"]
    return KmsKey(arn=printable(metadata["Arn"].text()), state=printable(metadata["KeyState"].text()),
                  spec=printable(metadata["KeySpec"].text_or("")), usage=printable(metadata["KeyUsage"].text_or("")),
                  description=metadata["Description"].text_or(""),
                  has_imported_material=metadata["Origin"].text_or("EXTERNAL") == "EXTERNAL")


def has_code(failure: Failure, *codes: str) -> bool:
    return isinstance(failure, AwsError) and failure.code in codes


def is_throttled(failure: Failure) -> bool:
    return has_code(failure, "ThrottlingException")


class KmsKeys:
    def __init__(self, plan: Plan, aws: Aws, progress: Progress, waiter: Waiter, report: Report) -> None:
        self.saved = SavedKeys(progress, "kms")
        self.by_reference: dict[str, KmsKey] = {}  # The KMS key to use for each source key, in its state when found.
        self._original_of: dict[str, str] = {}  # The source key's reference for each recognized KMS key ARN.
        self._plan = plan
        self._aws = aws
        self._progress = progress
        self._waiter = waiter
        self._report = report

    def identifying_options(self, key: Key) -> list[str]:
        """Returns the options for create-key that let later runs, and 'localhsm verify', recognize the new key."""
        cluster_id = self._plan.source.cluster_id
        label = urllib.parse.quote(key.label, safe=" ", errors="surrogateescape")
        return ["--description",
                f"CloudHSM key {key.reference} of {cluster_id} ({self._progress.source_identity}): {label}",
                "--tags", f"TagKey={CLUSTER_TAG},TagValue={cluster_id}",
                f"TagKey={REFERENCE_TAG},TagValue={key.reference}"]

    def add(self, reference: str, kms_key: KmsKey) -> None:
        """Records a key that this run has just created."""
        self.by_reference[reference] = kms_key
        self.saved.save(reference, kms_key.arn)

    def original_of(self, kms_key: KmsKey) -> str:
        """Returns the reference of the source key that a KMS key was created for, or an empty string."""
        match = DESCRIPTION.match(kms_key.description)
        is_from_source = match is not None and match["cluster"] == self._plan.source.cluster_id
        return self._original_of.get(kms_key.arn, match["reference"] if match and is_from_source else "")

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

    def _read(self, *words: str) -> Json:
        return self._waiter.retry(lambda: self._aws.read(self._plan.destination.region, *words), is_throttled)

    def _examine(self, arn: str) -> None:
        saved_reference = self.saved.original_of.get(arn)
        try:
            kms_key = read_kms_key(self._read("kms", "describe-key", "--key-id", arn))
            reference = saved_reference or self._identify(kms_key)
        except Failure as failure:
            if has_code(failure, "AccessDeniedException", "AccessDenied") and not saved_reference:
                # A key policy can hide other people's keys.
                self._report.note("The runbook isn't allowed to read the description or tags of these KMS keys. It "
                                  "assumed that they don't belong to this migration.", printable(arn))
            elif not has_code(failure, "NotFoundException"):
                raise Fatal(f"Can't read the KMS key {printable(arn)}, which an earlier run may have created. "
                            f"{failure} To avoid duplicates, no KMS keys were created.") from None
            return
        if reference:
            self._original_of[kms_key.arn] = reference
            self._use_if_suitable(reference, kms_key)
        else:
            self._progress.append(UNRELATED_KEYS, arn)  # Later runs can then skip this key.

    def _identify(self, kms_key: KmsKey) -> str:
        """Returns the reference of the source key that the description or the tags name, or an empty string."""
        if not kms_key.has_imported_material:
            return ""
        match = DESCRIPTION.match(kms_key.description)
        if match:
            # Unlike the tags, an unedited description distinguishes a real cluster from its twins.
            is_ours = (match["cluster"], match["identity"]) == (self._plan.source.cluster_id,
                                                                self._progress.source_identity)
            return match["reference"] if is_ours else ""
        tags = {tag["TagKey"].text(): tag["TagValue"].text_or("")
                for tag in self._read("kms", "list-resource-tags", "--key-id", kms_key.arn)["Tags"].array_or_empty()}
        return tags.get(REFERENCE_TAG, "") if tags.get(CLUSTER_TAG) == self._plan.source.cluster_id else ""

    def _use_if_suitable(self, reference: str, kms_key: KmsKey) -> None:
        planned = self._plan.keys.get(reference)
        if not planned or planned.method != "kms" or kms_key.is_pending_deletion:
            return
        if (kms_key.spec, kms_key.usage) == (planned.kms_spec, planned.kms_usage):
            self.by_reference.setdefault(reference, kms_key)
        else:
            self._report.note("An earlier migration imported these keys into AWS KMS with a different key spec or key "
                              "usage. The runbook didn't reuse or change those KMS keys.",
                              f"Key {planned.key} was imported as the KMS key {kms_key.arn}, with key spec "
                              f"{kms_key.spec} and key usage {kms_key.usage}.")
