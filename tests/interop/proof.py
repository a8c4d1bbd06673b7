"""Checks that a test made exactly the comparisons that expected.txt lists for it.

A test module has one Proof, which is named after its file. The module adds each successful comparison, and then calls
main(), which compares them with the module's rows in expected.txt. With --update, main() rewrites those rows instead.
"""

import os
import re
import sys
import unittest

from lab import OPENSSL_OR_NEWER, openssl_version, version_of

EXPECTED = os.path.join(os.path.dirname(os.path.abspath(__file__)), "expected.txt")


def expected_lines():
    with open(EXPECTED, encoding="utf-8") as file:
        return file.read().splitlines()


def natural(text):
    """A sort key in which AES-128 comes before AES-1024."""
    return [(0, int(part), "") if part.isdigit() else (1, 0, part)
            for part in re.findall(r"\d+|\D+", text)]


def one_after_another(words):
    """The words, sorted; what numbered ones begin with stands once: tag 64, 72, 80."""
    text, last = [], None
    for word in sorted(words, key=natural):
        first, _, rest = word.rpartition(" ")
        numbered = first and any(character.isdigit() for character in rest)
        text.append(rest if numbered and first == last else word)
        last = first if numbered else None
    return ", ".join(text)


class Proof:
    """The comparisons of one module."""

    def __init__(self, module):
        self.name = os.path.basename(module)
        self.rows = {}

    def add(self, mechanism, payload, stranger, compared, variant=(), needs=None):
        """One comparison that held: payload is what went through the mechanism (a kind of key, or of data),
        stranger the program of others, compared what was the same on both sides, variant one word or several
        on how (a hash function, a tag length). needs: (major, minor) of the first OpenSSL that can do it; the
        row stays where it is when an older one runs."""
        if needs:
            stranger = stranger.replace("OpenSSL", f"OpenSSL {needs[0]}.{needs[1]} or newer", 1)
            if not OPENSSL_OR_NEWER.search(stranger):
                raise ValueError(f"{stranger}: the need is one of OpenSSL")
        variants, seen = self.rows.setdefault((mechanism, payload, stranger), (set(), set()))
        seen.add(compared)
        variants.update([variant] if isinstance(variant, str) else variant or ())

    def lines(self):
        """Payloads that went the same ways share a line."""
        together = {}
        for (mechanism, payload, stranger), (variants, seen) in self.rows.items():
            way = (mechanism, stranger, one_after_another(variants), "; ".join(sorted(seen)))
            together.setdefault(way, set()).add(payload)
        return {" | ".join((self.name, mechanism, "; ".join(sorted(payloads, key=natural)), stranger, variants, seen))
                for (mechanism, stranger, variants, seen), payloads in together.items()}

    def written(self, lines):
        """Returns the lines of expected.txt that belong to this module."""
        return {line for line in lines if line.startswith(f"{self.name} | ")}

    def update(self):
        lines = expected_lines()
        comments = [line for line in lines if line.startswith("#")]
        outdated = {row for row in self.written(lines) if not self.is_out_of_reach(row)}
        rows = sorted((set(lines) - set(comments) - outdated) | self.lines(),
                      key=lambda row: list(map(natural, row.split(" | "))))
        with open(EXPECTED + ".new", "w", encoding="utf-8") as file:
            file.writelines(line + "\n" for line in comments + rows)
        os.replace(EXPECTED + ".new", EXPECTED)

    def faults(self):
        """Returns the differences between this run and expected.txt."""
        written = self.written(expected_lines())
        told = self.lines()
        return ([f"not expected: {row}" for row in sorted(told - written)] +
                [f"not seen: {row}" for row in sorted(written - told) if not self.is_out_of_reach(row)])

    @staticmethod
    def is_out_of_reach(row):
        """Whether the row needs a newer OpenSSL than the one that runs."""
        need = OPENSSL_OR_NEWER.search(row)
        return bool(need) and openssl_version() < version_of(need[1])

    def main(self):
        """Runs the tests of the module that calls it, then looks at the table if all of them ran."""
        update = "--update" in sys.argv
        if update:
            sys.argv.remove("--update")
        whole = len(sys.argv) == 1
        program = unittest.main(verbosity=2, exit=False)
        if not program.result.wasSuccessful():
            sys.exit(1)
        if update and whole:
            self.update()
        faults = self.faults() if whole else []
        for fault in faults:
            print(fault, file=sys.stderr)
        if faults:
            print(f"The comparisons differ from tests/interop/expected.txt. If you changed them on purpose, run:\n"
                  f"  python3 tests/interop/{self.name} --update", file=sys.stderr)
        sys.exit(1 if faults else 0)
