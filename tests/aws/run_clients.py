"""Tests the settings that AWS clients get under 'localhsm run', and the simulated STS service.

Debian's versions of the AWS CLI and boto3 ignore AWS_ENDPOINT_URL, so they also test the support for older clients.
"""

import http.client
import json
import os
import shlex
import shutil
import sys
import tempfile
import unittest

import namespaces
from endpoint_case import EndpointTest
from namespaces import HAS_NAMESPACES

CONFIG = """[default]
region = eu-west-1
output = text
cli_pager =
credential_process = touch REAL
[profile prod]
region = eu-central-1
role_arn = arn:aws:iam::999999999999:role/REAL
source_profile = keys
endpoint_url = http://127.0.0.1:1/REAL
use_fips_endpoint = true
s3 =
  region = REAL
[profile "two words"]
region = ap-south-1
sso_session = REAL
[sso-session REAL]
sso_region = REAL
"""
CREDENTIALS = "[default]\naws_access_key_id = REAL\n[keys]\naws_access_key_id = REAL\naws_secret_access_key = REAL\n"
SECRETS = """AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_ACCESS_KEY AWS_SECRET_KEY AWS_SESSION_TOKEN AWS_SECURITY_TOKEN
    AWS_WEB_IDENTITY_TOKEN_FILE AWS_ROLE_ARN AWS_CONTAINER_CREDENTIALS_FULL_URI AWS_CONTAINER_AUTHORIZATION_TOKEN
    AWS_CREDENTIAL_FILE AWS_CREDENTIAL_EXPIRATION AWS_EC2_METADATA_SERVICE_ENDPOINT AWS_ENDPOINT_URL AWS_ENDPOINT_URL_S3
    AWS_ENDPOINT_URL_KMS AWS_IGNORE_CONFIGURED_ENDPOINT_URLS AWS_USE_FIPS_ENDPOINT AWS_USE_DUALSTACK_ENDPOINT
    AWS_PROFILE AWS_DEFAULT_PROFILE BOTO_CONFIG""".split()
SESSIONS = """import boto3, json
found = []
for profile in None, "prod", "keys", "two words":
    session = boto3.Session(profile_name=profile)
    found.append(session.get_credentials().access_key)
addresses = {session.client(service).meta.endpoint_url for service in ("kms", "cloudhsmv2", "sts", "s3", "iam")}
print(json.dumps([found, list(addresses)]))
"""
REGION_OF_CALL = "kms create-key --query KeyMetadata.Arn --output text | cut -d: -f4"
# This script replaces the aws program, and prints its arguments.
ECHO = '#!/bin/sh\nprintf "[%s]" "$@"\n'

needs_aws_cli = unittest.skipUnless(os.path.exists("/usr/bin/aws"), "it needs Debian's AWS CLI")


