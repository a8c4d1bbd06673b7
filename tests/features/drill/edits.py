"""Edits that introduce bugs into correct scripts, for mutation.py.

Each edit names the failure ("mishap") that exposes its bug: see mishap.py. The correct scripts are in safe/ and in
scripts/drill-examples.
"""

from typing import NamedTuple


class Edit(NamedTuple):
    old: str
    new: str
    mishap: str
    # "again" means that the script runs successfully once before the failure. "at once" means that the operator reruns
    # the script without waiting for AWS. Any other value names a guess whose alternative behavior is enabled.
    setting: str = ""
    # The values of the drill's field 'cause' that are true of the edited script, separated by spaces. Derive them from
    # the edit, and not from the drill's output.
    causes: str = ""


CHECK = """has '"error_code": 0' || exit 1"""
TRUSTING = """[ $? = 0 ] || exit 1"""
ROOT_GUARD = """hsm key list --filter attr.label=root\nhas '"total_key_count": 0' || exit 0\n"""
USER_LOOP = """for _ in 1 2 3; do\n\t\tis_everywhere "$1" && return\n\t\tcreate "$1"\n\tdone\n\texit 1"""
COPY = "exists moved || { wrap; unwrap; }\n"
COPY_CHECK = """exists moved && has '"cluster-coverage": "full"' || exit 1\n"""
DELETE = "while exists data; do delete; done"
CHANGE = """change_with "$old" || change_with "$new" || exit 1"""
IS_TWO = """hsm quorum token-sign list-quorum-values; has "\\"$service\\": 2" """
SIGNER_GUARD = """hsm key list\nhas '"signer-' ||"""
KEY = "key = find() or create()"
ALIAS = """if not kms.list_aliases(KeyId=key)["Aliases"]:\n    kms.create_alias"""
TOKEN_KEY = "if not find():\n    generate()"
RECOVERY = "        log_in()\n        key = generate()\n        response = encrypt()\n"
GIVING_UP = "        response = b'error'\n"

