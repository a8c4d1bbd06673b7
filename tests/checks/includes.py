#!/usr/bin/env python3
"""Checks that each layer includes only what its place in the house allows."""

import os
import sys

import tree

# System headers that one layer alone may include.
RESERVED = {
    "openssl/": "src/crypto",
    "sqlite3.h": "src/store/sqlite",
    "cjson/": "src/json",
    "histedit.h": "cli",
    "editline/": "cli",
}
# They implement interfaces of OpenSSL.
OPENSSL_PLUG_INS = ("libraries/openssl", "openssl/")


def folder_of_header(name, near):
    """The layer of a header of ours, which stands on the path by its flat name."""
    for folder in (near, *sorted(tree.SEES[near]), *tree.SEES):
        if os.path.exists(os.path.join(tree.ROOT, folder, name)):
            return folder
    return None


def faults_of(path):
    layer = os.path.dirname(path)
    if layer not in tree.SEES:
        yield f"{path}: this folder is no layer: give it its place in tests/checks/tree.py"
        return
    included = tree.includes(path)
    for form, name in included:
        if form == '"':
            home = folder_of_header(name, layer)
            if home is None:
                yield f'{path}: "{name}" is not a header of ours'
            elif home != layer and home not in tree.SEES[layer]:
                yield f'{path}: {layer} may not see "{name}" of {home}'
            continue
        for start, owner in RESERVED.items():
            if name.startswith(start) and layer != owner and (layer, start) != OPENSSL_PLUG_INS:
                yield f"{path}: <{name}> belongs to {owner}"
    own = os.path.basename(path)[:-2] + ".h"
    names = [name for _, name in included]
    if path.endswith(".c") and own in names and names[0] != own:
        yield f'{path}: its own header, "{own}", does not come first'


def main():
    return tree.report([fault for path in tree.files(".c", ".h") for fault in faults_of(path)])


if __name__ == "__main__":
    sys.exit(main())