class ClientsTest(EndpointTest):
    def setUp(self):
        os.makedirs(self.estate.path(".aws"), exist_ok=True)
        self.estate.write(".aws/config", CONFIG)
        self.estate.write(".aws/credentials", CREDENTIALS)

    def script(self, text, **variables):
        if not HAS_NAMESPACES:
            self.skipTest("without namespaces, 'localhsm run' refuses to start beside ~/.aws")
        env = {"HOME": self.estate.work, "AWS_CONFIG_FILE": None, "AWS_SHARED_CREDENTIALS_FILE": None, **variables}
        return self.estate.run("localhsm", "run", "--", "sh", "-ec", text, env=env, check=True)

    def path_with_aws(self, program):
        directory = tempfile.mkdtemp(dir=self.estate.work)
        os.symlink(program, os.path.join(directory, "aws"))
        return directory + ":" + self.estate.environment()["PATH"]

    def test_user_credentials_and_endpoints_are_removed(self):
        said = self.script('env; cat "$AWS_CONFIG_FILE" "$AWS_SHARED_CREDENTIALS_FILE"', AWS_KMS_KEY_ID="mine",
                           NO_PROXY="example", **dict.fromkeys(SECRETS, "REAL")).stdout
        self.assertNotIn("REAL", said)
        for line in ("AWS_KMS_KEY_ID=mine", "LOCALHSM_RUN=1", "AWS_EC2_METADATA_DISABLED=true",
                     "no_proxy=127.0.0.1,localhost,example"):
            self.assertIn(line, said.splitlines())

    def test_user_region_setting_is_preserved(self):
        for variables, region in (({"AWS_PROFILE": "prod"}, "eu-central-1"), ({"AWS_REGION": ""}, "eu-west-1"),
                                  ({"AWS_DEFAULT_REGION": "sa-east-1"}, "sa-east-1")):
            self.assertEqual(region + "\n", self.script(f"localhsm {REGION_OF_CALL}", **variables).stdout)
        self.assertIn("\ncli_pager = \n", self.script('cat "$AWS_CONFIG_FILE"').stdout)

    @needs_aws_cli
    def test_a_script_chooses_its_own_region(self):
        done = self.script(f"""AWS_DEFAULT_REGION=sa-east-1 localhsm {REGION_OF_CALL}
            AWS_PROFILE=prod localhsm {REGION_OF_CALL}
            AWS_REGION=eu-west-1 aws --profile prod {REGION_OF_CALL}""", PATH=self.path_with_aws("/usr/bin/aws"))
        self.assertEqual(["sa-east-1", "eu-central-1", "eu-west-1"], done.stdout.split())

    def test_unknown_profile_and_broken_config_are_reported(self):
        done = self.script(f"localhsm {REGION_OF_CALL}", AWS_PROFILE="typo")
        self.assertEqual("eu-west-1\n", done.stdout)
        self.assertIn("default AWS profile: The config profile (typo) could not be found", done.stderr)
        self.estate.write(".aws/config", "broken")
        done = self.script(f"localhsm {REGION_OF_CALL}")
        self.assertEqual("us-east-1\n", done.stdout)
        self.assertIn("ignoring the Region and output format", done.stderr)

    def test_selected_profile_is_kept_with_dummy_credentials(self):
        self.estate.write("session.py", "import boto3\nsession = boto3.Session()\n"
                                        "print(session.region_name, session.get_credentials().access_key)")
        for name, profile, others, region in (
                ("AWS_PROFILE", "prod", {}, "eu-central-1"), ("AWS_PROFILE", "keys", {}, "us-east-1"),
                ("AWS_DEFAULT_PROFILE", "two words", {"AWS_DEFAULT_REGION": "sa-east-1"}, "sa-east-1")):
            done = self.script(f"""set -u; localhsm --profile "${name}" {REGION_OF_CALL}
                unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY; {sys.executable} session.py
                cat "$AWS_CONFIG_FILE" "$AWS_SHARED_CREDENTIALS_FILE" >&2""", **{name: profile}, **others)
            self.assertEqual([region, region, "test"], done.stdout.split())
            self.assertNotIn("REAL", done.stderr)

    def test_variables_do_not_change_the_settings_of_the_selected_profile(self):
        done = self.script(f"""localhsm {REGION_OF_CALL}; unset AWS_REGION AWS_DEFAULT_OUTPUT
            localhsm --profile prod kms create-key | jq -r .KeyMetadata.Arn | cut -d: -f4""",
                           AWS_PROFILE="prod", AWS_REGION="sa-east-1", AWS_DEFAULT_OUTPUT="table")
        self.assertEqual(["sa-east-1", "eu-central-1"], done.stdout.split())

    def after_print_env(self, show, options="", **variables):
        return self.estate.shell(f'eval "$(localhsm serve --print-env {options})"; echo "{show}"',
                                 env={"AWS_CONFIG_FILE": self.estate.path(".aws/config"), **variables})

    def test_print_env_keeps_the_region_of_the_profile(self):
        for profile, region in (None, "eu-west-1"), ("prod", "eu-central-1"), ("typo", "eu-west-1"):
            done = self.after_print_env("$AWS_REGION $AWS_DEFAULT_REGION", AWS_PROFILE=profile)
            self.assertEqual([region] * 2, done.stdout.split())
        self.estate.write(".aws/config", "[default]\nregion = $(echo eu-west-1)\n")
        done = self.after_print_env("$AWS_REGION $AWS_ACCESS_KEY_ID")
        self.assertEqual("us-east-1 test\n", done.stdout)
        self.assertIn("Region name is invalid", done.stderr)

    def test_print_env_adds_to_the_proxy_settings_of_the_evaluating_shell(self):
        ours = {"127.0.0.1", "localhost"}
        script = 'set -eu; . ./settings; eval "$(cat settings)"; printenv no_proxy NO_PROXY'
        for options, before, after in (
                ("", (None, None), [ours] * 2),
                ("", (None, "*"), [{"*"}] * 2),
                ("", ("", "*.example, $a'"), [{*ours, "*.example", " $a'"}] * 2),
                ("", ("a", "127.0.0.10"), [{*ours, "a"}, {*ours, "127.0.0.10"}]),
                ("--listen [::1]", ("localhost", None), [{*ours, "::1"}] * 2)):
            self.estate.shell(f"set -f; localhsm serve --print-env {options} >settings", env={"no_proxy": "printer"})
            for shell in filter(None, map(shutil.which, ("bash", "dash", "zsh"))):
                done = self.estate.run(shell, "-c", script, env=dict(zip(("no_proxy", "NO_PROXY"), before)), check=True)
                self.assertEqual(after, [set(line.split(",")) for line in done.stdout.splitlines()], shell)

    def test_print_env_redirects_every_version_of_boto3(self):
        self.estate.write("targets.py", "import boto3\nfor name in 'kms', 'cloudhsmv2', 'sts', 's3':\n"
                                        "    print(boto3.client(name).meta.endpoint_url)")
        for shell, way, listen, other in (
                ("bash", "shopt -s failglob; eval $(cat settings)", "127.0.0.1:81", "https://moto.test:5000"),
                ("dash", 'eval "$(cat settings)"', "[::1]:82", None),
                ("zsh", 'eval "$(cat settings)"', "127.0.0.1:83", "http://s3.test")):
            if not shutil.which(shell):
                continue
            self.estate.shell(f"localhsm serve --print-env --listen '{listen}' >settings")
            done = self.estate.run(shell, "-euc", f"{way}; {sys.executable} targets.py", check=True,
                                   env={"AWS_ENDPOINT_URL": other, "AWS_CONFIG_FILE": os.devnull})
            self.assertEqual([f"http://{listen}"] * 2 + [other or f"http://{listen}"] * 2, done.stdout.split(), shell)

    def test_print_env_can_be_read_by_lines(self):
        ours = {"127.0.0.1", "localhost"}
        self.estate.shell("localhsm serve --print-env >settings")
        self.estate.write("notes (1)", "An unquoted eval must not expand a pattern to this file's name.")
        ways = ['eval "$(grep ^export settings)"', "eval $(grep ^export settings)", "eval $(cat settings)",
                'eval "$(grep -v "^#" settings)"', 'eval "$(grep = settings)"',
                'eval "$(grep -i -e proxy -e AWS_ settings)"', 'set -a; eval "$(sed -n "s/^export //p" settings)"',
                *(f'while read {raw} line; do eval "$line"; done <settings' for raw in ("-r", ""))]
        runs = [(shell, way) for shell in filter(None, map(shutil.which, ("bash", "dash", "zsh"))) for way in ways]
        runs += [("bash", f"shopt -s {option}; eval $(cat settings)") for option in ("nullglob", "failglob")]
        for shell, way in runs:
            for before, after in ("corp.test", {*ours, "corp.test"}), ("*", {"*"}):
                done = self.estate.run(shell, "-euc", f"{way}; printenv no_proxy NO_PROXY AWS_REGION",
                                       env={"no_proxy": before}, check=True)
                values = [set(line.split(",")) for line in done.stdout.split()]
                self.assertEqual([after, after, {"us-east-1"}], values, done)
        parsed = dict(word.split("=", 1) for line in self.estate.read("settings").decode().splitlines()
                      if line.startswith("export ") for word in shlex.split(line)[1:])
        for name in "no_proxy", "NO_PROXY":
            self.assertLess(ours, set(parsed[name].split(",")))

    def test_print_env_falls_back_to_shared_memory_and_then_fails(self):
        if not namespaces.WITH_MOUNTS.get("root"):
            self.skipTest("user namespaces cannot be created here")
        settings = self.estate.lab_command("serve", "--print-env").stdout
        show = 'echo $? $AWS_ACCESS_KEY_ID $AWS_REGION; stat -c %a $AWS_DATA_PATH $AWS_DATA_PATH/endpoints.json'
        mount = 'mount -t tmpfs -o "$0" none /dev/shm; cd /; umask 0; exec "$@"'
        # The mount can hide the tests' own PATH.
        env = {"SETTINGS": settings, "TMPDIR": "/missing", "AWS_REGION": "us-east-1", "PATH": os.defpath}
        for shell in filter(shutil.which, ("bash", "dash", "zsh")):
            for way in 'eval "$SETTINGS"', 'eval $(echo "$SETTINGS")':
                for mode, expected in ("rw", "0 test us-east-1\n755\n644\n"), ("ro", "1 test us-east-1\n"):
                    done = self.estate.run(*namespaces.WITH_MOUNTS["root"], "unshare", "--mount", "sh", "-ec", mount,
                                           mode, shell, "-c", f"{way}; {show}", env=env)
                    self.assertEqual(expected, done.stdout, done)
                    self.assertEqual(mode == "ro", "Cannot write the endpoint table" in done.stderr, done)

    def test_print_env_avoids_a_temporary_directory_that_other_users_cannot_enter(self):
        settings = self.estate.lab_command("serve", "--print-env").stdout
        script = 'eval "$SETTINGS"; rm "$AWS_DATA_PATH/endpoints.json"; rmdir "$AWS_DATA_PATH"; echo "$AWS_DATA_PATH"'
        with tempfile.TemporaryDirectory(dir="/tmp") as parent:
            own = os.path.join(parent, "my files")
            os.mkdir(own, 0o755)
            for shell in filter(shutil.which, ("bash", "dash", "zsh")):
                for mode, expected in (0o700, "/tmp"), (0o711, own):
                    os.chmod(parent, mode)
                    done = self.estate.run(shell, "-euc", script, env={"SETTINGS": settings, "TMPDIR": own}, check=True)
                    self.assertEqual(expected, os.path.dirname(done.stdout), done)

    def test_region_can_replace_the_profile(self):
        self.estate.write("session.py", "import boto3; s = boto3.Session(); "
                                        "print(s.profile_name, s.region_name, s.get_credentials().method)")
        show = f"{sys.executable} session.py"
        self.assertEqual("default eu-central-1 env\n",
                         self.script(show, AWS_PROFILE=None, AWS_REGION="eu-central-1", AWS_DEFAULT_REGION=None).stdout)
        self.assertEqual("default eu-central-1 env\n",
                         self.after_print_env(f"$({show})", AWS_PROFILE=None, AWS_REGION="eu-central-1").stdout)

    def test_temporary_directory_can_contain_a_dollar_sign(self):
        os.mkdir(directory := self.estate.path("a$HOME"))
        done = self.script(f"AWS_PROFILE=prod localhsm {REGION_OF_CALL}", TMPDIR=directory)
        self.assertEqual(("eu-central-1\n", ""), (done.stdout, done.stderr))

    def test_old_boto3_with_every_profile(self):
        self.estate.write("sessions.py", SESSIONS)
        url, found = self.script(f"echo $AWS_ENDPOINT_URL; {sys.executable} sessions.py",
                                 AWS_REGION="us-east-1").stdout.splitlines()
        self.assertEqual([["test"] * 4, [url]], json.loads(found))

    def test_fips_and_dual_stack_endpoints_reach_the_simulator(self):
        # The source is the AWS SDKs and Tools Reference Guide, "Dual-stack and FIPS endpoints".
        self.estate.write("variants.py", """import boto3, botocore.config
for fips, dual in (True, False), (False, True), (True, True):
    config = botocore.config.Config(use_fips_endpoint=fips, use_dualstack_endpoint=dual)
    print(boto3.client("cloudhsmv2", config=config).describe_clusters()["ResponseMetadata"]["HTTPStatusCode"])
print(boto3.client("sts").get_caller_identity()["Account"])
""")
        done = self.script(f"AWS_USE_FIPS_ENDPOINT=true {sys.executable} variants.py")
        self.assertEqual(["200"] * 3 + ["111122223333"], done.stdout.split())

    @needs_aws_cli
    def test_old_aws_cli_is_redirected_by_name_and_by_path(self):
        done = self.script("/usr/bin/aws sts get-caller-identity --query Account\n"
                           f"/usr/bin/aws --profile prod {REGION_OF_CALL}\n"
                           f"AWS_DEFAULT_REGION=sa-east-1 aws --endpoint-url {self.url} {REGION_OF_CALL}",
                           PATH=self.path_with_aws("/usr/bin/aws"))
        self.assertEqual("111122223333\neu-central-1\nsa-east-1\n", done.stdout)
        self.assertIn(f"not to {self.url}", done.stderr)

    def test_the_wrapper_replaces_each_spelling_of_the_endpoint(self):
        os.chmod(self.estate.write("echo", ECHO), 0o755)
        done = self.script("localhsm run -- sh -c 'echo $AWS_ENDPOINT_URL; aws --endpoint a kms \"\" --endpoint-url=b "
                           "--endpoint-url $AWS_ENDPOINT_URL --encryption-context \"a=b *\" --endpoint-id=c'",
                           PATH=self.path_with_aws(self.estate.path("echo")))
        url, words = done.stdout.splitlines()
        self.assertEqual(f"[--endpoint-url][{url}][kms][][--encryption-context][a=b *][--endpoint-id=c]", words)
        self.assertEqual(2, done.stderr.count("sends this call to its own endpoint"))

    def test_network_option_keeps_the_user_endpoint_for_other_services(self):
        def run(script, **env):
            return self.estate.run("localhsm", "run", "--network", "sh", "-ec", script, check=True,
                                   env={"AWS_ENDPOINT_URL": self.url, **env}).stdout.split()

        self.estate.write("urls.py", "import boto3\nfor name in 'kms', 'cloudhsmv2', 'sts', 'ec2', 'iam', 's3':\n"
                                     "    print(boto3.client(name).meta.endpoint_url)")
        ours, *found = run(f"echo $AWS_ENDPOINT_URL_KMS $AWS_ENDPOINT_URL; {sys.executable} urls.py")
        self.assertNotEqual(self.url, ours)
        self.assertEqual([self.url] + [ours] * 3 + [self.url] * 3, found)

        os.chmod(self.estate.write("echo", ECHO), 0o755)
        ours, *found = run("echo $AWS_ENDPOINT_URL_KMS; aws --debug --region x kms a; echo; aws --profile kms ssm kms",
                           PATH=self.path_with_aws(self.estate.path("echo")))
        self.assertEqual([f"[--endpoint-url][{ours}][--debug][--region][x][kms][a]",
                          f"[--endpoint-url][{self.url}][--profile][kms][ssm][kms]"], found)
        # An endpoint that 'localhsm serve --print-env' exported must not be treated as the user's own endpoint.
        self.assertNotEqual([self.url], run("echo $AWS_ENDPOINT_URL", AWS_ENDPOINT_URL_CLOUDHSM_V2=self.url))