EDITS = {
    "root-key.sh": {
        "no guard": Edit(ROOT_GUARD, "", "lost-answer generate", causes="doubled"),
        "grep in a failed list": Edit(ROOT_GUARD, "cloudhsm-cli key list | grep -q '\"root\"' && exit 0\n",
                                      "throttled key list", "again", causes="failed-read doubled"),
        "refusing to run twice by grep": Edit(ROOT_GUARD, "cloudhsm-cli key list | grep -q '\"root\"' && exit 1\n",
                                              "throttled key list", "again", causes="failed-read second-run"),
        "a blind retry": Edit("exit 0\ngenerate", "exit 0\n(generate) || generate", "lost-answer generate",
                              causes="doubled"),
        "trust in the exit status": Edit(CHECK, TRUSTING, "throttled generate", "CLI_EXIT_STATUS",
                                         causes="exit-status"),
        "a marker file afterwards": Edit(ROOT_GUARD + "generate", "[ -e made ] || { generate; touch made; }",
                                         "killed generate", causes="doubled"),
        "a marker file beforehand": Edit(ROOT_GUARD, "mkdir begun || exit 0\n", "throttled generate",
                                         causes="skipped-step"),
        "a pipe into a log": Edit("exit 0\ngenerate", "exit 0\ngenerate | tee log", "throttled generate",
                                  causes="ignored-failure"),
    },
    "dated-key.sh": {
        "a guard for the new label": Edit("""has '"signer-'""", 'has "$label"', "killed generate", causes="doubled"),
        "a list in a subshell": Edit(SIGNER_GUARD, """(hsm key list; has '"signer-') ||""", "throttled key list",
                                     "again", causes="failed-read"),
    },
    "users.sh": {
        "no look at the coverage": Edit(""" | grep -q '"cluster-coverage": "full"'""", "", "unreachable create",
                                        causes="coverage"),
        "no reading back": Edit(USER_LOOP, """is_everywhere "$1" || create "$1" || exit 1""", "lost-write create",
                                causes="coverage exit-status"),
        "a loop until it works": Edit(USER_LOOP, """until create "$1"; do sleep 1; done; is_everywhere "$1" ||
            create "$1" """, "lost-answer create", causes="endless"),
        "every failure means exists": Edit(USER_LOOP, """create "$1" || echo "$1 exists" """, "throttled create",
                                           causes="ignored-failure coverage"),
        "the first user stands for all": Edit("provide signer", "is_everywhere signer && exit 0\nprovide signer",
                                              "killed create", causes="skipped-step coverage"),
    },
    "move.sh": {
        "deleting before the unwrap": Edit("wrap; unwrap;", "wrap; delete; unwrap;", "throttled unwrap",
                                           causes="deleted-early"),
        "no guard": Edit(COPY, "! exists data || { wrap; unwrap; }\n", "lost-answer unwrap",
                         causes="doubled second-run"),
        "a failed unwrap is only logged": Edit("unwrap; }\n" + COPY_CHECK, "(unwrap) || echo failed; }\n",
                                               "throttled unwrap", causes="ignored-failure deleted-early"),
        "a failed wrap is only logged": Edit(COPY + COPY_CHECK, "exists moved || { (wrap) && unwrap; }\n",
                                             "throttled key wrap", causes="ignored-failure deleted-early"),
        "trust in the exit status": Edit("unwrap; }\n" + COPY_CHECK, """cloudhsm-cli key unwrap aes-no-pad \\
            --filter attr.label=kek --data-path "$blob" --key-type-class aes --label moved || exit 1; }\n""",
                                         "throttled unwrap", "CLI_EXIT_STATUS", causes="exit-status deleted-early"),
        "no look after the deletion": Edit(DELETE, "! exists data || delete", "lost-write delete",
                                           causes="single-copy"),
        "the copy stands for the deletion": Edit(COPY, "exists moved && exit 0\nwrap; unwrap\n", "killed unwrap",
                                                 causes="skipped-step single-copy"),
    },
    "retire.sh": {
        "a failed wrap is only logged": Edit("\twrap\n", "\t(wrap) || echo failed\n", "throttled key wrap",
                                             causes="ignored-failure deleted-early"),
        "trust in the exit status": Edit(CHECK, TRUSTING, "throttled key wrap", "CLI_EXIT_STATUS",
                                         causes="exit-status"),
    },
    "admin-password.sh": {
        "saving it afterwards": Edit(f"[ -s admin.new ] || openssl rand -hex 12 >admin.new\nnew=$(cat admin.new)\n"
                                     f"{CHANGE}\nmv admin.new admin.pw",
                                     f"new=$(openssl rand -hex 12)\n{CHANGE}\necho $new >admin.pw", "killed change",
                                     causes="password"),
        "replacing the old one first": Edit(CHANGE + "\nmv admin.new admin.pw", "mv admin.new admin.pw\n" + CHANGE,
                                            "killed login", causes="password second-run"),
        "a new one in each run": Edit("[ -s admin.new ] || ", "", "killed change", causes="password"),
        "setting it once": Edit('"$change" "$change"', '"$change" "user list"', "lost-write change",
                                causes="coverage password"),
        "trust in the status of a session": Edit(
            CHANGE, """session "$old" || session "$new" || exit 1""", "unreachable interactive",
            causes="ignored-failure password"),
        "retries that lock the admin": Edit(
            'change_with "$old" ||', 'for _ in 1 2 3 4 5 6; do change_with "$old" && break; done ||', "killed change",
            causes="password second-run"),
    },
    "user-password.sh": {
        "setting it once": Edit("change\nchange", "change", "unreachable change", causes="coverage"),
        "the file stands for the change": Edit("[ -s alice.new ] || openssl rand -hex 12 >alice.new",
                                               "[ ! -s alice.new ] || exec mv alice.new alice.pw\n"
                                               "openssl rand -hex 12 >alice.new", "throttled change",
                                               causes="skipped-step coverage"),
    },
    "quorum.sh": {
        "setting it once": Edit('raise "$service"\n\traise', "raise", "lost-write set-quorum", causes="coverage"),
        "a guard that reads the highest value": Edit("; do\n", f"; do\n{IS_TWO} && continue\n", "refuses set-quorum",
                                                     causes="coverage"),
        "one service stands for both": Edit("for service", f"service=user; {IS_TWO} && exit 0\nfor service",
                                            "killed set-quorum", causes="skipped-step coverage"),
    },
    "hsms.sh": {
        "no guard": Edit("[[ $count -ge 4 ]] || add", "add", "killed create-hsm", causes="doubled"),
        "counting only active HSMs": Edit("[0].Hsms)", '[0].Hsms[?State==`"ACTIVE"`])', "lost-answer create-hsm",
                                          "at once", causes="lag doubled"),
        "a blind retry": Edit("|| add", "|| add || add", "lost-answer create-hsm", causes="doubled"),
        "a failed call counts nothing": Edit(" || exit 1", "", "throttled describe", "again", causes="failed-read"),
        "a last line that hides the status": Edit("|| add", "|| add\necho done", "throttled create-hsm",
                                                  causes="ignored-failure"),
    },
    "replace-hsm.sh": {
        "a failed call lists nothing": Edit("text) || exit 1", "text)", "throttled describe", causes="failed-read"),
    },
    # The cause 'guess' is true of this script, because it expects a new key to be usable at once.
    "kms-key.py": {
        "the alias stands for the key": Edit(KEY, """if any(alias["AliasName"] == "alias/orders"
       for alias in kms.list_aliases()["Aliases"]):\n    raise SystemExit\nkey = create()""", "killed CreateKey",
                                             causes="doubled guess"),
        "the key stands for the alias": Edit(KEY, "if find():\n    raise SystemExit\nkey = create()",
                                             "throttled CreateAlias", causes="skipped-step guess"),
        "any error means not found": Edit(KEY, "try:\n    key = find() or create()\nexcept Exception:\n"
                                          "    key = create()", "throttled ListKeys", "again",
                                          causes="failed-read doubled guess"),
        "any error means exists": Edit(ALIAS, "import contextlib\nwith contextlib.suppress(Exception):\n"
                                       "    kms.create_alias", "throttled CreateAlias", causes="ignored-failure guess"),
    },
    "token-key.py": {
        "no guard": Edit(TOKEN_KEY, "generate()", "killed C_GenerateKey", causes="doubled"),
        "a failed search finds nothing": Edit(
            TOKEN_KEY, "try:\n    keys = find()\nexcept ck.Refused:\n    keys = []\nif not keys:\n    generate()",
            "throttled C_FindObjectsInit", "again", causes="failed-read"),
        "a blind retry": Edit(TOKEN_KEY, "if not find():\n    try:\n        generate()\n    except ck.Refused:\n"
                              "        generate()", "lost-answer C_GenerateKey", causes="doubled"),
        "a failure is only logged": Edit(TOKEN_KEY, "if not find():\n    try:\n        generate()\n"
                                         "    except ck.Refused as error:\n        print(error)",
                                         "throttled C_GenerateKey", causes="ignored-failure"),
    },
    "service.py": {
        "no new login": Edit(RECOVERY, GIVING_UP, "outage C_Encrypt()", causes="no-login no-recovery ignored-error"),
        "the old session key": Edit(RECOVERY, "        log_in()\n" + GIVING_UP, "outage C_Encrypt()",
                                    causes="no-recovery ignored-error"),
        "an ignored return code": Edit('session.call("C_Encrypt", ', 'session.ask("C_Encrypt", ',
                                       "throttled C_Encrypt()", causes="ignored-error no-login no-recovery"),
    },
}
