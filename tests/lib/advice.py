"""Extracts the hints and tips from the source code, and checks that the commands they quote exist."""

import functools
import itertools
import pathlib
import re
import subprocess

import lab
import tables

ROOT = pathlib.Path(__file__).resolve().parents[2]
STRING = r'"((?:[^"\\\n]|\\.)*)"'
QUOTED = re.compile(r"(?<![\w}])'([^']+)'(?!\w)(?: (?:in|of) (\w+_util|lunash))?")
# These command groups are generated from the API models at run time, so they aren't in any command table.
DERIVED = ("cloudhsm", "kms")
# Interactive programs to search when a quoted command doesn't start with a program name.
SESSIONS = ("cloudhsm-cli", "lunash", "cloudhsm_mgmt_util", "key_mgmt_util")


@functools.lru_cache(maxsize=None)
def programs():
    """Returns a dict that maps each program to a dict from command path to the set of that command's option names."""
    return {table["program"]: {command["path"]: {name for option in command["options"]
                                                 for name in (option["name"], option["short"]) if name}
                               for command in table["commands"]}
            for table in map(tables.dump, lab.built("LOCALHSM_TEST_TABLES", "tests/table/table-dump-{}"))}


def read(path):
    """Returns a source file's text, with adjacent strings joined and placeholders replaced by their default text."""
    table = (ROOT / "include/base/placeholders.def").read_text()
    usual = dict(re.findall(rf"(?m)^PLACEHOLDER\(\w+, {STRING}, {STRING}", table))
    source = re.sub(r'"[\s\\]*\n\s*"', "", (ROOT / path).read_text())
    return re.sub(r"\{([a-z-]+)\}", lambda name: usual.get(name[1], name[0]), source)


def hints():
    """Returns a dict from key to (program, hint).

    The key is the error's name. For an entry in hints.def, the key also includes the program and the situation.
    """
    text = read("include/base/errors.def")
    found = {name: (None, hint)
             for name, _, hint in re.findall(rf"(?m)^(?:ERROR|GUESS)\(\d+, (\w+), \w+, {STRING}, {STRING}", text)}
    text = read("include/base/hints.def")
    for program, name, situation, hint in re.findall(rf"(?m)^HINT\({STRING}, (\w+), ([^,]+), {STRING}", text):
        found[" ".join((name, program, *re.findall(r"HINT_(\w+)", situation)))] = program, hint
    return found


def sources():
    """Yields (file name, text) for each C source file of the product, with strings joined and placeholders filled."""
    for folder in "cli", "commands", "include/base", "libraries", "src":
        for path in sorted((ROOT / folder).rglob("*")):
            if path.suffix in (".c", ".h", ".def"):
                source = read(path)
                for name, text in re.findall(r'(?m)^#define (\w+_OPTIONS|REPLACE_CLUSTER)[\s\\]+(".*")$', source):
                    source = re.sub(rf'"\s+{name}\s+"', text[1:-1], source)
                yield path.name, source.replace("'/opt/cloudhsm/bin/", "'")


def texts():
    """Returns (file name, text) for every string literal in the product's C source."""
    return [(file, text) for file, source in sources() for text in re.findall(STRING, source)]


def situational_hints():
    """Returns (file name, text) for each call to error_advise() or error_add_hint(), with the call's strings joined."""
    return [(file, " | ".join(re.findall(STRING, call))) for file, source in sources() if file.endswith(".c")
            for call in re.findall(r'error_(?:advise|add_hint)\((?:"(?:[^"\\\n]|\\.)*"|[^;"])*;', source)]


def tips(file):
    """Returns (mistyped command, suggestion) for each entry of the 'mistakes' table in a C file."""
    source = (ROOT / file).read_text()
    source = re.sub(r'"\s*\n\s*"', "", source)
    source = re.sub(rf"EXPLAINED\(\s*{STRING},\s*{STRING}\)", r'"\1; \2"', source)
    named = dict(re.findall(rf"char (\w+)\[\] =\s*{STRING}", source))
    table = source[source.index("struct mistake mistakes["):].split("};")[0]
    return [(words, named[name] if name else text)
            for words, text, name in re.findall(rf"\{{{STRING},\s*(?:{STRING}|(\w+))\}}", table)]


def begins_path(program, words):
    return any(path.split()[:len(words)] == words for path in programs()[program])


def commands_in(text, reader=None):
    """Yields (program, arguments) for each command that 'text' quotes.

    'reader' is the program that displays the text. If it is None, the program is inferred from the command's first
    word.
    """
    for quoted, owner in QUOTED.findall(text):
        first, _, rest = quoted.partition(" ")
        if first in programs() or first == "openssl":
            yield first, rest
        else:
            owners = [owner or reader] if owner or reader else [p for p in SESSIONS if begins_path(p, [first])]
            yield from ((program, quoted) for program in owners[:1])


def fault_of_derived(words):
    """Like fault_of(), but checks a command that is generated at run time against its --help output."""
    path = list(itertools.takewhile(re.compile("[a-z]").match, words[:2]))
    program = next(p for p in lab.built("LOCALHSM_TEST_PROGRAMS", "{}") if pathlib.Path(p).name == "localhsm")
    done = subprocess.run([program, *path, "--help"], env={}, check=False, capture_output=True, encoding="utf-8")
    if done.returncode != 0:
        return f"localhsm {path[0]} has no command {path[-1]}"
    known = tables.SHELL_OPTIONS.union(re.findall(r"(?m)^ +(?:-\w, )?--([\w-]+)", done.stdout))
    unknown = [word[2:] for word in words if re.match("--[a-z]", word) and word[2:] not in known]
    return f"localhsm {' '.join(path)} has no option {unknown[0]}" if unknown else None


def fault_of(program, line):
    """Returns a message if 'line' uses a command or option that 'program' doesn't have. Otherwise returns None."""
    line = line.split(" -- ")[0]
    words, path = re.sub(r"<[^>]*>", "VALUE", line).split(), []
    if program == "localhsm" and words and words[0] in DERIVED:
        return fault_of_derived(words)
    for word in words:
        if begins_path(program, [*path, word]):
            path.append(word)
        elif not word.startswith(("-", "%", "{")) and " ".join(path) not in programs()[program] and word == words[0]:
            return f"{program} has no command {word}"
    if " ".join(path) not in programs()[program] and re.match(r"[a-z]", "".join(words[len(path):][:1])):
        return f"{program} {' '.join(path)} has no command {words[len(path)]}"
    known = tables.SHELL_OPTIONS.union(*(
        options for name, options in programs()[program].items()
        if name.split() == path or (" ".join(path) not in programs()[program] and name.split()[:len(path)] == path)))
    for option in re.findall(r"(?<!\S)--?([a-z][\w-]*)", line):
        if option not in known:
            return f"{program} {' '.join(path)} has no option {option}"
    return None
