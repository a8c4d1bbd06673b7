#!/usr/bin/env python3
"""Tests input files in the encodings and line endings that editors, Windows, PowerShell, and jq produce.

These files, and pipes that are used instead of files, must produce the same results as the files that localhsm writes.
"""

import codecs
import json
import os
import re
import threading

import lab
import signing
from lab import ADMIN, ALICE, PASSWORD, LabTest
from signing import Member, SharedLab, members, ring_of

FORMS = {
    "UTF-8 with a mark": lambda text: codecs.BOM_UTF8 + text.encode(),
    "UTF-16LE with a mark": lambda text: codecs.BOM_UTF16_LE + text.replace("\n", "\r\n").encode("utf-16-le"),
    "UTF-16BE with a mark": lambda text: codecs.BOM_UTF16_BE + text.encode("utf-16-be"),
    "CR LF": lambda text: text.replace("\n", "\r\n").encode(),
    "CR": lambda text: text.replace("\n", "\r").encode(),
    "no end of the last line": lambda text: text.rstrip("\n").encode(),
    "blanks and empty lines": lambda text: ("\n \t\n" + text.replace("\n", "  \n") + "\n\n \n").encode(),
}

# The AWS CLI reads files as UTF-8, and keeps a byte order mark.
AWS_FORMS = {form: save for form, save in FORMS.items() if "with a mark" not in form}


def text_of(document):
    return json.dumps(document, indent=2, ensure_ascii=False) + "\n"


