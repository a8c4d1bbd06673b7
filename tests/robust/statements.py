#!/usr/bin/env python3
"""Limits the number of SQL statements in common operations, and checks that the caches still see every change."""

import os
import time

import cryptoki as ck
import lab
import sql_trace

AES_KEY_GEN = 0x1080
SIGNING = 2  # Maximum number of SQL statements for one signature, after another process has logged in.
GENERATE = "key generate-symmetric aes --key-length-bytes 16 --label"


class StatementsTest(lab.LabTest):
    def assertAtMost(self, statements, most):
        self.assertLessEqual(len(statements), most, "\n".join(statements))

    def assertCannotSign(self, application, code):
        with self.assertRaises(ck.Refused) as caught:
            application.sign()
        self.assertEqual(caught.exception.code, code)

    def test_key_list(self):
        estate = self.lab.estate("hsm2m")
        labels = {f"key-{number}" for number in range(70)}
        estate.session(lab.LOGIN_ALICE, *(f"{GENERATE} {label}" for label in labels), check=True)
        first_page = sql_trace.of_key_list(estate)
        self.assertIn("COMMIT", first_page)
        self.assertAtMost(first_page, 40)
        self.assertAtMost(sql_trace.of_key_list(estate, "--verbose", "--max-items", "70"), len(first_page) + 2)
        listed = estate.ask("key", "list", "--max-items", "70", as_user=lab.ALICE)["matched_keys"]
        self.assertCountEqual([key["attributes"]["label"] for key in listed], labels)

    def test_key_replicate(self):
        self.assertAtMost(sql_trace.of_key_replicate(self.lab.estate("clones")), 100)

    def test_signing_after_another_process_logs_in(self):
        with sql_trace.Application(self.lab.estate("hsm2m")) as application:
            self.assertAtMost(application.of_signing_after(application.log_in_elsewhere), SIGNING)

    def test_session_key_is_created_and_destroyed_without_a_flush(self):
        with sql_trace.Application(self.lab.estate("hsm2m")) as application:
            def once():
                key = application.session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 32})
                application.session.call("C_DestroyObject", key)

            statements = min((sql_trace.traced(application.path, once) for _ in range(sql_trace.TRIES)), key=len)
        self.assertAtMost(statements, 16)
        self.assertEqual(sum(line.startswith("INSERT INTO audit") for line in statements), 2)
        self.assertNotIn("PRAGMA synchronous = FULL", statements)

    def test_unlogged_session_keys_cost_no_more_than_a_signature(self):
        estate = self.lab.estate("hsm2m")
        estate.lab_command("set", "logs", "changes")
        with sql_trace.Application(estate) as application:
            for way, make in application.session_key_ways().items():
                def once(make=make):
                    application.log_in_elsewhere()
                    return sql_trace.traced(application.path, lambda: application.destroy(make()))

                application.destroy(make())
                with self.subTest(way):
                    self.assertAtMost(min((once() for _ in range(sql_trace.TRIES)), key=len), SIGNING)

    def test_closing_a_session_destroys_its_keys_in_few_commits(self):
        with sql_trace.Application(self.lab.estate("hsm2m")) as application:
            application.session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 32})
            session = application.module.open()
            for _ in range(600):
                session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 32})
            statements = sql_trace.traced(application.path, lambda: session.call("C_CloseSession"))
            self.assertEqual(len(application.session.find({ck.TOKEN: False})), 1)
            self.assertEqual(application.estate.sql("SELECT sum(keys) FROM login"), [(1,)])
        self.assertEqual(sum(line.startswith("INSERT INTO audit") for line in statements), 600)
        self.assertAtMost([line for line in statements if line == "COMMIT"], 5)

    def test_search_by_id_reads_no_encrypted_key_rows(self):
        with sql_trace.Application(self.lab.estate("hsm2m")) as application:
            session, found = application.session, []
            keys = [session.generate(AES_KEY_GEN, {ck.VALUE_LEN: 32, ck.TOKEN: True, ck.ID: b"%d" % number})
                    for number in range(20)]
            statements = sql_trace.traced(application.path, lambda: found.extend(session.find({ck.ID: b"1"})))
        self.assertEqual(found, [keys[1]])
        self.assertEqual([line for line in statements if "sealed" in line], [])

    def test_a_new_quorum_token_reads_no_other_token(self):
        estate = self.lab.estate("hsm2m")
        path = estate.path("session.sql")
        tokens = [f"quorum token-sign generate --service key-usage --filter attr.label=k --token {name}"
                  for name in "abc"]
        statements = sql_trace.traced(path, lambda: estate.session(
            lab.LOGIN_ALICE, f"{GENERATE} k", *tokens, env={"LD_PRELOAD": sql_trace.TRACER, "TRACE_SQL": path}))
        self.assertEqual(sum(line.startswith("INSERT INTO token") for line in statements), 6)
        self.assertEqual([line for line in statements if "FROM token JOIN" in line], [])

    def test_key_synchronization_searches_the_audit_log_once(self):
        estate = self.lab.estate("hsm2m")
        hsm = estate.lab_command("status").data["clusters"][0]["hsms"][-1]["hsm-id"]
        estate.run("configure-cli", "--disable-key-availability-check", check=True)
        estate.lab_command("fault", "set", "--kind", "lost-write", "--hsm-id", hsm)
        estate.session(lab.LOGIN_ALICE, *[f"{GENERATE} k"] * 20, check=True)
        env = {"LD_PRELOAD": sql_trace.TRACER, "TRACE_SQL": estate.path("sync.sql")}
        statements = sql_trace.traced(env["TRACE_SQL"], lambda: [
            estate.lab_command(*words.split(), env=env) for words in ("fault clear", "clock advance --by 1h")])
        self.assertEqual(sum(line.startswith("INSERT INTO key ") for line in statements), 20)
        self.assertAtMost([line for line in statements if "JOIN audit_stream" in line], 1)

    def test_backup_and_hsm_operations_do_not_read_old_backups(self):
        """The test corrupts the oldest backup's row, so any operation that reads that row fails."""
        estate = self.lab.estate("hsm2m")
        estate.lab_command("clock", "advance", "--by", "10d")
        describe = ("localhsm", "cloudhsmv2", "describe-backups")
        newest = estate.run(*describe).answer["Backups"][0]["BackupId"]
        estate.sql("UPDATE backup SET never_expires = 1 WHERE number = 1")
        self.assertIn("altered from outside", estate.run(*describe).stderr)
        estate.run(*describe, "--max-results", "2", check=True)
        estate.run(*describe, "--filters", f"backupIds={newest}", check=True)
        estate.lab_command("cloudhsmv2", "delete-backup", "--backup-id", newest)
        for hsm in estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"][0]["Hsms"]:
            estate.lab_command("cloudhsmv2", "delete-hsm", "--cluster-id", hsm["ClusterId"], "--hsm-id", hsm["HsmId"])
        estate.lab_command("cloudhsmv2", "create-hsm", "--cluster-id", estate.clusters["source"],
                           "--availability-zone", estate.zone())

    def test_unlogged_session_key_operations_notice_deletions(self):
        estate = self.lab.estate("hsm2m")
        estate.lab_command("set", "logs", "changes")
        with sql_trace.Application(estate) as application:
            ways = application.session_key_ways()
            _, private = ways["pair"]()
            application.key = private
            application.sign()
            application.destroy([private, *ways["unwrap"]()])
            self.assertCannotSign(application, ck.KEY_HANDLE_INVALID)
            estate.ask("key", "delete", "--filter", "attr.unwrap=true", "attr.key-type=aes", as_user=lab.ALICE)
            self.assertRaises(ck.Refused, ways["unwrap"])
            estate.sql("DELETE FROM login")
            self.assertRaises(ck.Refused, ways["generate"])

    def test_library_notices_a_change_between_two_logins(self):
        """The library must notice a change made with plain SQL, even if logins occur just before and after it."""
        changes = {
            "DELETE FROM key WHERE label = 'signer'": ck.KEY_HANDLE_INVALID,
            "DELETE FROM login WHERE username = 'alice'": ck.USER_NOT_LOGGED_IN,
        }
        for change, code in changes.items():
            with self.subTest(change), sql_trace.Application(self.lab.estate("hsm2m")) as application:
                application.log_in_elsewhere()
                application.sign()
                application.estate.sql(change)
                application.log_in_elsewhere()
                self.assertCannotSign(application, code)

    def test_library_notices_a_key_deleted_by_another_process(self):
        with sql_trace.Application(self.lab.estate("hsm2m")) as application:
            application.estate.ask("key", "delete", "--filter", "attr.label=signer", as_user=lab.ALICE)
            application.log_in_elsewhere()
            self.assertCannotSign(application, ck.KEY_HANDLE_INVALID)

    def test_library_notices_a_removed_or_moved_database(self):
        ways = {
            "removed": lambda estate: os.remove(estate.database()),
            "moved": lambda estate: os.rename(estate.home, estate.home + "-moved"),
        }
        for name, way in ways.items():
            with self.subTest(name), sql_trace.Application(self.lab.estate("hsm2m")) as application:
                # Wait, because the library relies on a directory's timestamp only after it has aged a little.
                time.sleep(0.2)
                application.sign()
                way(application.estate)
                self.assertRaises(ck.Refused, application.sign)


if __name__ == "__main__":
    sql_trace.preload()
    lab.main()
