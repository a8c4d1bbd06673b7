#!/usr/bin/env python3
"""Checks that each error_raise() call passes one argument for each "{}" in the error's message. Calls that pass the
error code in a variable can't be checked.
"""

import re
import sys

import tree

STRING = r'"(?:\\.|[^"\\\n])*"'
TOKEN = re.compile(rf"{STRING}|'(?:\\.|[^'\\\n])*'|/\*.*?\*/|.", re.S)
# For these errors, the last argument is an optional suffix of the message, so it may be empty.
OPTIONAL_END = {"CONFIG_NO_ID"}


def arguments(text, start):
    """Returns the arguments of a C function call. 'start' is the offset just after the opening parenthesis."""
    found, depth = [""], 0
    for token in (match[0] for match in TOKEN.finditer(text, start)):
        if depth == 0 and token == ")":
            break
        depth += (token in ("(", "[", "{")) - (token in (")", "]", "}"))
        if depth == 0 and token == ",":
            found.append("")
        else:
            found[-1] += token
    return [argument.strip() for argument in found]


def faults_of(path, text, counts):
    # Comments refer to the function as "error_raise()", without arguments.
    for call in re.finditer(r"\berror_raise(f?)\((?!\))", text):
        _, code, *given = arguments(text, call.end())
        where = f"{path}:{text.count(chr(10), 0, call.start()) + 1}"
        # In error_raisef(), the format string and its values together fill one placeholder.
        given = ["format"] if call[1] else given
        for name in re.findall(r"\bERR_(\w+)", code.rpartition("?")[2]):
            if len(given) != counts[name]:
                yield f"{where}: ERR_{name} takes {counts[name]} argument(s), not {len(given)}"
            elif {'""', "NULL"} & set(given[:-1] if name in OPTIONAL_END else given):
                yield f"{where}: an empty argument leaves a gap in the text of ERR_{name}"


def main():
    rows = re.findall(rf"^(?:ERROR|GUESS)\(\d+, (\w+), \w+, ({STRING})", tree.read("include/base/errors.def"), re.M)
    counts = {name: text.count("{}") for name, text in rows}
    wrong = 'error_raise(e, ERR_FILE_READ, f(a, ",")); error_raise(e, ERR_INPUT, ""); error_raisef(e, ERR_MEMORY)'
    if len(list(faults_of("sample", wrong, counts))) != 3:
        return tree.report(["the check misses a fault of its own sample"])
    return tree.report([fault for path in tree.files(".c", ".h") for fault in faults_of(path, tree.read(path), counts)])


if __name__ == "__main__":
    sys.exit(main())