class EncodingTest(LabTest):
    def each_form(self, name, document, forms=None):
        """Writes the document in each encoding variant, and yields inside a subtest after each write."""
        for form, save in (forms or FORMS).items():
            with self.subTest(form=form):
                self.estate.write(name, save(text_of(document)))
                yield form

    def test_client_configuration_in_each_encoding(self):
        self.estate = self.lab.estate("hsm2m")
        config = self.estate.config()
        config["note"] = "grün, 日本"
        config["clusters"][0]["cluster"]["remarks"] = {"port": 1.50}
        for level, _ in zip(("error", "warn", "info", "debug", "trace") * 2,
                            self.each_form(self.estate.config_path(), config)):
            self.assertEqual(self.estate.ask("user", "list", as_user=ADMIN)["users"][0]["username"], "admin")
            self.estate.run("configure-cli", "--log-level", level, check=True)
            config["logging"]["log_level"] = level
            with open(self.estate.config_path(), encoding="utf-8") as file:
                text = file.read()
            self.assertEqual(json.loads(text), config)
            self.assertIn('"port": 1.5', text)

    def test_invalid_configuration_is_rejected_with_line_and_column(self):
        """The error must describe the problem and give its line and column, and the file must be unchanged."""
        self.estate = self.lab.estate("hsm2m")
        text = text_of({**self.estate.config(), "note": "grün"})
        line = text.count("\n") - 1
        for data, reason in (
                (text.encode("latin-1"),
                 f"line {line}, column 14: the byte 0xfc is not valid UTF-8 (in Latin-1, it is ü). "
                 "Save the file as UTF-8"),
                ("// ours\n" + text, "line 1, column 1: JSON doesn't allow comments. Remove the comment"),
                (text.replace('"grün"', '"grün",'),
                 f"line {line}, column 17: JSON doesn't allow a trailing comma. Remove the comma"),
                (text.replace('"grün"', "“grün”"),
                 f'line {line}, column 11: JSON doesn\'t allow curly quotes. Use straight double quotes (\\")'),
                (text + text,
                 f"line {line + 2}, column 1: there is extra text after the end of the JSON value. "
                 "Remove the extra text"),
                ("", "line 1, column 1: the input is empty")):
            with self.subTest(reason=reason):
                self.estate.write(self.estate.config_path(), data)
                before = self.estate.read(self.estate.config_path())
                for result in (self.estate.cli("user", "list"),
                               self.estate.run("configure-cli", "--log-level", "debug")):
                    self.assertStartError(result)
                    self.assertIn(f"is not valid: {reason}. Fix the file, or", result.stderr)
                self.assertEqual(self.estate.read(self.estate.config_path()), before)

    def test_apply_file_in_each_encoding_or_from_a_pipe(self):
        self.estate = self.lab.estate("declared")
        document = {"clusters": [{
            "name": "one", "admin-password": PASSWORD,
            "users": [{"username": "alice", "role": "crypto-user", "password": "Schlüssel1"}],
            "keys": [{"key-type": "aes", "label": "grün", "owner": "alice", "key-length-bytes": 32}]}]}
        created = [self.apply("estate.json") for _ in self.each_form("estate.json", document)]
        self.assertEqual(created, [3] + [0] * (len(FORMS) - 1))
        self.assertEqual(self.estate.ask("key", "list", as_user={
            "CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": "alice:Schlüssel1"})["matched_keys"][0]["attributes"]
            ["label"], "grün")
        for file in ("<(cat estate.json)", "/dev/stdin <estate.json", "/dev/stdin < <(cat estate.json)",
                     "<(sleep 0.2; cat estate.json)"):
            with self.subTest(file=file):
                self.assertEqual(self.estate.shell(f"localhsm apply {file}").data["created"], 0)

    def apply(self, name):
        return self.estate.lab_command("apply", name).data["created"]

    def test_control_plane_file_arguments_in_each_encoding(self):
        self.estate = self.lab.estate("hsm2m")
        cluster = self.estate.clusters["source"]
        find = "localhsm cloudhsmv2 describe-clusters --query Clusters[].ClusterId --output text"
        for _ in self.each_form("input.json", {"Filters": {"clusterIds": [cluster]}}, AWS_FORMS):
            for file in ('file://input.json', '"file://"<(cat input.json)', "file:///dev/stdin <input.json"):
                result = self.estate.shell(f"{find} --cli-input-json {file}")
                self.assertEqual(result.stdout, cluster + "\n", file)
        tags = [{"Key": "Team", "Value": "Grün"}]
        for _ in self.each_form("tags.json", tags, AWS_FORMS):
            self.estate.lab_command("cloudhsmv2", "untag-resource", "--resource-id", cluster, "--tag-key-list", "Team")
            self.estate.lab_command("cloudhsmv2", "tag-resource", "--resource-id", cluster, "--tag-list",
                                    "file://tags.json")
            self.assertIn(tags[0], self.estate.lab_command("cloudhsmv2", "list-tags", "--resource-id",
                                                           cluster).answer["TagList"])

    def test_file_for_a_list_must_contain_a_json_array(self):
        self.estate = self.lab.estate("hsm2m")
        untag = ("cloudhsmv2", "untag-resource", "--resource-id", self.estate.clusters["source"], "--tag-key-list")
        create = ("kms", "create-key", "--tags")
        tag = '{"TagKey": "a", "TagValue": "b"}'
        for words, wrong, example, right in ((untag, ("Team", '"Team"', ""), '["VALUE"]', '\n["Team"]\n'),
                                             (create, ("TagKey=a,TagValue=b", tag), '[{"NAME"', f"[{tag}]")):
            for text in wrong:
                result = self.estate.run("localhsm", *words, "file://" + self.estate.write("list", text))
                self.assertEqual(result.status, 252, text)
                self.assertIn(f"'{words[-1]}': The file must contain a JSON array", result.stderr)
                self.assertIn(example, result.stderr)
            self.estate.run("localhsm", *words, "file://" + self.estate.write("list", right), check=True)

    def test_utf16_is_rejected_as_in_the_aws_cli(self):
        self.estate = self.lab.estate("hsm2m")
        for form in (form for form in FORMS if "UTF-16" in form):
            with self.subTest(form=form):
                self.estate.write("input.json", FORMS[form](text_of({"MaxResults": 5})))
                result = self.estate.shell("localhsm cloudhsmv2 describe-clusters --cli-input-json file://input.json",
                                           check=False)
                self.assertEqual((result.status, result.stdout), (252, ""))
                self.assertIn("could not be decoded", result.stderr)

    def test_a_resource_policy(self):
        self.estate = self.lab.estate("hsm2m")
        self.estate.newest_backup()
        arn = self.estate.lab_command("cloudhsmv2", "describe-backups").answer["Backups"][0]["BackupArn"]
        policy = {"Version": "2012-10-17", "Statement": [{
            "Effect": "Allow", "Principal": {"AWS": "123456789012"}, "Resource": arn,
            "Action": ["cloudhsm:DescribeBackups"]}]}
        for _ in self.each_form("policy.json", policy, AWS_FORMS):
            answer = self.estate.lab_command("cloudhsmv2", "put-resource-policy", "--resource-arn", arn, "--policy",
                                             "file://policy.json").answer
            self.assertEqual(json.loads(answer["Policy"]), policy)


