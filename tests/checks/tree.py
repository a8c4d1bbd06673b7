"""The tree's C files, and which layer each belongs to."""

import glob
import os
import re

ROOT = os.path.realpath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", ".."))
PROGRAM_FOLDERS = sorted(os.path.dirname(main) for main in glob.glob("commands/*/main.c", root_dir=ROOT))

# What each layer may see, lowest first. A folder sees itself.
ENGINE = {"include/base", "include/json", "include/localhsm"}
COMMAND_SEES = {"include/base", "include/json", "include/localhsm", "include/cli", "commands/common"}
SEES = {
    "include/base": set(),
    "include/json": {"include/base"},
    "include/localhsm": {"include/base", "include/json"},
    "include/cli": {"include/base"},
    "src/base": {"include/base"},
    "src/crypto": {"include/base", "include/localhsm"},
    "src/json": {"include/base", "include/json"},
    "src/store": {"include/base", "include/localhsm", "src/crypto"},
    "src/store/sqlite": {"include/base", "include/localhsm", "src/store"},
    "src/partition": {"include/base", "include/localhsm", "src/crypto", "src/store"},
    "src/topology": {"include/base", "include/localhsm", "src/store"},
    "src/config": {"include/base", "include/json", "include/localhsm"},
    "src/client": {"include/base", "include/json", "include/localhsm", "src/crypto", "src/store",
                   "src/partition", "src/topology"},
    "src/kms": {"include/base", "include/localhsm", "src/crypto", "src/store"},
    "src/luna": {"include/base", "include/localhsm", "src/crypto", "src/store", "src/partition"},
    "src/estate": {"include/base", "include/json", "include/localhsm", "src/crypto", "src/store",
                   "src/partition", "src/topology", "src/kms"},
    "src/api": {"include/base", "include/json", "include/localhsm", "src/json", "src/store"},
    "src/api/cloudhsm": {"include/base", "include/json", "include/localhsm", "src/json", "src/crypto", "src/store",
                         "src/api"},
    "src/api/cloudhsmv2": {"include/base", "include/json", "include/localhsm", "src/json", "src/api"},
    "src/api/kms": {"include/base", "include/json", "include/localhsm", "src/json", "src/crypto", "src/store",
                    "src/kms", "src/api"},
    "src/server": {"include/base", "include/json", "include/localhsm"},
    "src/lab": {"include/base", "include/json", "include/localhsm"},
    "src/host": {"include/base", "include/localhsm", "src/crypto"},
    "cli": {"include/base", "include/cli", "include/json", "src/json"},
    "commands/common": {"include/base", "include/json", "include/localhsm", "include/cli"},
    **{folder: COMMAND_SEES | ({"commands/configure-cli"} if "/configure-" in folder else set())
       for folder in PROGRAM_FOLDERS},
    "commands/localhsm": COMMAND_SEES | {"commands/translate"},
    "commands/translate": COMMAND_SEES,
    "commands/sdk3": COMMAND_SEES,
    **{f"commands/{name}": COMMAND_SEES | {"commands/sdk3"}
       for name in ("cloudhsm_mgmt_util", "configure", "key_mgmt_util")},
    "libraries/openssl": ENGINE,
    "include/pkcs11": set(),
    "libraries/java/native": ENGINE,
    "libraries/pkcs11": ENGINE | {"include/pkcs11"},
}


C_FOLDERS = ("include", "src", "cli", "commands", "libraries", "man", "tests")


# The service's header under its own name: programs compile with it, and it follows their rules.
PUBLIC = "include/pkcs11"


def files(*endings, folders=("include", "src", "cli", "commands", "libraries")):
    """Paths relative to the root, sorted."""
    found = []
    for folder in folders:
        for path, _, names in os.walk(os.path.join(ROOT, folder)):
            if path == os.path.join(ROOT, PUBLIC):
                continue
            found += [os.path.relpath(os.path.join(path, name), ROOT) for name in names
                      if name.endswith(endings)]
    return sorted(found)


def read(path):
    with open(os.path.join(ROOT, path), encoding="utf-8") as file:
        return file.read()


def includes(path):
    """(form, name) of each #include, form being '"' or '<'."""
    return re.findall(r'^\s*#\s*include\s*(["<])([^">]+)[">]', read(path), re.M)


def without_comments(text):
    """The text with comments and string literals blanked, lines kept."""
    def blank(match):
        return re.sub(r"[^\n]", " ", match[0])
    return re.sub(r'/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'', blank, text,
                  flags=re.S)


def report(faults):
    """Prints the faults and gives the exit status."""
    for fault in faults:
        print(fault)
    print(f"{len(faults)} fault(s)")
    return 1 if faults else 0
