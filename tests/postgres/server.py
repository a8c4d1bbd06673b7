"""Checks that the test server from tests/lib/postgres.py has the collation and failover that other tests expect."""

import unittest

import postgres


class ServerTest(unittest.TestCase):
    def test_collation_crash_and_failover(self):
        with postgres.Server() as server:
            server.sql("CREATE TABLE word (text text); INSERT INTO word VALUES ('B'), ('a');")
            server.kill()
            server.start()
            self.assertEqual(server.sql("SELECT text FROM word ORDER BY text"), "a\nB")
            with server.replica() as replica:
                server.sql("INSERT INTO word VALUES ('c')")
                server.kill()
                replica.promote()
                self.assertEqual(replica.sql("INSERT INTO word VALUES ('d'); SELECT count(*) FROM word"), "4")


if __name__ == "__main__":
    unittest.main()