class PipeTest(LabTest):
    def setUp(self):
        self.estate = self.lab.estate("keys")

    def test_data_and_signatures(self):
        sign = "cloudhsm-cli crypto sign rsa-pkcs --key-filter attr.label=rsa-priv --hash-function sha256 --data-path"
        verify = "cloudhsm-cli crypto verify rsa-pkcs --key-filter attr.label=rsa-pub --hash-function sha256"
        signed = [self.estate.shell(f"{sign} {file}", env=ALICE).data["signature"] for file in (
            "message.txt", "<(cat message.txt)", "/dev/stdin <message.txt", "/dev/stdin < <(cat message.txt)")]
        self.assertEqual(signed, signed[:1] * 4)
        result = self.estate.shell(f"{verify} --data-path <(cat message.txt) --signature-path <(cat message.rsa)",
                                   env=ALICE)
        self.assertEqual(result.data, {"message": "Signature verified successfully"})
        result = self.estate.shell(f"{verify} --data-path <(echo other) --signature-path <(cat message.rsa)",
                                   env=ALICE, check=False)
        self.assertRefused(result, "Signature verification failed")

    def test_wrapped_keys(self):
        key = self.estate.shell("""
            cloudhsm-cli key unwrap rsa-aes --data-path <(cat wrapped.bin) --filter attr.label=unwrapping \\
                --hash-function sha256 --mgf mgf1-sha256 --key-type-class aes --label again""", env=ALICE).data["key"]
        data = self.estate.ask("key", "list", "--filter", "attr.label=data", "--verbose",
                               as_user=ALICE)["matched_keys"][0]
        self.assertEqual(key["attributes"]["check-value"], data["attributes"]["check-value"])

    def test_snapshots(self):
        users = self.estate.ask("user", "list")
        self.estate.shell("""
            localhsm snapshot save lab.snapshot
            LOCALHSM_HOME=$PWD/new localhsm snapshot load <(cat lab.snapshot)""")
        again = self.estate.ask("user", "list", env={"LOCALHSM_HOME": self.estate.path("new")})
        self.assertEqual(again, users)

    def test_directories_and_unusable_pipes_are_rejected_immediately(self):
        os.mkfifo(self.estate.path("silent"))
        for command in ("localhsm apply {}", "localhsm snapshot load --replace {}",
                        "cloudhsm-cli crypto sign rsa-pkcs --key-filter attr.label=rsa-priv --hash-function sha256 "
                        "--data-path {}",
                        "cloudhsm-cli key set-attribute --filter attr.label=data --name wrap --value true "
                        "--approval {}"):
            for path, reason in ((".", "Is a directory"), ("silent", "No process is writing to this pipe"),
                                 ("/dev/fd/77", "The pipe is closed, possibly because sudo closes pipes that <(...) "
                                  "creates. Save the contents to a file first")):
                with self.subTest(command=command, path=path):
                    result = self.estate.shell(command.format(path), env=ALICE, check=False)
                    self.assertRefused(result, f"{path}: {reason}")

    def test_configuration_must_be_a_regular_file(self):
        os.remove(self.estate.config_path())
        os.mkfifo(self.estate.config_path())
        self.assertStartError(self.estate.cli("user", "list"), re.compile(
            "The path is not a regular file. Save the contents to a file, and specify that file instead"))


