"""screenshots.py DIRECTORY [KEYS]: takes pictures of the page of an empty, a small and a full estate.

It also takes the documents of a migration, 500 pixels wide. The manual uses two of the pictures: docs/status.png is
full-top.png, and docs/migration.png is migration.png.
"""

import contextlib
import os
import sys

import lab
from chromium import Chromium
from estates import begin_joining, hsms_of, make_keys, name, open_unfolded, serve, set_fault, write_documents

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), os.pardir, os.pardir)


def grow_small(estate):
    name(estate, estate.up("source", "--hsm-type", "hsm1.medium", "--hsms", "3")["cluster-id"], "blue")
    estate.make_users("alice", "bob")
    make_keys(estate, ["data", "backup", "tokens"])


def grow_full(estate, keys):
    blue = estate.clusters["source"]
    make_keys(estate, [f"tenant-{number}" for number in range(keys)])
    green = estate.up("green", "--source-backup-id", estate.newest_backup(), "--hsm-type", "hsm2m.medium")["cluster-id"]
    name(estate, green, "green")
    name(estate, estate.up("europe", "--region", "eu-west-1")["cluster-id"], "europe", "--region", "eu-west-1")
    estate.lab_command("kms", "create-key")
    set_fault(estate, hsms_of(estate, blue)[1], "lost-write")
    estate.make_users("carol", cluster=blue)
    estate.lab_command("fault", "clear")
    set_fault(estate, hsms_of(estate, green)[1], "unreachable")
    begin_joining(estate, green)


def write_rehearsal_report(estate):
    """Rehearses the migration of docs/migrating.md, and returns the path of its HTML report."""
    estate.lab_command("apply", os.path.join(ROOT, "share", "migration.example.json"))
    estate.lab_command("set", "journal", "on")
    estate.lab_command("plan", "--to", "cluster", "--mode", "NON_FIPS", "--runbook", "runbook")
    estate.write("people", "admin admin:Passw0rd!\ncrypto-user alice:Passw0rd!\n")
    estate.run("localhsm", "run", "--", "bash", "runbook/migrate.sh", "--rehearsal", "--credentials", "people",
               check=True, timeout=600)
    return estate.write("report.html", estate.run("localhsm", "report", "--output", "html").stdout)


def main(directory, keys="60"):
    with lab.Lab() as place, contextlib.closing(Chromium()) as browser:
        estate = lab.Estate(place, "estate")
        with serve(estate) as server:
            for size, grow in {"empty": id, "small": grow_small, "full": lambda it: grow_full(it, int(keys))}.items():
                grow(estate)
                browser.open(server.page)
                for look, width, scheme in ("narrow", 360, "light"), ("dark", 940, "dark"), ("light", 940, "light"):
                    browser.emulate(width, scheme)
                    browser.screenshot(os.path.join(directory, f"{size}-{look}.png"))
            browser.screenshot(os.path.join(directory, "full-top.png"), "#map")
        estate = lab.Estate(place, "migration")
        estate.up("source")
        estate.make_users("alice")
        make_keys(estate, ["orders", "backup", "a-long-label-" * 8])
        browser.emulate(500)
        for command, path in write_documents(estate).items():
            open_unfolded(browser, path)
            browser.screenshot(os.path.join(directory, f"{command}-500.png"))
        browser.emulate(860)
        browser.open("file://" + write_rehearsal_report(lab.Estate(place, "rehearsal")))
        browser.screenshot(os.path.join(directory, "migration.png"), ".bands")


if __name__ == "__main__":
    main(*sys.argv[1:])
