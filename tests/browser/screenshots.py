"""Takes screenshots of the status page for an empty, a small, and a full estate.

It also captures a drill's report, a cloudhsm-cli session, and the reports of a migration at a width of 500 pixels. The
manual uses four of the pictures: full-top.png (as docs/status.png), drill.png, migration.png, and session.png.

usage: screenshots.py DIRECTORY [KEYS]
"""

import contextlib
import json
import os
import sys

import lab
from chromium import Chromium
from estates import begin_joining, hsms_of, make_keys, name, open_unfolded, serve, set_fault, write_documents
from session_picture import write_session_page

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
    estate.lab_command("up", "--name", "green", "--mode", "NON_FIPS", "--admin-password", "Passw0rd!")
    estate.lab_command("set", "journal", "on")
    estate.lab_command("plan", "production", "green", "--runbook", "runbook")
    estate.write("people", "admin admin:Passw0rd!\ncrypto-user alice:Passw0rd!\n")
    estate.run("localhsm", "run", "--", "bash", "runbook/migrate.sh", "--rehearsal", "--credentials", "people",
               check=True, timeout=600)
    return estate.write("report.html", estate.run("localhsm", "report", "--output", "html").stdout)


def write_drill_report(estate):
    """Runs a drill on the failing script from docs/drill.md, and returns the path of the HTML report."""
    alice = {"username": "alice", "role": "crypto-user", "password": "Passw0rd!"}
    cluster = {"name": "blue", "hsms": 3, "admin-password": "Adm1n-pass!", "users": [alice]}
    estate.write("lab.json", json.dumps({"clusters": [cluster]}))
    estate.write("key.sh", "export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN='alice:Passw0rd!'\n"
                           "cloudhsm-cli key generate-symmetric aes --label orders --key-length-bytes 32\n")
    drill = estate.run("localhsm", "drill", "--apply", "lab.json", "--output", "html", "--", "sh", "key.sh")
    return estate.write("drill.html", drill.stdout)


def capture_drill(place, browser, directory):
    """Saves drill.png, which shows the drill's report down to the end of its first problem."""
    browser.emulate(860)
    browser.open("file://" + write_drill_report(lab.Estate(place, "drill")))
    browser.value("document.querySelectorAll('#problem-1 ~ *').forEach(element => element.remove())")
    browser.screenshot(os.path.join(directory, "drill.png"), "#problem-1")


def capture_session(place, browser, directory):
    """Saves session.png, which shows the README's interactive session."""
    browser.emulate(790)
    browser.open("file://" + write_session_page(lab.Estate(place, "session")))
    browser.screenshot(os.path.join(directory, "session.png"))


def show_default_directory(browser, estate):
    """Replaces the estate's temporary path on the page with the path that a reader of the manual would see."""
    browser.value(f"[...document.querySelectorAll('code')].find(code => code.textContent == {json.dumps(estate.home)})"
                  ".textContent = '/home/alice/.local/state/localhsm'")


def capture_status(place, browser, directory, keys):
    """Saves pictures of the live status page as an estate grows."""
    estate = lab.Estate(place, "estate")
    with serve(estate) as server:
        for size, grow in {"empty": id, "small": grow_small, "full": lambda it: grow_full(it, keys)}.items():
            grow(estate)
            browser.open(server.page)
            for look, width, scheme in ("narrow", 360, "light"), ("dark", 940, "dark"), ("light", 940, "light"):
                browser.emulate(width, scheme)
                browser.screenshot(os.path.join(directory, f"{size}-{look}.png"))
        show_default_directory(browser, estate)
        browser.screenshot(os.path.join(directory, "full-top.png"), "#map")


def main(directory, keys="60"):
    with lab.Lab() as place, contextlib.closing(Chromium()) as browser:
        capture_status(place, browser, directory, int(keys))
        capture_drill(place, browser, directory)
        capture_session(place, browser, directory)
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
