#!/usr/bin/env python3
"""Tests 'localhsm translate' by comparing Client SDK 3 commands with their cloudhsm-cli translations."""

import base64
import json
import pathlib
import re
import shlex

import tables
import lab
from lab import ALICE, PASSWORD

SINGLE = f"key_mgmt_util singlecmd loginHSM -u CU -s alice -p '{PASSWORD}' "
CMU = "cloudhsm_mgmt_util /opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg"
LOGIN_ADMIN = f"loginHSM CO admin {PASSWORD}"
RANDOM = ("check-value", "modulus", "ec-point")


class TranslateTest(lab.LabTest):
    def setUp(self):
        self.estate = self.lab.estate("sdk3")

    def translate(self, script, status=0):
        result = self.estate.run("localhsm", "translate", "--users", "3=alice,4=bob", stdin=script)
        self.assertEqual(result.status, status, str(result))
        return result.stdout

    def old(self, line):
        """Runs a key_mgmt_util command, and returns the handles of the keys that it created."""
        return re.findall(r"(?i)key handle: (\d+)", self.estate.shell(SINGLE + line).stdout)

    def new(self, line, status=0):
        return self.estate.shell(self.translate(SINGLE + line, status)).data

    def take_keys(self, label, ignored=()):
        """Deletes the keys with this label, and returns their 'key list' entries without the 'ignored' attributes."""
        keys = self.estate.ask("key", "list", "-v", "--filter", f"attr.label={label}", as_user=ALICE)["matched_keys"]
        self.assertTrue(keys)
        for key in keys:
            self.new(f"deleteKey -k {int(key.pop('key-reference'), 16)}")
            for name in (*ignored, *(["key-length-bytes"] if "modulus" in key["attributes"] else [])):
                key["attributes"].pop(name, None)
        return sorted(keys, key=lambda key: key["attributes"]["class"])

    def assert_same_keys(self, line, ignored=()):
        with self.subTest(line=line):
            self.old(line + " -l '-a b'")
            expected = self.take_keys("-a b", ignored)
            self.new(line + " -l '-a b'")
            self.maxDiff = None
            self.assertEqual(self.take_keys("-a b", ignored), expected)

    def test_generated_keys(self):
        for line in ("genSymKey -t 31 -s 24 -nex -u 4 -id one -min_srv 2", "genSymKey -t 16 -s 40 -m_value 0",
                     "genRSAKeyPair -m 2048 -e 65539 -nex -id two", "genECCKeyPair -i 14 -u 4"):
            self.assert_same_keys(line, RANDOM)

    def test_wrapped_and_imported_keys(self):
        aes, = self.old("genSymKey -t 31 -s 24 -l aes")
        kek, = self.old("genSymKey -t 31 -s 32 -l kek")
        rsa, ec = self.old("genRSAKeyPair -m 2048 -e 65537 -l rsa"), self.old("genECCKeyPair -i 2 -l ec")
        self.estate.write("aad", b"more\n")
        for key, kind, mechanism, (wrapping, unwrapping) in (
                (rsa[1], "3 -kt 0", "4", (kek, kek)), (aes, "4 -kt 16", "5", (kek, kek)),
                (aes, "4 -kt 21", "6", (kek, kek)), (ec[1], "3 -kt 3", "7 -t 4", rsa), (aes, "4 -kt 31", "8", rsa),
                (aes, "4 -kt 31", "11", (kek, kek)), (aes, "4 -kt 31", "11 -tag_size 12 -aad aad", (kek, kek)),
                (aes, "4 -kt 31", "10 -iv_file iv", (kek, kek))):
            wrap = self.old if "iv_file" in mechanism else self.new
            wrap(f"wrapKey -k {key} -w {wrapping} -m {mechanism} -noheader -out w")
            self.assert_same_keys(f"unWrapKey -f w -w {unwrapping} -m {mechanism} -noheader -kc {kind}")
        for public, private in rsa, ec:
            for line in f"getCaviumPrivKey -k {private}", f"exportPubKey -k {public}":
                self.old(line + " -out old.pem")
                self.new(line + " -out new.pem")
                self.assertEqual(self.estate.read("new.pem"), self.estate.read("old.pem"))
            self.assert_same_keys("importPubKey -f new.pem -id peer")

    def test_signatures(self):
        rsa, ec = self.old("genRSAKeyPair -m 2048 -e 65537 -l rsa"), self.old("genECCKeyPair -i 2 -l ec")
        self.estate.write("message", b"hello")
        for number in 1, 2, 3, 4, 6, 7, 8, 9, 17, 18, 19:
            with self.subTest(mechanism=number):
                public, private = rsa if number < 15 else ec
                sign = f"sign -f message -k {private} -m {number} -out s"
                verify = f"verify -f message -k {public} -m {number} -s s"
                self.old(sign)
                for line in sign, verify:
                    warnings = self.estate.run("localhsm", "translate", stdin=SINGLE + line).stderr
                    self.assertEqual("DER" in warnings, number >= 15, warnings)
                if number >= 15:
                    # Convert the signature as 'crypto verify ecdsa --help' describes.
                    parsed = self.estate.shell("openssl asn1parse -inform DER -in s").stdout
                    numbers = re.findall(r"INTEGER +:(\w+)", parsed)
                    self.estate.write("s", b"".join(int(each, 16).to_bytes(32, "big") for each in numbers))
                self.new(verify)
                raw = base64.b64decode(self.new(sign, status=1)["signature"])
                self.estate.write("s", raw)
                if number >= 15:
                    # Convert the signature as 'crypto sign ecdsa --help' describes.
                    self.estate.write("rs.cnf", "asn1=SEQUENCE:rs\n[rs]\n"
                                                f"r=INTEGER:0x{raw[:32].hex()}\ns=INTEGER:0x{raw[32:].hex()}\n")
                    self.estate.shell("openssl asn1parse -genconf rs.cnf -noout -out s")
                self.old(verify)

    def test_filters(self):
        handle, = self.old("genSymKey -t 31 -s 16 -l one -id x")
        self.old("genECCKeyPair -i 2 -l two")
        check = self.new(f"getKeyInfo -k {handle}")["matched_keys"][0]["attributes"]["check-value"]
        for options in "-c 4 -sess 0", "-t 31", "-l one", "-id x", f"-kcv {check}", f"-kcv {check[2:]}":
            found = self.new("findKey " + options)["matched_keys"]
            self.assertEqual([int(key["key-reference"], 16) for key in found], [int(handle)])

    def test_a_whole_script(self):
        script = f"""#!/bin/sh
set -e
user=alice password='{PASSWORD}'
for n in 1 2; do key_mgmt_util singlecmd loginHSM -u CU -s $user -p "$password" \\
\tgenSymKey -t 31 -s $((8 + 8 * n)) -l "key $n" -id "id$n" 2>&1 >log; done # two keys
{CMU} <<-EOF
\tloginHSM CO admin $password
\tcreateU CU carol $password
\ty
\tcreateUser CO dave $password
\tn
\tcreateUser CO erin $password
\ty
\tdeleteUser CO erin
\tchangePswd CU carol Other-pass1
\ty
\tlogoutHSM
\tloginHSM CU $user $password
\tshareKey $handle 4 1
\ty
\tsetAttribute $handle 262 0
\ty
\tsetAttribute $handle 3 renamed
\ty
\tquit
EOF
key_mgmt_util singlecmd loginHSM -u CU -s carol -p Other-pass1 findKey
exit
"""
        translated, states = self.translate(script), []
        self.assertNotIn("mgmt_util", translated)
        for text in script, translated:
            self.estate = self.lab.estate("sdk3")
            result = self.estate.shell(text, env={"handle": self.old("genSymKey -t 31 -s 16 -l first")[0]})
            self.assertEqual(result.stderr, "")
            states.append([self.estate.ask("user", "list"),
                           *(self.take_keys(label, RANDOM) for label in ("key 1", "key 2", "renamed"))])
        self.assertEqual(*states)

    def cmu(self, *lines, config=CMU.split()[1]):
        return self.estate.run("cloudhsm_mgmt_util", config, stdin="\n".join(lines) + "\n", check=True).stdout

    def line_of(self, old, **blanks):
        """Translates one interactive command, and replaces its <NAME> placeholders with the keyword arguments."""
        new = self.estate.run("localhsm", "translate", "--users", "5=carol", *old.split()).stdout.strip()
        return re.sub(r"'<(\w+)>'", lambda blank: blanks[blank[1]], new)

    def test_quorum(self):
        register = "registerQuorumPubKey CO dana token token.sig bob.pub"
        login, create = f"loginHSM CO dana {PASSWORD}", f"createUser CU carol {PASSWORD}"

        def old():
            self.estate.shell("echo token >token && openssl dgst -sha256 -sign dana.key -out token.sig token")
            self.cmu(login, register, "y", "setMValue 3 2", "y", "getToken 3 dana user.token")
            self.estate.shell("approval-file user.token 2 admin dana")
            self.cmu(login, "approveToken approval.txt", create, "y")

        def new():
            with lab.LiveSession(self.estate) as session:
                session.must(self.line_of(login))
                session.must("quorum token-sign generate --service registration --token token")
                self.estate.shell("sign-token token dana")
                for line in register, "setMValue 3 2", "getToken 3 dana user.token":
                    session.must(self.line_of(line, TOKEN="token"))
                self.assertEqual(session.must(self.line_of("getMValue 3"))["user"], 2)
                tokens = session.must(self.line_of("listTokens"))["tokens"]
                self.assertEqual({token["username"] for token in tokens}, {"dana"})
                self.assertEqual(session.ask(self.line_of(create))["error_code"], 1)
                self.estate.shell("approve user.token admin dana")
                session.must(self.line_of(create) + " --approval user.token")

        states = []
        for run in old, new:
            self.estate = self.lab.estate("sdk3_quorum")
            self.estate.shell("cp bob.key dana.key")
            self.cmu(LOGIN_ADMIN, f"createUser CO dana {PASSWORD}", "y")
            run()
            states.append(self.cmu(login, "listUsers", "getMValue 3", "getMValue 4", "listTokens"))
        self.assertRegex(states[0], r"(?s)dana +YES.*carol.*\[2\]")
        self.assertEqual(*states)

    def test_activation(self):
        line, states = f"changePswd PRECO admin {PASSWORD}", []
        for run in (lambda: self.cmu("loginHSM PRECO admin password", line, "y"),
                    lambda: self.estate.session(self.line_of(line), check=True)):
            self.estate = self.lab.estate("sdk3_initialized")
            run()
            states.append(self.cmu(LOGIN_ADMIN, "listUsers"))
        self.assertIn("loginHSM success", states[0])
        self.assertEqual(*states)

    def test_sync_user_and_sync_key_to_a_clone(self):
        source = self.estate.clusters["source"]
        backup = self.estate.newest_backup()
        self.cmu(LOGIN_ADMIN, f"createUser CU carol {PASSWORD}", "y")
        handle, = self.old("genSymKey -t 31 -s 32 -l data -nex")
        old, new = (self.estate.up(name, "--hsm-type", "hsm1.medium", "--source-backup-id", backup)["cluster-id"]
                    for name in ("old", "new"))

        clone = self.estate.lab_command("cloudhsmv2", "describe-clusters", "--filters", f"clusterIds={old}").answer
        config = json.loads(pathlib.Path(self.estate.client, "etc", "cloudhsm_mgmt_util.cfg").read_text("utf-8"))
        for hsm in clone["Clusters"][0]["Hsms"]:
            config["servers"][1].update(name=hsm["EniIp"], hostname=hsm["EniIp"])
            self.cmu(LOGIN_ADMIN, "server 0", "syncUser 5 1", f"syncKey {handle} 1",
                     config=self.estate.write("sync.cfg", json.dumps(config)))
        for line, user in ("syncUser 5 1", lab.ADMIN), (f"syncKey {handle} 1", ALICE):
            self.estate.ask(*self.line_of(line, ROLE="crypto-user", SOURCE=source, DESTINATION=new).split(),
                            as_user=user, env={"DESTINATION_" + name: value for name, value in user.items()})

        states = [(self.estate.ask("user", "list", "--cluster-id", cluster),
                   self.estate.ask("key", "list", "-v", "--cluster-id", cluster, as_user=ALICE))
                  for cluster in (source, old, new)]
        for _, keys in states:
            del keys["matched_keys"][0]["key-reference"]
        self.assertEqual(states[1:], [states[0]] * 2)

    def test_shell_metacharacters_in_labels_are_quoted(self):
        label = "$(touch made); `x` \"'"
        self.new("genSymKey -t 31 -s 16 -l " + shlex.quote(label))
        line = self.estate.lab_command("translate", *"genSymKey -t 31 -s 16 -l".split(), label).stdout
        self.estate.session(lab.LOGIN_ALICE, line)
        self.assertEqual(len(self.take_keys(label)), 2)

    def test_untranslatable_lines_are_left_unchanged(self):
        for line in (SINGLE + "genSymKey -t $type -s 16 -l x", SINGLE + "findKey -l 'open", SINGLE, SINGLE + "x " * 99,
                     f'echo "; {SINGLE} findKey"', "KMU=/opt/cloudhsm/bin/key_mgmt_util", SINGLE + "$(" * 99):
            self.assertEqual(self.translate(line + "\n", status=1), line + "\n")

    def test_a_script_is_read_like_other_text_files(self):
        script = "genSymKey -t 31 -s 32 -l clé\r\nfindKey -l clé\r\n"
        expected = self.translate(script)
        self.assertRegex(expected, "key generate-symmetric aes .*clé")
        for command in "localhsm translate script", "localhsm translate <script":
            for encoding in "utf-8", "utf-16-le", "utf-16-be":
                self.estate.write("script", f"\ufeff{script}".encode(encoding))
                self.assertEqual(self.estate.shell(command).stdout, expected)
            for encoding in "cp1252", "utf-16-le", "utf-32":
                self.estate.write("script", script.encode(encoding))
                result = self.estate.shell(command, check=False)
                self.assertEqual((result.status, result.stdout), (1, ""))
                self.assertIn("line 1: The line is not valid UTF-8 text", result.stderr)

    def test_every_command_on_a_line_is_translated(self):
        old = SINGLE + "listUsers"
        new = self.translate(old).strip()
        for line, status in (("{0}; " * 500, 0), ("if ! {0} && sudo {0}; then \\\n {0}; fi", 0),
                             ('a=`{0}` b=`{0}` c="$({0})"', 1), ("{0}; " + "$(a " * 99, 1)):
            self.assertEqual(self.translate(line.format(old), status), line.format(new) + "\n")
        for argument in (f"echo \\; {old}\n", f"echo `date` {old}\n"):
            self.assertEqual(self.translate(argument, status=1), argument)

    def assert_reported(self, script, warning):
        result = self.estate.run("localhsm", "translate", stdin=script + "\n")
        self.assertEqual(result.status, 1, script)
        self.assertIn(warning, result.stderr, script)

    def test_programs_keep_their_directories(self):
        for path in ("{}", "./{}", '"$BIN"/{}', '"${{BIN}}/{}"', "$ROOT/opt/cloudhsm/bin/{}", "'/my tools'/'{}'",
                     '"$(dirname "$0")/{}"'):
            kmu, cmu, cli = map(path.format, ("key_mgmt_util", "cloudhsm_mgmt_util", "cloudhsm-cli"))
            script = (f"sudo {path.format('configure')} -a $IP\n{kmu} singlecmd loginHSM -u CU -s a -p $P listUsers\n"
                      f'{cmu} "{CMU.split()[1]}" <<E\nE\n')
            self.assertEqual(self.translate(script).splitlines(),
                             [f"sudo {path.format('configure-cli')} -a $IP",
                              f"CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=a:$P {cli} user list",
                              f"{cli} interactive <<E", "E"])
        self.assert_reported(SINGLE.replace("key_mgmt_util", '"$KMU"') + "listUsers", "directory is unknown")

    def test_possible_change_of_cluster_is_reported(self):
        for file in "staging.cfg", "$CFG", "staging/cloudhsm_mgmt_util.cfg", CMU.split()[1] + ".old":
            self.assert_reported(f"cloudhsm_mgmt_util {file} <<E\nlistUsers\nE", "another cluster")
        self.assert_reported(f"configure -a $A\nconfigure --cmu $B\n{SINGLE} findKey", "the same cluster")
        self.assert_reported(f"f() {{ {SINGLE} findKey; }}\nconfigure --cmu $B\nf", "the same cluster")
        self.translate(f"configure -a $A\nconfigure --cmu $A\n{SINGLE} findKey\n")
        self.translate(f"configure --cmu $B\n{CMU} <<E\nlistUsers\nE\n")

    def test_leftovers_are_reported(self):
        call = SINGLE + "listUsers"
        for leftover in ("sudo service cloudhsm-client start", f"timeout 60 {call}", "sudo -E configure -a $IP",
                         "./configure -m", "tool=${BIN}/configure", '"$CONFIGURE" -a $IP', "ssh a 'configure -a 1'",
                         "cp staging.cfg $ETC/cloudhsm_client.cfg", f'{SINGLE} findKey -l "$({call})"',
                         "configure() { :; }; configure -a $IP", f"$CMU $CFG <<E\n{LOGIN_ADMIN}\nE",
                         'echo "loginHSM -u CU -s a -p $P" | "$KMU"'):
            for script in leftover, f"{call} && {leftover}":
                self.assert_reported(script, "refers to Client SDK 3")
        self.assert_reported(f"key_mgmt_util <<E\ndeleteKey -k $({call})\nE", "refers to Client SDK 3")
        others = "./configure --prefix=/usr\ndpkg --configure -a\naws configure list\nbin/configure-cli -a $IP\n"
        self.assertEqual(self.translate(others), others)
        self.translate(f"{call} >>key_mgmt_util.log # Run key_mgmt_util\n")

    def test_values_that_the_shell_could_change_are_reported(self):
        pair, session = "genECCKeyPair -i 2 ", "key_mgmt_util <<E\n{}\nE\n".format
        for options in ("-l a -id $(uuidgen)", "-l `date +%N`", '-l "a$RANDOM"', "-l ${SECONDS}s", "-l ${a[i++]}",
                        "-l ${a[1+RANDOM%2]}"):
            self.assert_reported(SINGLE + pair + options, "two different values")
        self.translate(f"{SINGLE} {pair} -l RANDOM-$TTL_SECONDS -id $RANDOM_ID\n")
        self.assert_reported(session(pair + "-l '$(uuidgen)'"), "two different values")
        for script in (session("findKey -id '$ID'"), session(r"findKey -id 'a\\b'"), session("findKey -id a|$ID"),
                       f"ssh host <<E\n{SINGLE} findKey -id '$ID'\nE"):
            self.assert_reported(script, "here-document")
        self.estate.write("id-1", "")
        self.assert_same_keys("genSymKey -t 31 -s 16 -id id-*", RANDOM)
        self.translate(f"{SINGLE} genSymKey -t 31 -s 16 -l $(date +%N)\n{SINGLE} {pair} -l '$(a)' -id '$ID'\n")
        script = session(f"loginHSM -u CU -s alice -p {PASSWORD}\n{pair} -l '$LABEL' -id \"$ID\"")
        self.estate.shell(self.translate(script), env={"LABEL": "my pair", "ID": "a b"})
        self.assertEqual([key["attributes"]["id"] for key in self.take_keys("my pair")], ["0x612062"] * 2)

    def test_warns_if_the_script_reads_the_output(self):
        for script in ('{0} >"$out"\ngrep -q x "${{out}}"', "{0} >>$dir/keys.txt 2>&1\ncd $dir; tail keys.txt",
                       "out=/tmp/keys\n{0} &>$out\nwc /tmp/keys", "{0} >keys\nwhile read a; do echo; done <keys",
                       "{0} 2>/dev/null | tail", "{0} | tee log", "a=$({0} 2>/dev/null)", "a=$(\n{0}\n)",
                       "{{\n{0}\n}} >keys\ncat keys", "for i in 1 2; do\nif {0}; then :; fi\ndone | tail",
                       "(\n{0}\n) >keys; cat keys", "case $a in\nb)\n{0};;\nesac | tail",
                       'f() {{\n{0}\n}}\ng() {{ f; }}\na="$(g)"', "function f\n{{\n{0}\n}}\nretry f >k\ncat k",
                       "f() {{ {0}; }} >keys\nf\ncat keys", "{0} > >(tail)", "read a < <({0} 2>&1 </dev/null)",
                       "exec >keys\n{0}\ncat keys", "{0} >&3", "# it's\ncat <<E\nit's\nE\n{0} >k\ncat k",
                       CMU + " <<E | tail\nlistUsers\nE", "a=$(" + CMU + " <<'E'\nlistUsers\nE\n)",
                       CMU + " >users <<E\nlistUsers\nE\ncat users"):
            with self.subTest(script):
                result = self.estate.run("localhsm", "translate", stdin=script.format(SINGLE + "findKey") + "\n")
                self.assertEqual(result.status, 1)
                self.assertIn("The script reads the output", result.stderr)

    def test_no_warning_if_the_output_is_never_read(self):
        for script in ("{0} >/dev/null; cat </dev/null", '{0} >>"$log"\ndate >>$log 2>>$log\nrm "$log"\n# the $log',
                       "{0} 2>errors\ncat errors", "{0} >keys\ncat monkeys", "{0} || ls | tail",
                       "f() {{\n{0}\nf\n}}\nf >log\nls | tail", "f() {{ {0} >/dev/null; }}\na=$(f)",
                       "log=$(mktemp)\n{{ {0}; }} >$log\nb=$(mktemp)\necho 'Key Handle'"):
            with self.subTest(script):
                self.translate(script.format(SINGLE + "findKey") + "\n")

    def test_warns_about_scripts_that_expect_sdk3_output(self):
        for script, warning in (("spawn key_mgmt_util", "expect script"),
                                ("grep 'Handles of matching keys:' $1", "searches for Client SDK 3 output"),
                                ('[[ $a == *"Cluster Error Status"* ]]', "searches for Client SDK 3 output")):
            result = self.estate.run("localhsm", "translate", stdin=script + "\n")
            self.assertEqual((result.status, result.stdout), (1, script + "\n"))
            self.assertIn(warning, result.stderr)

    def test_passwords_typed_at_hpswd_prompts_are_dropped(self):
        for passwords in ("Secret-1\n", "Secret-1\n" * 2):
            result = self.estate.run("localhsm", "translate", stdin=f"createUser CU carol -hpswd\n{passwords}y\n")
            self.assertEqual((result.status, result.stdout), (1, "user create --username carol --role crypto-user\n"))
            self.assertNotIn("Secret-1", result.stderr)
            self.assertEqual(self.translate(f"createUser CU carol -hpswd\n{passwords}n\nlistUsers\n"), "user list\n")

    def test_pasted_session_needs_no_password_line_after_hpswd(self):
        self.assertEqual(self.translate("aws-cloudhsm>loginHSM CO admin -hpswd\n\taws-cloudhsm>listUsers\n"),
                         "login --username admin --role admin\nuser list\n")

    def test_table_lists_every_command_with_valid_translations(self):
        page = self.estate.lab_command("translate", "--table").stdout
        programs = tables.programs(with_look=True)
        for tool in ("key_mgmt_util", "cloudhsm_mgmt_util"):
            commands, _ = programs[tool]
            part = page.split(f"## {tool}\n")[1].split("\n## ")[0]
            self.assertEqual(set(re.findall(r"(?m)^\| `(\w+)", part)), {command.path for command in commands})
        self.assertNotRegex(page, r"\| None \| (\w+: |unknown)", "an example is refused")
        lines = [line for line in re.findall(r"(?m)^\| `.*?` \| `(.*?)` \|", page)
                 if line != "quit" and "mfa-token-sign" not in line]
        self.assertGreater(len(lines), 50)
        text = "\n".join(lines).replace("<ROLE>", "admin").replace("<TYPE>", "ec-public")
        result = self.estate.session(text.replace("<HEX>", "0x" + "00" * 12))
        self.assertNotIn("error: ", result.stderr)


if __name__ == "__main__":
    lab.main()
