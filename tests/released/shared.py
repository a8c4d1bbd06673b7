#!/usr/bin/env python3
"""Moves each estate from an earlier release to PostgreSQL and back, and checks its recorded output in both places.

It also restores the archived PostgreSQL dumps (estate.sql), and connects to them with their invitation.json files.
To save time, only one of the killed migrations is finished, from its dump. Set LOCALHSM_TEST_FULL_SIZE=1 to finish all
of them in every test.
"""

import os

import lab
import postgres
import released
import sharing

FULL_SIZE = os.environ.get("LOCALHSM_TEST_FULL_SIZE")


class Shared(released.Archive):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.server = postgres.Server({"fsync": "off"}).__enter__()
        cls.addClassCleanup(cls.server.close)

    def set_server_clock(self, estate):
        """Sets the server's clock back to the release date, because a shared estate uses the database server's time."""
        self.server.stop()
        self.server.variables = estate.clock
        self.server.start()

    def share(self, estate):
        self.set_server_clock(estate)
        estate.schema = sharing.Schema(self.server.url)
        estate.schema.share(estate)
        return estate

    def of_shared_files(self, name, label="shared"):
        return self.share(self.of_files(name, label))

    def of_shared_snapshot(self, name):
        estate = self.share(self.without_estate(name, "loaded"))
        estate.lab_command("snapshot", "load", os.path.join(self.stored, name, "estate.snapshot"), "--replace")
        estate.schema.check(estate)
        return estate

    def of_way_back(self, name):
        estate = self.of_shared_files(name, "back")
        snapshot = os.path.join(estate.dir, "back.snapshot")
        estate.lab_command("snapshot", "save", snapshot)
        estate.lab_command("leave", "--yes")
        self.server.stop()
        estate.schema = None
        estate.lab_command("snapshot", "load", snapshot)
        return estate

    def compare_all(self, opened, finish=()):
        super().compare_all(opened, self.names if FULL_SIZE else finish)

    def test_files_answer_as_they_did(self):
        self.compare_all(self.of_shared_files)

    def test_unshared_estates_produce_the_recorded_output(self):
        self.compare_all(self.of_way_back)

    def test_snapshots_produce_the_recorded_output(self):
        if not FULL_SIZE:
            self.skipTest("it needs LOCALHSM_TEST_FULL_SIZE=1")
        self.compare_all(self.of_shared_snapshot)


class Dumped(Shared):
    """Tests an archive that also contains a PostgreSQL dump of each estate.

    The dumps already open every estate on PostgreSQL, so the cases that move the estates there are exhaustive.
    """

    # The estates whose interrupted migrations are always finished from their dumps.
    FINISH = ()

    def of_dump(self, name):
        """Restores a dump and joins it. The invitation has user 'lab', a database named 'name', and no host."""
        estate = self.without_estate(name, "dump")
        self.set_server_clock(estate)
        self.server.sql(f"CREATE DATABASE {name} OWNER lab")
        with open(os.path.join(self.stored, name, "estate.sql"), encoding="utf-8") as dump:
            postgres.psql(f"host={self.server.dir} user=lab dbname={name}", dump.read())
        estate.variables["PGHOST"] = self.server.dir
        estate.lab_command("join", os.path.join(self.stored, name, "invitation.json"))
        self.assertFalse(os.path.exists(estate.database()))
        self.check_rows(estate, name)
        return estate

    @lab.exhaustive
    def test_files_answer_as_they_did(self):
        super().test_files_answer_as_they_did()

    @lab.exhaustive
    def test_unshared_estates_produce_the_recorded_output(self):
        super().test_unshared_estates_produce_the_recorded_output()

    def test_dumps_produce_the_recorded_output(self):
        self.server.sql("CREATE ROLE lab LOGIN")
        self.compare_all(self.of_dump, self.FINISH)


class DumpedOnly(Dumped):
    def share(self, estate):
        """By default, only the dumps are tested, because the other archives already share estates of this schema."""
        if not FULL_SIZE:
            self.skipTest("it needs LOCALHSM_TEST_FULL_SIZE=1")
        return super().share(estate)


class Version050Test(Dumped, lab.LabTest):
    ARCHIVE = "version-0.5.0"
    FINISH = ("killed_unwrap",)

    def of_way_back(self, name):
        estate = super().of_way_back(name)
        if name == "known_keys":
            # The recorded `localhsm apply` expects the client's certificate storage option. `localhsm leave` removes
            # that option along with the cluster, and a snapshot doesn't contain the client's configuration.
            estate.restore_client(os.path.join(self.stored, name))
        return estate


released.define_tests(globals(), sorted(released.WITH_KILLED_RUNBOOKS.keys() - {"version-0.5.0", "version-0.4.0"}),
                      DumpedOnly)
released.define_tests(globals(), ["lenient-0.13.2"], DumpedOnly)
released.define_tests(globals(), ["version-0.4.0", "version-0.3.0", "schema-10"], Dumped)
released.define_tests(globals(), ["schema-9", "schema-4"], Shared)

if __name__ == "__main__":
    lab.main()
