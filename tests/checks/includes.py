#!/usr/bin/env python3
"""Checks that each layer includes only what layers.py allows."""

import os
import sys

import layers
import tree


def matches(name, folders):
    paths = {os.path.normpath(os.path.join(folder, name)) for folder in folders}
    return {path for path in paths if os.path.isfile(os.path.join(tree.ROOT, path))}


def faults_of_ours(path, name):
    layer, found = layers.layer_of(path), matches(name, tree.INCLUDE_PATH)
    if not found:
        yield f'{path}: "{name}" is not the path of a header of ours'
    elif len(found | matches(name, [os.path.dirname(path)])) > 1:
        yield f'{path}: "{name}" can mean several headers'
    elif layers.layer_of(found.pop()) not in layers.visible_from(layer):
        yield f'{path}: {layer} may not include "{name}"'


def faults_of(path):
    layer = layers.layer_of(path)
    if not layer:
        yield f"{path}: this folder is no layer: give it a row in tests/checks/layers.py"
        return
    included = tree.includes(path)
    for form, name in included:
        if form == '"' and not name.startswith("generated/"):
            yield from faults_of_ours(path, name)
        for start, owners in layers.RESERVED.items():
            if name.startswith(start) and layer not in owners:
                yield f"{path}: <{name}> belongs to {owners[0]}"
    own = path.removeprefix("src/")[:-2] + ".h"
    if path.endswith(".c") and own in [name for _, name in included[1:]]:
        yield f'{path}: its own header, "{own}", does not come first'


def main():
    return tree.report([fault for path in tree.files(".c", ".h") for fault in faults_of(path)])


if __name__ == "__main__":
    sys.exit(main())
