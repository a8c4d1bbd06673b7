"""Imports the keys of a cluster into AWS KMS keys. The source keeps all of its users and keys.

This method can make the following changes.

In AWS KMS, for each secret key and each private key:

    create-key                  Creates a KMS key without key material, unless an earlier run did (kms_keys.py).
    get-parameters-for-import   Obtains an import token and a public wrapping key.
    import-key-material         Imports the wrapped key. A secret key is imported twice, which verifies it.

On the source, for each import:

    key import pem              Imports KMS's public wrapping key as a temporary key.
    key set-attribute           Marks that temporary key as trusted, if the key to migrate has wrap-with-trusted=true.
                                The mark is removed before the temporary key is deleted.
    quorum token-sign generate  Requests approvals, if the key to migrate requires them.
    key wrap                    Exports the key, encrypted so that only KMS can decrypt it.
    key delete                  Deletes the temporary key, and any that an earlier run left (temporary.py).

The runbook never deletes or disables a KMS key. It imports only into KMS keys that this directory created or that
--adopt names. It doesn't change when material expires, and restores deleted material only if --repair names the key.
It also needs --repair to replace a KMS key that someone has deleted or scheduled for deletion.
"""

from __future__ import annotations

import contextlib
import dataclasses
import json
import re
import textwrap
from typing import Collection, Sequence

from .copying import CopyingRoute
from .der import public_key_der
from .errors import Failure, Interrupted, NotSent
from .gate import Precondition
from .keys import Key
from .kms_keys import KmsKey, KmsKeys, has_code, is_throttled, read_kms_key
from .ledger import key_item
from .outcomes import EarlierCopy, Outcome, unmigrated_outcome
from .plan import PlannedKey
from .preflight import check_read_permission
from .report import Level
from .results import EARLIER_RUN, EARLIER_SECOND_IMPORT, MIGRATED, PENDING, PUBLIC_KEY, SECOND_IMPORT, Row
from .route import Setup
from .state import SavedKeys, digest
from .temporary import TemporaryKey
from .terms import Lines
from .values import Json
from .wrapping import OAEP, check_wrappable, describe_transport_key

EARLIER_PROOFS = {SECOND_IMPORT: EARLIER_SECOND_IMPORT}
IMPORTED = "imported"  # A saved record of the KMS keys that have received their material.
NEW_KEY_ARN = "NEW-KEY-ARN"  # In a dry run, this stands for the ARN of every KMS key that would be created.
FOREIGN_KEY = "This directory didn't create the KMS key, so someone else may control it."


def is_temporary(failure: Failure) -> bool:
    """KMS is eventually consistent, so a new key or its new material may not be visible yet."""
    return isinstance(failure, NotSent) or has_code(failure, "NotFoundException", "KMSInvalidStateException",
                                                    "ThrottlingException")