class OtherServicesTest(EndpointTest):
    def test_caller_identity_matches_the_api_log(self):
        identity = self.client("sts").get_caller_identity()
        self.kms.list_keys()
        logged = self.estate.lab_command("api-log").data["Records"][-1]["userIdentity"]
        self.assertEqual([logged[name] for name in ("accountId", "arn", "principalId")],
                         [identity[name] for name in ("Account", "Arn", "UserId")])

    def test_unsimulated_services_are_reported_in_each_protocol(self):
        for service, operation, code, name in (
                ("sts", "get_session_token", "InvalidAction", "sts:GetSessionToken"),
                ("ec2", "describe_vpcs", "InvalidAction", "ec2:DescribeVpcs"),
                ("s3", "list_buckets", "InvalidAction", "s3"),
                ("lambda", "list_functions", "UnknownOperationException", "lambda"),
                ("secretsmanager", "list_secrets", "UnknownOperationException", "secretsmanager")):
            self.refused(code, f"does not simulate {name}.", getattr(self.client(service), operation))

    def test_raw_sts_requests(self):
        signed = {"Authorization": "AWS4-HMAC-SHA256 Credential=a/20260101/us-east-1/sts/aws4_request"}
        for method, path, body, headers, status, text in (
                ("GET", "/?Action=GetCallerIdentity", None, signed, 200, "<Account>111122223333<"),
                ("POST", "/", "Version=2011-06-15&Action=GetCallerIdentity", signed, 200, "<Account>"),
                ("POST", "/", "Action=GetCallerIdentity", {}, 403, "MissingAuthenticationToken"),
                ("POST", "/", "Action=<x>", signed, 400, "MissingAction"),
                ("POST", "/", "Action=GetCallerIdentity", {**signed, "Origin": "null"}, 403, "web pages")):
            connection = http.client.HTTPConnection("127.0.0.1", self.port)
            connection.request(method, path, body, headers)
            answer = connection.getresponse()
            self.assertEqual(status, answer.status)
            self.assertIn(text, answer.read().decode())

    def test_print_env_does_not_override_existing_variables(self):
        show = 'eval "$(localhsm serve --print-env)"; echo $AWS_REGION $AWS_DEFAULT_REGION $AWS_ENDPOINT_URL'
        done = self.estate.shell(show)
        self.assertEqual("us-east-1 us-east-1 http://127.0.0.1:4577\n", done.stdout)
        self.assertIn("JavaScript 2 ignore these settings", done.stderr)
        done = self.estate.shell(show, env={"AWS_REGION": "eu-west-1", "AWS_ENDPOINT_URL": "mine"})
        self.assertEqual("eu-west-1 eu-west-1 mine\n", done.stdout)


if __name__ == "__main__":
    unittest.main(verbosity=2)