def make_approvals(estate):
    """Creates a cluster in which user management requires approval from both admins."""
    signing.small_cluster(estate, 1)
    members(estate, "admin", "second")
    with Member(estate, "admin") as admin:
        admin.enter().data("quorum", "token-sign", "set-quorum-value", "--service", "user", "--value", "2")


APPROVALS = signing.recipe("saved-approvals", make_approvals)


def save_again(path, form):
    """Rewrites a JSON file in one of the encoding variants of FORMS."""
    text = text_of(signing.read_json(path))
    with open(path, "wb") as file:
        file.write(FORMS[form](text))


def wrap_signatures(path):
    """Breaks each signature in a token file into 64-character lines, as if it had been pasted from a terminal."""
    with open(path, encoding="utf-8") as file:
        text = file.read()
    wrapped = re.sub(r'(?<="signature": ")[^"]+',
                     lambda found: "\n".join(re.findall(".{1,64}", found[0])) + "\n", text)
    if wrapped.count("\n") < text.count("\n") + 6:
        raise AssertionError(text)
    with open(path, "w", encoding="utf-8") as file:
        file.write(wrapped)


class TokenTest(SharedLab):
    def setUp(self):
        self.estate = self.lab.estate(APPROVALS)

    def approved(self, admin, name, change):
        """Creates a user with an approved token. change() modifies the token file first, and may return a new path."""
        path = admin.token("user", "approval.token")
        ring = ring_of(self.lab)
        signing.approve(path, *(signing.entry(path, who, signing.ADMIN_ROLE, ring.of(who))
                                for who in ("admin", "second")))
        admin.data("user", "create", "--username", name, "--role", "crypto-user", "--password", PASSWORD, "--approval",
                   change(path) or path)

    def through_a_pipe(self, path):
        os.mkfifo(path + ".pipe")
        with open(path, "rb") as file:
            data = file.read()

        def write():
            with open(path + ".pipe", "wb") as pipe:
                pipe.write(data)
        thread = threading.Thread(target=write)
        self.addCleanup(thread.join)
        thread.start()
        return path + ".pipe"

    def test_approvals(self):
        with Member(self.estate, "admin") as admin:
            admin.enter()
            for number, form in enumerate(FORMS):
                with self.subTest(form=form):
                    self.approved(admin, f"user{number}", lambda path, form=form: save_again(path, form))
            self.approved(admin, "wrapped", wrap_signatures)
            self.approved(admin, "piped", self.through_a_pipe)
            self.assertEqual(len(admin.data("user", "list")["users"]), 3 + len(FORMS) + 2)

    def test_registration_and_mfa_tokens_in_each_encoding(self):
        pair = ring_of(self.lab).of("second")
        with Member(self.estate, "second") as second:
            second.enter()
            path = self.estate.path("registration")
            second.data("quorum", "token-sign", "generate", "--service", "registration", "--token", path)
            signing.sign_tokens(path, pair)
            for form in FORMS:
                with self.subTest(form=form):
                    save_again(path, form)
                    second.data("user", "change-quorum", "token-sign", "register", "--public-key", pair.public,
                                "--signed-token", path)
                    signing.write_json(path, json.loads(self.plain(path)))
            second.change_mfa(pair)
        for form in FORMS:
            with self.subTest(form=form), Member(self.estate, "second") as second:
                answer = second.login_mfa(pair, edit=lambda path, form=form: save_again(path, form))
                self.assertEqual(answer["data"]["username"], "second")

    @staticmethod
    def plain(path):
        """Returns the decoded text of a file in any of the encoding variants."""
        with open(path, "rb") as file:
            data = file.read()
        utf16 = data[:2] in (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)
        return data.decode("utf-16" if utf16 else "utf-8-sig")


if __name__ == "__main__":
    lab.main()