class Route(CopyingRoute):
    key_methods = ("kms",)
    steps = ("create KMS keys, and import the keys by wrapping them with temporary keys, which the runbook creates on "
             "the source and then deletes, without changing this host's client configuration")

    def __init__(self, setup: Setup) -> None:
        super().__init__(setup)
        self._region = self.plan.destination.region
        self._kms_keys = KmsKeys(self.plan, self.aws, self.progress, self.ledger, self.waiter, self.report)
        self._policy = ""  # The JSON text of --key-policy.
        self._imported = {*self.progress.lines(IMPORTED),  # Earlier releases recorded only verified imports.
                          *(saved.new_reference for saved in self.saved_keys().by_reference.values() if saved.proof)}

    def destination_name(self) -> str:
        return "AWS KMS"

    def destination_id(self) -> str:
        return f"kms-{self._region}"

    def own_terms(self) -> Lines:
        yield "Destination", f"AWS KMS in {self._region}"
        if not self._policy:
            yield "Key policy", "the default, which lets the account's IAM policies give anyone full access to the keys"
            return
        yield "Key policy", f"SHA-256 {digest(suffix=self.terms.kept['key_policy'].encode())}"
        statements = json.loads(self._policy)["Statement"]
        for statement in statements if isinstance(statements, list) else [statements]:
            yield "Key policy", json.dumps(statement, ensure_ascii=False)

    def saved_keys(self) -> SavedKeys:
        return self._kms_keys.saved

    def accepted_options(self) -> Collection[str]:
        return "--key-policy", "--repair"

    def collect_options(self) -> list[str]:
        return ["--kms", self._region]

    def tolerates_drift(self, row: Row) -> bool:
        return super().tolerates_drift(row) or self._is_edited_public_key(row)

    def aws_commands(self) -> list[str]:
        return ["kms create-key --origin EXTERNAL --key-spec RSA_2048 --key-usage SIGN_VERIFY --description TEXT "
                "--tags TagKey=KEY,TagValue=VALUE --policy JSON",
                "kms get-parameters-for-import --key-id ID --wrapping-algorithm RSAES_OAEP_SHA_256 "
                "--wrapping-key-spec RSA_2048",
                "kms import-key-material --key-id ID --encrypted-key-material DATA --import-token DATA "
                "--expiration-model KEY_MATERIAL_EXPIRES --valid-to 2030-01-01T00:00:00Z",
                "kms get-public-key --key-id ID",
                "kms get-key-policy --key-id ID --policy-name default",
                "kms list-resource-tags --key-id ID"]

    def check_planned_work(self) -> None:
        super().check_planned_work()
        try:
            if self.terms.kept["key_policy"]:
                policy = Json.parse(self.terms.kept["key_policy"], "The file")
                if not policy["Statement"].is_set:
                    raise Failure("The policy has no 'Statement' element.")
                self._policy = re.sub(r"\n *", "", policy.dump())
        except Failure as failure:
            self.report.finding(Level.STOP, f"Can't use the key policy that you passed to --key-policy. {failure}")
        if self.terms.are_unknown and any(self.progress.read(record.name) not in (None, digest(self._policy))
                                          for record in self.progress.directory.glob("kms-policy-0x*")):
            self.report.finding(Level.STOP, "An earlier release started this migration with another key policy. Pass "
                                "the same --key-policy as before, or none if that run had none. To use another policy "
                                "for the remaining keys, pass --new-terms.")

    def find_earlier_copies(self, keys: Sequence[PlannedKey]) -> Collection[str]:
        unmovable = {planned.key.reference for planned in keys if planned.is_unmovable}
        finished = self.ledger.finished_copies(self.destination_id())
        imports = self._kms_keys.find_imports(finished) if unmovable else []
        return {reference for reference, kms_key in imports
                if reference in unmovable and self._may_hold(kms_key, reference)}

    def _may_hold(self, kms_key: KmsKey, reference: str) -> bool:
        return reference in self.source_check.replaced or self._kms_keys.may_hold(kms_key,
                                                                                  self.source.find_key(reference))

    def check_permissions(self) -> None:
        check_read_permission(self.aws, self._region, ["kms", "list-keys", "--max-items", "1"], "kms:ListKeys",
                              Level.STOP, self.report)
        super().check_permissions()

    # The migration

    def migrate(self) -> None:
        self.remove_temporary_keys()  # A killed run may have left some.
        self._kms_keys.find_earlier_keys()
        self.for_each_owner(self.key_methods, self._migrate_keys)
        self.results.each(self.results.having(PENDING), self._follow_private_key)
        self.report.note("Keep the source cluster. You can't export the imported keys from AWS KMS. AWS KMS also can't "
                         "decrypt data that you encrypted with an AES key in the cluster.")

    def _migrate_keys(self, owner: str, rows: Sequence[Row]) -> None:
        self.source_check.check_keys_of(self.source.account(owner))
        self.results.each(rows, self._migrate_key, percent=100)

    def _migrate_key(self, row: Row) -> None:
        private_key = self.plan.keys[row.reference].private_key
        drift, finished = self.source_check.drift.get(row.reference), self.ledger.finished(key_item(row.reference))
        if finished and not (drift and drift.is_another_key):
            # KMS has only the key material, so an import stays valid if the source key is deleted or edited.
            row.new_reference = finished.new_reference
            row.proof = EARLIER_RUN if drift else EARLIER_PROOFS.get(finished.proof, finished.proof)
            if self._settle_finished_key(row, drift.message if drift else ""):
                return
            row.new_reference = row.proof = ""
            self.ledger.reopen(key_item(row.reference))
        if self._is_edited_public_key(row):
            return
        key = self.source_check.require_as_planned(row.reference)
        if not private_key:  # A public key has no KMS key of its own: see _follow_private_key.
            self._import_and_verify(row, key)

    def _is_edited_public_key(self, row: Row) -> bool:
        """Returns true for a public key that was edited or deleted on the source. KMS derives the public key from the
        private key, so such a change doesn't affect the import.
        """
        drift = self.source_check.drift.get(row.reference)
        return bool(self.plan.keys[row.reference].private_key and drift and (drift.changed or drift.is_deleted)
                    and not drift.is_another_key)

    def _settle_finished_key(self, row: Row, detail: str) -> bool:
        """Records the key's result. Returns false instead if the plan asks for a KMS key with another key usage.

        If the earlier KMS key is unusable, someone may have revoked the key, so even a new key usage needs --repair.
        """
        planned = self.plan.keys[row.reference]
        try:
            kms_key = self._kms_keys.describe(row.new_reference)
        except Failure as failure:
            if not has_code(failure, "NotFoundException"):
                raise
            kms_key = KmsKey(row.new_reference, "Deleted", spec="", usage="")
        if kms_key.state != "Enabled":
            self._fail_unusable_import(row, kms_key.state)
        elif kms_key.usage == self.plan.keys.get(planned.private_key, planned).kms_usage:
            self._succeed(row, detail)
        else:
            return False
        return True

    def _succeed(self, row: Row, detail: str = "") -> None:
        if row.new_reference != NEW_KEY_ARN and not self.ledger.owns(row.new_reference):
            detail = f"{FOREIGN_KEY} {detail}".strip()
            self.report.note("These keys were already in AWS KMS. This directory didn't create their KMS keys, so "
                             "someone else may control them. Check each key policy before you use the key. To import "
                             "a key into a separate KMS key, name it with --repair, and pass --allow-duplicates.",
                             f"key:{row.reference} is in {row.new_reference}")
        if (self._may_have_other_policy(self.plan.keys[row.reference].private_key or row.reference)
                and not self.options.dry_run):
            self.report.note("The runbook didn't apply --key-policy to these KMS keys, because they already existed. "
                             "To change a key policy, use 'aws kms put-key-policy'.", row.new_reference)
        self.results.succeed(row, detail)

    def _fail_unusable_import(self, row: Row, state: str) -> None:
        self.results.fail_finished(row, f"The key was imported, but the resulting KMS key {row.new_reference} is now "
                                   f"in the {state} state.")

    def _import_and_verify(self, row: Row, key: Key) -> None:
        kms_key = self._kms_keys.by_reference.get(key.reference)
        if kms_key and not self.ledger.owns(kms_key.arn):
            if self.options.allow_duplicates:
                kms_key = None
            elif kms_key.state != "Enabled" or key.key_class == "secret-key" or self._policy:
                # Verifying the key would need an import, or the operator expects a policy that it may not have.
                raise Failure(f"The description or tags of KMS key {kms_key.arn} name this key, but this directory "
                              "didn't create that KMS key. If it is yours, check its key policy, and pass --adopt "
                              f"{kms_key.arn}. To create a separate KMS key instead, pass --allow-duplicates.")
        if kms_key and self._may_have_other_policy(key.reference) and kms_key.arn not in self.options.adopted:
            raise Failure(f"An earlier run created the KMS key {kms_key.arn} without the key policy that you passed to "
                          "--key-policy, and the runbook doesn't change key policies. Set the policy with 'aws kms "
                          f"put-key-policy', and then pass --adopt {kms_key.arn}.")
        deleted, item = self._kms_keys.deleted.get(key.reference), key_item(key.reference)
        if deleted and not kms_key and not self.ledger.repairs & {"all", item}:
            raise Failure(f"An earlier run created the KMS key {deleted} for this key, but that KMS key is scheduled "
                          "for deletion or no longer exists. Someone may have revoked it on purpose. To import the key "
                          f"into a new KMS key, pass --repair {item}.")
        self.results.check_export_limit(row)
        accepts_policy = not kms_key or kms_key.arn in self.options.adopted
        kms_key = kms_key or self._create_kms_key(key)
        row.new_reference = kms_key.arn
        if kms_key.state == "PendingImport" and kms_key.arn in self._imported and item not in self.options.repairs:
            self._fail_unusable_import(row, kms_key.state)  # Someone has deleted the material.
            return
        if self.ledger.owns(kms_key.arn):
            self._kms_keys.add(key.reference, kms_key)
        self.results.record_export(row)
        try:
            row.proof = self._verify(key, self._provide_material(key, kms_key, accepts_policy))
        except Failure as failure:
            self.results.fail(row, str(failure))
        else:
            self._succeed(row)

    def _provide_material(self, key: Key, kms_key: KmsKey, accepts_policy: bool) -> KmsKey:
        if kms_key.state not in ("Enabled", "PendingImport"):
            raise Failure(f"The destination KMS key {kms_key.arn} is in the {kms_key.state} state. Enable that key, "
                          "and run the same command again.")
        if kms_key.state == "PendingImport":
            try:
                if kms_key.arn != NEW_KEY_ARN:
                    self._kms_keys.check_policy(kms_key.arn, self._policy, accepts_policy)
                self._import_material(key, kms_key)
            except (Failure, Interrupted):
                with contextlib.suppress(Failure):  # The import may have succeeded although its response was lost.
                    if self._kms_keys.describe(kms_key.arn).state == "Enabled":
                        self._record_import(kms_key)
                self.report.note("These KMS keys may have no key material. Run the same command again, or schedule "
                                 "their deletion.", f"{kms_key.arn}, for key {key}")
                raise
        self._record_import(kms_key)
        return dataclasses.replace(kms_key, state="Enabled")

    def _record_import(self, kms_key: KmsKey) -> None:
        if kms_key.arn != NEW_KEY_ARN and kms_key.arn not in self._imported:
            self._imported.add(kms_key.arn)
            self.progress.append(IMPORTED, kms_key.arn)

    def _policy_record(self, reference: str) -> str:
        """Names the record of the key policy that was last sent with create-key."""
        planned = self.plan.keys[reference]
        return f"kms-policy-{reference}-{planned.kms_spec}-{planned.kms_usage}"

    def _may_have_other_policy(self, reference: str) -> bool:
        if not self._policy:
            return False
        record = self._policy_record(reference)
        # Earlier releases omitted the key usage from the record's name.
        return (self.progress.read(record) or self.progress.read(record.rpartition("-")[0])) != digest(self._policy)

    def _create_kms_key(self, key: Key) -> KmsKey:
        check_wrappable(self.source, key)
        planned = self.plan.keys[key.reference]
        words = ["kms", "create-key", "--origin", "EXTERNAL", "--key-spec", planned.kms_spec, "--key-usage",
                 planned.kms_usage, *self._kms_keys.identifying_options(key),
                 *(["--policy", self._policy] if self._policy else [])]
        self.progress.save(self._policy_record(key.reference), digest(self._policy))
        only_if = self.source.account(key.owner).key_is_unchanged(key, key_item(key.reference))
        # A throttled request creates no key. After any other error, the next run looks for the key first.
        response = self.waiter.retry(lambda: self.aws.change(self._region, *words, only_if=only_if), is_throttled)
        arn = read_kms_key(response).arn if response is not None else NEW_KEY_ARN
        return KmsKey(arn, "PendingImport", planned.kms_spec, planned.kms_usage)

    def _change_kms(self, key: Key, kms_key: KmsKey, *words: str) -> Json | None:
        def holds() -> bool:
            if words[1] == "import-key-material" and kms_key.state == "PendingImport":
                self._kms_keys.check_policy(kms_key.arn, self._policy)
            current = self._kms_keys.describe(kms_key.arn)
            return (current.state, current.valid_to) == (kms_key.state, kms_key.valid_to)

        def save_success() -> None:
            if words[1] == "import-key-material":
                self._record_import(kms_key)

        only_if = Precondition(key_item(key.reference), f"KMS key {kms_key.arn} is in the {kms_key.state} state, and "
                               "its expiration time is unchanged.", holds, save_success=save_success)
        return self.waiter.retry(lambda: self.aws.change(self._region, *words, only_if=only_if), is_temporary)

    def _import_material(self, key: Key, kms_key: KmsKey) -> None:
        """Uses a new import token and wrapping key each time, as AWS's guide requires."""
        is_secret = key.key_class == "secret-key"
        algorithm = "RSAES_OAEP_SHA_256" if is_secret else "RSA_AES_KEY_WRAP_SHA_256"
        parameters = self._change_kms(key, kms_key, "kms", "get-parameters-for-import", "--key-id", kms_key.arn,
                                      "--wrapping-algorithm", algorithm,
                                      "--wrapping-key-spec", f"RSA_{self.options.rsa_bits}")
        token, pem, wrapped = (self.host.scratch / name for name in ("import-token", "kms.pem", "wrapped"))
        if parameters is not None:
            token.write_bytes(parameters["ImportToken"].binary())
            pem.write_text("\n".join(["-----BEGIN PUBLIC KEY-----", *textwrap.wrap(parameters["PublicKey"].text(), 64),
                                      "-----END PUBLIC KEY-----", ""]))
        data = self._wrap(key, kms_key, self.temporary.import_wrapping_key(self.source, key.owner, pem),
                          "rsa-oaep" if is_secret else "rsa-aes")
        wrapped.write_bytes(Json(data, "The response from cloudhsm-cli", "the wrapped key").binary())
        expiration = (["KEY_MATERIAL_EXPIRES", "--valid-to", kms_key.valid_to] if kms_key.valid_to else
                      ["KEY_MATERIAL_DOES_NOT_EXPIRE"])
        self._change_kms(key, kms_key, "kms", "import-key-material", "--key-id", kms_key.arn,
                         "--encrypted-key-material", f"fileb://{wrapped}", "--import-token", f"fileb://{token}",
                         "--expiration-model", *expiration)

    def _wrap(self, key: Key, kms_key: KmsKey, wrapping_key: TemporaryKey, mechanism: str) -> str:
        """Wraps the key, and deletes the wrapping key right away. After a signal, clean_up deletes it instead."""
        details = [*describe_transport_key(wrapping_key, f"AWS KMS in {self._region}"),
                   "Check that the KMS key's account and key policy are those in the approved terms: aws kms "
                   f"get-key-policy --policy-name default --region {self._region} --key-id {kms_key.arn}",
                   "Check that CloudTrail shows the requester's GetParametersForImport call for that KMS key. AWS KMS "
                   "returns each wrapping key only once, so only the runbook has seen that this one came from KMS."]
        try:
            data = self.wrapper.wrap(key, key, wrapping_key, [mechanism, *OAEP], details)
        except Failure:
            self.temporary.try_to_remove(self.source, key.owner)
            raise
        self.temporary.try_to_remove(self.source, key.owner)
        return data

    def _verify(self, key: Key, kms_key: KmsKey) -> str:
        """Checks that the KMS key has the source key's material, and returns how that was verified."""
        if key.key_class != "secret-key":
            if not self.options.dry_run and self._read_public_key(kms_key) != public_key_der(key):
                raise Failure(f"The public key of KMS key {kms_key.arn} doesn't match the source key. Find out whether "
                              "any application or encrypted data depends on that KMS key. If nothing does, schedule "
                              "the KMS key for deletion, and run the same command again.")
            return PUBLIC_KEY
        # KMS has no check value for a secret key. It rejects a second import of different material, so import it again.
        self._import_material(key, kms_key)
        return SECOND_IMPORT

    def _read_public_key(self, kms_key: KmsKey) -> bytes:
        response = self.waiter.retry(
            lambda: self.aws.read(self._region, "kms", "get-public-key", "--key-id", kms_key.arn), is_temporary)
        return response["PublicKey"].binary()

    def _follow_private_key(self, row: Row) -> None:
        """Records a public key as migrated if the KMS key of its private key contains it."""
        private_row = self.results.rows.get(self.plan.keys[row.reference].private_key)
        if not private_row or private_row.result != MIGRATED:
            raise Failure("The matching private key was not migrated, and AWS KMS can't import a public key by itself.")
        is_edited = self._is_edited_public_key(row)
        if private_row.proof != EARLIER_RUN:
            public, private = (self.plan.keys[each.reference].key if is_edited else
                               self.source_check.require_as_planned(each.reference) for each in (row, private_row))
            if public.material != private.material:
                raise Failure(f"The plan pairs this public key with the private key {private}, but they don't match. "
                              f"{self.source_check.replan_advice()}")
        row.new_reference, row.proof = private_row.new_reference, PUBLIC_KEY
        self._succeed(row, self.source_check.drift[row.reference].message if is_edited else "")

    # The final check

    def check_final_state(self) -> None:
        super().check_final_state()
        assert self.inventory
        path = self.inventory.directory / self.source.side / "kms-keys.json"
        if not path.is_file():
            self.inventory.report_gap(self.source, "The 'collect' script didn't save the list of KMS keys.")
            return
        kms_keys = [read_kms_key(entry) for entry in Json.load(path)["kms-keys"]["keys"].array()]
        self._check_imports(kms_keys)
        self._check_earlier_imports(kms_keys)
        self._check_recorded_key_pairs(kms_keys)
        self._report_orphans(kms_keys)

    def _check_imports(self, kms_keys: Sequence[KmsKey]) -> None:
        by_arn = {kms_key.arn: kms_key for kms_key in kms_keys}
        for row in self.results.having(MIGRATED):
            kms_key = by_arn.get(row.new_reference)
            if not kms_key:
                self.results.fail(row, "The key was imported, but the final inventory is missing the KMS key "
                                  f"{row.new_reference}.")
            elif kms_key.state != "Enabled":
                self._fail_unusable_import(row, kms_key.state)
            elif kms_key.valid_to:
                self.results.fail(row, f"The material of KMS key {kms_key.arn} expires, but the source key doesn't. "
                                  "The runbook doesn't change an expiration time.")
        for kms_key in kms_keys:
            reference = self._kms_keys.original_of(kms_key)
            ours = self._kms_keys.by_reference.get(reference)
            if (ours and self.ledger.owns(ours.arn) and kms_key.arn != ours.arn and kms_key.state == "Enabled"
                    and (kms_key.spec, kms_key.usage) == (ours.spec, ours.usage) and not self.options.allow_duplicates):
                self.report.fail("Someone else has also imported these keys into AWS KMS. Agree on which KMS key to "
                                 "keep, and schedule the deletion of the other. To keep both, pass --allow-duplicates.",
                                 f"{self.plan.keys[reference].key}: {ours.arn} and {kms_key.arn}")

    def _check_earlier_imports(self, kms_keys: Sequence[KmsKey]) -> None:
        """Checks the KMS keys that earlier plans created for keys that the current plan doesn't migrate."""
        imports: dict[str, list[KmsKey]] = {}
        for kms_key in kms_keys:
            reference = self._kms_keys.original_of(kms_key)
            if not kms_key.is_pending_deletion and self._may_hold(kms_key, reference):
                imports.setdefault(reference, []).append(kms_key)
        for reference, copies in imports.items():
            planned = self.plan.keys.get(reference)
            if not planned or not planned.is_waived:
                continue
            public_key = self._public_key_of(planned)
            matches = [copy for copy in copies if not public_key or copy.public_key in (b"", public_key)]
            if matches:
                best = max(matches, key=lambda copy: (copy.state == "Enabled", copy.state != "PendingImport"))
                self.earlier_copies[reference] = self._judge_earlier_import(planned, best)
            elif planned.is_unmovable and reference in (self.final_keys(self.source) or {}):
                self.report.fail("These keys can't be migrated, and the KMS keys that name them have other public "
                                 "keys. Find out where those KMS keys came from, and exclude the source keys with "
                                 "'localhsm plan --leave-key KEY'.", f"{planned.key}: {copies[0].arn}")
                self.earlier_copies[reference] = EarlierCopy(Outcome.FAILED)

    def _check_recorded_key_pairs(self, kms_keys: Sequence[KmsKey]) -> None:
        """Finds the earlier imports that no KMS key names, such as the public key of an imported key pair."""
        by_arn = {kms_key.arn: kms_key for kms_key in kms_keys if kms_key.public_key}
        for reference, arn in self.ledger.finished_copies(self.destination_id()).items():
            planned, copy = self.plan.keys.get(reference), by_arn.get(arn)
            if (planned and planned.is_waived and reference not in self.earlier_copies
                    and copy and copy.public_key == self._public_key_of(planned)):
                self.earlier_copies[reference] = self._judge_earlier_import(planned, copy)

    def _report_orphans(self, kms_keys: Sequence[KmsKey]) -> None:
        """Names each usable import whose original is gone. "localhsm verify" warns about the same KMS keys."""
        source_keys = self.final_keys(self.source)
        if source_keys is None:
            return  # A missing list is reported with the inventory.
        for kms_key in kms_keys:
            reference = self._kms_keys.original_of(kms_key)
            if (reference and reference not in self.plan.keys and reference not in source_keys
                    and kms_key.state == "Enabled"):
                self.report.note("These KMS keys were imported from the source, according to their descriptions, their "
                                 "tags, or the saved progress. Neither the plan nor the source's inventory has their "
                                 "originals. Before cutover, check whether applications should still use them.",
                                 f"{kms_key.arn}, imported from key {reference}")

    def _public_key_of(self, planned: PlannedKey) -> bytes:
        """Returns an empty value if the key has no known public key."""
        key = (planned.key if self.source_check.compares_material and planned.key.has_public_key else
               (self.final_keys(self.source) or {}).get(planned.key.reference))
        try:
            return public_key_der(key) if key else b""
        except Failure:
            return b""

    def _judge_earlier_import(self, planned: PlannedKey, copy: KmsKey) -> EarlierCopy:
        if copy.state == "Enabled" and not copy.valid_to:
            is_verified = copy.public_key and copy.public_key == self._public_key_of(planned)
            return EarlierCopy(Outcome.VERIFIED if is_verified else Outcome.NOT_VERIFIED)
        subject = (f"{planned.key}: the material of {copy.arn} expires" if copy.state == "Enabled" else
                   f"{planned.key}: {copy.arn} is {copy.state}")
        # A public key shares its private key's KMS key. The private key's check decides whether the run fails.
        if (not planned.is_unmovable or planned.key.key_class == "public-key"
                or planned.key.reference not in (self.final_keys(self.source) or {})):
            self.report.note("The plan doesn't migrate these keys, and their existing KMS keys don't count as "
                             "migrated.", subject)
            return EarlierCopy(unmigrated_outcome(planned), exists=copy.state != "PendingImport")
        self.report.fail("An earlier run tried to import these keys into AWS KMS, but the resulting KMS keys aren't "
                         "usable, or will expire. The runbook can't repeat the import, because the current plan says "
                         "that the source keys can't be migrated. If one of the KMS keys is disabled, enable it "
                         "instead of deleting it. A KMS key in the PendingImport state has no material, so you can "
                         "schedule its deletion.", subject)
        return EarlierCopy(Outcome.FAILED, exists=copy.state != "PendingImport")
