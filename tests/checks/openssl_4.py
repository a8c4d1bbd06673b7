#!/usr/bin/env python3
"""Checks that src/crypto compiles without warnings against the declarations that changed in OpenSSL 4. The headers in
the openssl-4 folder supply those declarations, and override the installed OpenSSL headers.

usage: openssl_4.py COMPILER OPTION...      (the options must include the build's include path)
"""

import os
import sys

import headers
import tree

HEADERS = os.path.join(tree.ROOT, "tests", "checks", "openssl-4")
WARNINGS = ["-Wcast-qual", "-Wno-missing-field-initializers"]


def main(compiler):
    paths = tree.files(".c", folders=("src/crypto",))
    return tree.report([fault for path in paths
                        for fault in headers.compile_faults([*compiler, *WARNINGS, "-I", HEADERS], path)])


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]) if sys.argv[1:] else __doc__)
