"""Packages the runbook. The build runs this script.

usage: bundle.py table|script OUTPUT DEPFILE

table   Writes the C table from which 'localhsm plan --runbook' writes each migration method's files.
script  Writes the installed migrate.sh: the launcher, followed by a ZIP archive of every module.

Each file gets a line with its own checksum. That line lets later releases tell an unedited file,
which they may replace, from one that the user has edited.
"""

import ast
import hashlib
import io
import sys
import textwrap
import zipfile
from pathlib import Path
from typing import Dict, Iterable, List, Set

HERE = Path(__file__).resolve().parent
LAUNCHER = HERE / "launcher.sh"
PACKAGE = HERE / "runbook"
COLLECT = HERE.parent / "collect"
# The keys are the plan's destination kinds, without the prefix "new-".
ROUTES = {"in-place": "in_place", "cluster": "to_cluster", "clone": "to_clone", "kms": "to_kms"}
# plan_is_unedited_script() in src/lab/plan/output/file.c looks for this line.
CHECKSUM_PREFIX = b"# SHA-256 of this file without this line: "


def add_checksum(text: bytes, appendix: bytes = b"") -> bytes:
    if CHECKSUM_PREFIX in text:  # localhsm reads the first occurrence, so it would treat the file as edited.
        raise ValueError(f"Remove the text {CHECKSUM_PREFIX.decode()!r} from the runbook's source files. "
                         "That text is reserved for the checksum line.")
    checksum = hashlib.sha256(text + appendix).hexdigest().encode()
    return text + CHECKSUM_PREFIX + checksum + b"\n" + appendix


def find_modules(route_module: str) -> List[str]:
    """Returns the file names of the migration method's module, of main, and of everything that they import."""
    found: Set[str] = set()
    pending = ["__init__", "main", route_module]
    while pending:
        name = pending.pop()
        if name in found:
            continue
        found.add(name)
        for node in ast.walk(ast.parse((PACKAGE / f"{name}.py").read_bytes(), f"{name}.py")):
            if isinstance(node, ast.ImportFrom) and node.level:
                pending += [node.module] if node.module else [alias.name for alias in node.names]
    return sorted(f"{name}.py" for name in found)


def make_launcher(modules: Iterable[str]) -> bytes:
    text = LAUNCHER.read_bytes().replace(b"@COLLECT@", hashlib.sha256(COLLECT.read_bytes()).hexdigest().encode())
    return text.replace(b"@MODULES@", textwrap.fill(" ".join(modules), 100).encode())


def route_files(route: str) -> Dict[str, bytes]:
    """Returns the files of one migration method by their paths. The launcher is last, so it is written last."""
    modules = find_modules(ROUTES[route])
    files = {f"runbook/{name}": add_checksum((PACKAGE / name).read_bytes()) for name in modules}
    files["migrate.sh"] = add_checksum(make_launcher(modules))
    return files


def make_table() -> bytes:
    arrays: Dict[bytes, str] = {}  # Migration methods share most of their files.
    rows = []
    for route in ROUTES:
        for path, text in route_files(route).items():
            array = arrays.setdefault(text, f"text_{len(arrays)}")
            rows.append(f'\t{{"{route}", "{path}", {array}, sizeof({array})}},')
    lines = ['#include "lab/plan-runbook.h"']
    for text, array in arrays.items():
        lines.append(f"static const unsigned char {array}[] = {{")
        lines += [",".join(map(str, line)) + "," for line in text.splitlines(keepends=True)]
        lines.append("};")
    lines += ["const struct runbook_file runbook_files[] = {", *rows, "};",
              f"const size_t n_runbook_files = {len(rows)};", ""]
    return "\n".join(lines).encode()


def make_script() -> bytes:
    # The archive is not compressed, so Python needs no zlib. ZipInfo's fixed date keeps the build reproducible.
    archive = io.BytesIO()
    with zipfile.ZipFile(archive, "w") as files:
        for path in sorted(PACKAGE.glob("*.py")):
            files.writestr(zipfile.ZipInfo(f"runbook/{path.name}"), path.read_bytes())
    return add_checksum(make_launcher([]), archive.getvalue())


def main(product: str, output: str, depfile: str) -> None:
    Path(output).write_bytes({"table": make_table, "script": make_script}[product]())
    # The directory is listed too, so that adding or removing a module causes a rebuild.
    inputs = [LAUNCHER, COLLECT, PACKAGE, *sorted(PACKAGE.glob("*.py"))]
    target, *paths = (str(path).replace(" ", "\\ ") for path in [output, *inputs])
    Path(depfile).write_text(f"{target}: {' '.join(paths)}\n", encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
