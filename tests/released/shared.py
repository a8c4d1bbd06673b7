#!/usr/bin/env python3
"""Each estate of an earlier release goes to PostgreSQL and back, and gives its recorded answers in both places."""

import os

import lab
import postgres
import released
import sharing


class Shared(released.Archive):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.server = postgres.Server({"fsync": "off"}).__enter__()
        cls.addClassCleanup(cls.server.close)

    def share(self, estate):
        """A shared estate has the server's time, so the server goes back to the day of the release, too."""
        self.server.stop()
        self.server.variables = estate.clock
        self.server.start()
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

    def test_files_answer_as_they_did(self):
        self.compare_all(self.of_shared_files)

    def test_they_answer_as_they_did_after_the_way_back(self):
        self.compare_all(self.of_way_back)

    def test_snapshots_answer_as_they_did(self):
        if not os.environ.get("LOCALHSM_TEST_FULL_SIZE"):
            self.skipTest("it needs LOCALHSM_TEST_FULL_SIZE=1")
        self.compare_all(self.of_shared_snapshot)


class Schema9Test(Shared, lab.LabTest):
    ARCHIVE, ANSWERS = released.Schema9Test.ARCHIVE, released.Schema9Test.ANSWERS


class Schema4Test(Shared, lab.LabTest):
    ARCHIVE, ANSWERS = released.Schema4Test.ARCHIVE, released.Schema4Test.ANSWERS


if __name__ == "__main__":
    lab.main()
