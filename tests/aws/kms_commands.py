#!/usr/bin/python3
"""Tests 'localhsm kms' by comparing its output with the AWS CLI's, and verifies an imported key with OpenSSL."""

import json
import os
import re
import shlex
import unittest

from compare import API_CALL, CREDENTIALS, FRAME, Judge, lab

MAC = "generate-mac --key-id alias/mac --mac-algorithm HMAC_SHA_256"
SAME = [
    "describe-key --key-id alias/ec",
    "get-public-key --key-id alias/ec --output yaml",
    "create-key --description 'one\u2028two' --query 'KeyMetadata.[Description, Enabled]' --output yaml",
    "describe-key --key-id alias/ec --region eu-west-1",
    "list-aliases --page-size 1",
    "list-keys --page-size 1 --output text",
    "list-keys --limit 1",
    "list-keys --limit 0",
    "list-keys --limit 1 --max-items 1",
    "list-keys --max-items 1 --query Keys",
    "list-resource-tags --key-id KEY --output table",
    "list-grants --key-id KEY --no-paginate",
    "tag-resource --key-id KEY --tags Key=a",
    "enable-key --key-id KEY",
    "create-key --multi-region --no-multi-region --query KeyMetadata.MultiRegion",
    "create-key --key-spec RSA_1",
    "replicate-key --key-id KEY --replica-region eu-west-1",
    "sign --key-id KEY",
    "decrypt --ciphertext-blob aGk= --encryption-context a=b,c=d",
    "import-key-material --key-id KEY --import-token aGk= --encrypted-key-material aGk= --valid-to 2030-02-30",
    f"{MAC} --message 'aG!l=!='",
    f"{MAC} --message hello!",
    f"{MAC} --message ''",
    f"{MAC} --message hello! --cli-binary-format raw-in-base64-out",
    f"{MAC} --message hello! --profile raw",
    f"{MAC} --message file://signature.b64",
    f"{MAC} --message fileb://ec.der",
    f"{MAC} --message fileb://missing",
    f"""{MAC} --cli-input-json '{{"Message": "hi"}}' --profile raw""",
]

IMPORT = """set -e
openssl ecparam -name prime256v1 -genkey -noout -out ec.pem
openssl pkcs8 -topk8 -nocrypt -in ec.pem -outform DER -out ec.der
openssl ec -in ec.pem -pubout -out public.pem
id=$(localhsm kms create-key --origin EXTERNAL --key-spec ECC_NIST_P256 --key-usage SIGN_VERIFY \
  --tags TagKey=a,TagValue=1 TagKey=b,TagValue=2 --query KeyMetadata.KeyId --output text)
localhsm kms create-alias --alias-name alias/ec --target-key-id $id
localhsm kms get-parameters-for-import --key-id $id --wrapping-algorithm RSAES_OAEP_SHA_256 \
  --wrapping-key-spec RSA_2048 --query '[ImportToken, PublicKey]' --output text >parameters
cut -f1 parameters | openssl base64 -d -A >token
cut -f2 parameters | openssl base64 -d -A >wrapping
openssl pkeyutl -encrypt -pubin -keyform DER -inkey wrapping -in ec.der -out wrapped \
  -pkeyopt rsa_padding_mode:oaep -pkeyopt rsa_oaep_md:sha256 -pkeyopt rsa_mgf1_md:sha256
localhsm kms import-key-material --key-id $id --encrypted-key-material fileb://wrapped --import-token fileb://token \
  --expiration-model KEY_MATERIAL_DOES_NOT_EXPIRE
echo text | openssl base64 >message
localhsm kms sign --key-id $id --message fileb://message --message-type RAW --signing-algorithm ECDSA_SHA_256 \
  --query Signature --output text >signature.b64
openssl base64 -d -in signature.b64 -out signature
openssl dgst -sha256 -verify public.pem -signature signature message
"""


class CommandsTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.lab = lab.Lab()
        cls.addClassCleanup(cls.lab.close)
        cls.estate = cls.lab.estate("none")
        mac = cls.answer("create-key --key-spec HMAC_256 --key-usage GENERATE_VERIFY_MAC")["KeyMetadata"]["KeyId"]
        cls.kms(f"create-alias --alias-name alias/mac --target-key-id {mac}", check=True)
        cls.estate.lab_command("clock", "set", "--time", "2090-01-01")
        cls.imported = cls.estate.shell(IMPORT)
        cls.key = cls.answer("describe-key --key-id alias/ec --query KeyMetadata.KeyId")

    @classmethod
    def kms(cls, line, **more):
        return cls.estate.run("localhsm", "kms", *shlex.split(line), **more)

    @classmethod
    def answer(cls, line):
        return json.loads(cls.kms(line, check=True).stdout)

    def expire_at(self, time):
        self.kms(f"import-key-material --key-id {self.key} --encrypted-key-material fileb://wrapped "
                 f"--import-token fileb://token --valid-to '{time}'", check=True)
        return self.answer("describe-key --key-id alias/ec --query KeyMetadata.ValidTo")

    def test_an_imported_key_signs(self):
        self.assertIn("Verified OK", self.imported.stdout, self.imported.stderr)

    def test_timestamp_formats(self):
        for day, time in enumerate(["3789590400.5", "2090-02-02", "2090-02-03T01:30:00.25+01:30",
                                    "2090-02-04 00:00Z", "Sun, 05 Feb 2090 00:00:00 GMT"], 1):
            self.assertEqual(f"2090-02-0{day}T00:00:00+00:00", self.expire_at(time))

    def test_same_as_aws_cli(self):
        self.expire_at("2090-03-01")
        self.answer(f"create-grant --key-id {self.key} --grantee-principal arn:aws:iam::111122223333:role/a "
                    "--operations Sign Verify --name one")
        self.estate.write("config", "[profile raw]\ncli_binary_format = raw-in-base64-out\n"
                          "aws_access_key_id = test\naws_secret_access_key = test\n")
        work, judge = self.estate.work, Judge(API_CALL, self.estate.home)
        env = {**CREDENTIALS, "AWS_CONFIG_FILE": os.path.join(work, "config"), "AWS_PAGER": "", "HOME": work,
               "AWS_DEFAULT_REGION": "us-east-1"}
        for line in SAME:
            with self.subTest(line):
                line = line.replace("KEY", self.key)
                status, out, err = judge.run(["kms", *shlex.split(line)], env, work)
                ours = self.kms(line, env=env)
                self.assertEqual(FRAME.sub("", err).strip(),
                                 FRAME.sub("", ours.stderr).replace("localhsm:", "aws:").strip())
                self.assertEqual(out, ours.stdout)
                self.assertEqual(status, ours.status)

    def test_list_with_fixed_values_accepts_json_and_files(self):
        key = self.answer("create-key --query KeyMetadata.KeyId")
        grant = f"create-grant --key-id {key} --grantee-principal arn:aws:iam::111122223333:role/a --operations"
        self.estate.write("operations.json", '["Decrypt", "Encrypt"]')
        for operations in ("Decrypt Encrypt", """'["Decrypt", "Encrypt"]'""", "file://operations.json"):
            self.answer(f"{grant} {operations}")
        for operations in ("Decrpyt", """'["Decrpyt"]'"""):
            result = self.kms(f"{grant} {operations}")
            self.assertEqual(254, result.status)
            self.assertIn("ValidationException", result.stderr)
        granted = self.answer(f"list-grants --key-id {key} --query Grants[].Operations")
        self.assertEqual([["Decrypt", "Encrypt"]] * 3, [sorted(operations) for operations in granted])
        result = self.kms(f"""decrypt --key-id {key} --dry-run --dry-run-modifiers '["IGNORE_CIPHERTEXT"]'""")
        self.assertIn("DryRunOperationException", result.stderr)

    def test_many_unknown_input_fields_are_rejected_in_little_processor_time(self):
        # Comparing each of these names with all earlier ones would exceed the limit on processor time.
        self.estate.write("fields.json", json.dumps({f"{number:x}": 1 for number in range(90_000)}))
        result = self.estate.run("sh", "-c", "ulimit -t 5; localhsm kms list-keys --cli-input-json file://fields.json")
        self.assertEqual(252, result.status)
        self.assertIn('Unknown parameter in input: "0"', result.stderr)

    def test_byte_order_mark_is_skipped_only_with_the_matching_file_encoding(self):
        self.estate.write("marked", "\ufefftext".encode())
        line = "create-key --description file://marked --query KeyMetadata.Description"
        result = self.kms(line)
        self.assertEqual(252, result.status)
        self.assertIn("Save the file without the mark", result.stderr)
        self.assertEqual('"text"\n', self.kms(line, env={"AWS_CLI_FILE_ENCODING": "UTF-8-sig"}).stdout)

    def test_data_after_base64_padding_is_rejected(self):
        for text in ("aGk=x", "aGk=aGk=", "aQ==aQ=="):
            result = self.kms(f"{MAC} --message {text}")
            self.assertEqual((255, ""), (result.status, result.stdout))
            self.assertIn(f'Invalid base64: "{text}"', result.stderr)

    def test_list_resumes_at_the_starting_token(self):
        first = self.answer("list-keys --max-items 1")
        rest = self.answer(f"list-keys --starting-token {first['NextToken']}")
        self.assertEqual(self.answer("list-keys")["Keys"], first["Keys"] + rest["Keys"])

    def test_secrets_are_not_logged(self):
        self.estate.lab_command("set", "journal", "on")
        secret, key = "TopSecretTxt", self.answer("create-key --query KeyMetadata.KeyId")
        encrypt = f"encrypt --key-id {key}"
        blob = self.answer(f"{encrypt} --plaintext {secret}")["CiphertextBlob"]
        self.assertEqual(secret, self.answer(f"decrypt --ciphertext-blob {blob}")["Plaintext"])
        for line in [f"{encrypt} --plaintext={secret}x", f"{encrypt} --plaintext a {secret}",
                     f"{encrypt} --plain {secret} --plaintext {secret}", f"encrpt --plaintext {secret}",
                     f"{encrypt} --generate-cli-skeleton output --plaintext {secret}",
                     f"{encrypt} --plaintext {secret * 500}",
                     f"""{encrypt} --cli-input-json '{{"Plaintext": "{secret}"}}'""",
                     f"update-custom-key-store --custom-key-store-id a --xks-proxy-authentication-credential "
                     f"AccessKeyId=a,RawSecretAccessKey={secret}",
                     f"create-custom-key-store --custom-key-store-name a --key-store-password {secret}"]:
            self.kms(line)
        for command, kept in ("report --all", "kms decrypt"), ("api-log", "Decrypt"):
            text = self.estate.lab_command(*command.split()).stdout
            self.assertIn(kept, text)
            self.assertNotIn(secret, text)

    def test_help_page_and_completion(self):
        def complete(*words):
            return self.estate.run("localhsm", "__complete", *words).stdout.split()

        self.assertEqual(["kms"], complete("km"))
        self.assertEqual(["--no-dry-run"], complete("kms", "sign", "--no-d"))
        self.assertEqual(["DIGEST"], complete("kms", "sign", "--message-type", "D"))
        operations = set(complete("kms", "")) - {"help"}
        self.assertIn("re-encrypt", operations)
        page = re.sub(r"\\&?", "", self.estate.run("localhsm", "__man", "kms").stdout)
        for operation in ["", *operations]:
            self.assertIn(f"kms {operation}", page)
            for line in self.kms(f"{operation} --help", check=True).stdout.splitlines():
                self.assertLessEqual(len(line), 80, line)


if __name__ == "__main__":
    unittest.main(warnings="ignore")  # Python warnings from the AWS CLI would be captured as part of its output.
