#!/usr/bin/env python3
"""Records the estates of a release, in the format that released.py describes.

usage: record.py ARCHIVE

It uses the programs in the build directory, and needs PostgreSQL. Each scenario has a script that prepares an estate,
and commands whose output every later release must reproduce. That output must not contain new IDs, times, or prose.
"""

import json
import pathlib
import re
import shutil
import sys
import tarfile
import time

import lab
import postgres
import released

ROOT = pathlib.Path(__file__).resolve().parents[2]
SOURCE = f"""localhsm set lag none
localhsm apply "$ROOT/share/migration.example.json"
localhsm cloudhsmv2 describe-clusters --query 'Clusters[0].ClusterId' --output text >source
printf '%s\\n' 'admin admin:{lab.PASSWORD}' 'crypto-user alice:{lab.PASSWORD}' >people
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=Test -keyout ca.key -out ca.crt
"""
MIGRATE = "bash move/migrate.sh --rehearsal --credentials people"
WITH_CA = f"{MIGRATE} --ca-cert ca.crt --ca-key ca.key"
UNRELATED = "--to cluster --mode NON_FIPS --leave-key root"
KEYS = "cloudhsm-cli key list --verbose --cluster-id $(cat source)"
HSMS = "localhsm cloudhsmv2 describe-clusters --query 'sort(Clusters[].Hsms[].State)'"
LABELS = """for id in $(localhsm cloudhsmv2 describe-clusters --query 'Clusters[].ClusterId' --output text); do
    cloudhsm-cli key list --cluster-id $id | jq -c '[.data.matched_keys[].attributes.label] | sort'
done | sort"""


def killed_migration(options, last_command, migrate=MIGRATE):
    """Returns a scenario whose runbook is killed after 'last_command'. Its commands finish the migration."""
    plan = f"localhsm plan --source-cluster-id $(cat source) {options} --runbook move | jq .error_code"
    script = f"""{SOURCE}{plan}
        mkdir ../shims
        for name in aws cloudhsm-cli; do install "$ROOT/tests/features/migration/runbook-shim.sh" ../shims/$name; done
        export CALLS=$PWD/../calls KILL_AFTER=1 KILL_PATTERN='{last_command}'
        localhsm run -- sh -c 'export RUNBOOK=$$ PATH=$PWD/../shims:$PATH; exec {migrate}' || status=$?
        [ "$status" = 137 ]
        find move -type p -delete # The tests can't copy the lock's named pipe."""
    finish = (f"localhsm run -- {migrate} >&2 && "
              "cut -d, -f3-6 move/result-rehearsal.csv | grep -v localhsm-migrate | sort")
    return script, [KEYS, plan, finish, LABELS, HSMS, "localhsm kms list-keys --query 'length(Keys)'"]


SCENARIOS = {
    "killed_clone": killed_migration("--to cluster", "create-hsm"),
    "killed_create": killed_migration(UNRELATED, "initialize-cluster", WITH_CA),
    "killed_kms": killed_migration("--to kms --leave-key root", "create-key"),
    "killed_unwrap": killed_migration(UNRELATED, "key unwrap .*--label", WITH_CA),
    "pending_hsm": (SOURCE + """localhsm set lag short
                    localhsm cloudhsmv2 create-hsm --cluster-id $(cat source) --availability-zone us-east-1a""",
                    [f"localhsm clock advance --by 2m >&2 && {HSMS}", KEYS]),
    "quorum": ('localhsm apply "$ROOT/share/quorum.example.json"',
               ["cloudhsm-cli user list", "cloudhsm-cli key list --verbose"]),
}


def with_placeholders(estate, text):
    return text.replace(estate.client + "/", "CLIENT/").replace(estate.dir + "/", "ESTATE/")


def save_files(estate, stored):
    shutil.copytree(estate.work, stored / "work")
    shutil.copytree(pathlib.Path(estate.client, "etc"), stored / "client-etc")
    for path in stored.glob("client-etc/*.cfg"):
        path.write_text(with_placeholders(estate, path.read_text()))
    for name in released.FILES:
        shutil.copy2(pathlib.Path(estate.home, name), stored)
    estate.lab_command("snapshot", "save", str(stored / "estate.snapshot"))


def save_answers(estate, stored, commands):
    now, answers = int(time.time()) + 1, []
    for command in commands:
        words = ["-o", "pipefail", "-c", command]
        result = estate.run("bash", *words, env=lab.ALICE, check=True)
        answers.append({"program": "bash", "words": words, "env": lab.ALICE, "status": result.status,
                        "stdout": with_placeholders(estate, result.stdout)})
    (stored / "answers.json").write_text(json.dumps({"time": now, "answers": answers}, indent=1))


def save_dump(estate, stored, server):
    """Shares the estate, and dumps it. The invitation names no host, so that it works with any server."""
    database = f"user=lab dbname={stored.name}"
    server.sql(f"CREATE DATABASE {stored.name} OWNER lab")
    estate.lab_command("share", "--database", database, "--invitation", str(stored / "invitation.json"),
                       env={"PGHOST": server.dir})
    dump = postgres.run([postgres.program("pg_dump"), "--no-owner", f"host={server.dir} {database}"])
    # Older versions of psql reject these commands.
    (stored / "estate.sql").write_text(re.sub(r"(?m)^\\(un)?restrict .*\n", "", dump))


def main(path):
    if pathlib.Path(path).exists():
        sys.exit(f"{path} already exists. A released archive must never change, so specify a new file.")
    with lab.Lab() as place, postgres.Server() as server:
        server.sql("CREATE ROLE lab LOGIN")
        top = pathlib.Path(place.dir, "stored")
        for name, (script, commands) in SCENARIOS.items():
            print(f"Recording {name}", flush=True)
            estate = lab.Estate(place, name)
            estate.shell(f"set -e\n{script}", env={"ROOT": str(ROOT), "TMPDIR": place.dir})
            estate.freeze()
            save_files(estate, top / name)
            save_dump(estate, top / name, server)
            estate.restore()
            save_answers(estate, top / name, commands)
        with tarfile.open(path, "x:xz") as archive:
            for name in SCENARIOS:
                archive.add(top / name, name)
    print(f'"{pathlib.Path(path).name.removesuffix(".tar.xz")}": {sum(len(each) for _, each in SCENARIOS.values())},')


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    main(sys.argv[1])
