#!/usr/bin/env python3
"""Checks that rewording an error message can't change what a program does.

The check fails if the product's C code searches, compares, slices, or overwrites an error message, or branches on a
generic code that many errors share. It tracks messages through local variables, copies, and function parameters.
"""

import re
import sys
from typing import Dict, Iterator, List, Set, Tuple

import tree

# These files build the error messages, so they are exempt from the check.
OWNERS = {"src/base/error.c", "src/base/sentence.c"}
# These functions search a message only for user-supplied values, unsafe bytes, or layout. They are exempt because they
# don't depend on the wording.
BLIND = re.compile(r"redact\w*|find_(?:whole_)?value|find_withheld|append_unmarked|visible_\w+|utf8_\w+|json_write_\w+|"
                   r"man_terms|append_escaped|append_sentences|replace_arguments|cluster_names_(?:annotate|split)")

# Maps each C library function that searches or compares strings to the indexes of the arguments that it examines.
SEARCHES = {name: {0, 1} for name in """strstr strcasestr strcmp strncmp strcasecmp strncasecmp memcmp memmem memchr
    strchr strrchr strchrnul strpbrk strspn strcspn strsep strtok_r sscanf strtol strtoul fnmatch regexec""".split()}
# These functions copy their other arguments into the first argument.
COPIES = {"snprintf", "memcpy", "memmove", "strncpy", "sentence_print", "bytes_append_text", "bytes_append_format"}
GETTERS = r"\b(?:error_(?:text|hint|advice|fact|reason)|guess_text)\s*\(|\bresult->refusal\b"
MANY_THINGS = r"ERR_(?:LAB|PLAN|RUN|SERVE|JOIN|SHARE|VERIFY)\b"

FUNCTION = re.compile(r"^[a-z][^\n;(){}]*?\b(\w+)\(([^;{}]*)\)\s*\n\{\n(.*?)^\}", re.M | re.S)
ERROR_NAME = re.compile(r"\bstruct error(?:_words)? ([^;(){}]*)")

Call = Tuple[str, List[str], int]


def calls(body: str) -> Iterator[Call]:
    """Yields (name, arguments, offset) for each function call in 'body'."""
    for match in re.finditer(r"\b(\w+)\(", body):
        arguments, depth, start = [], 0, match.end()
        for mark in re.compile(r"[(){},]").finditer(body, start):
            depth += (mark[0] in "({") - (mark[0] in ")}")
            if depth < 0 or (depth == 0 and mark[0] == ","):
                arguments.append(body[start:mark.start()].strip())
                start = mark.end()
            if depth < 0:
                break
        yield match[1], arguments, match.start()


class Function:
    def __init__(self, path: str, code: str, match: "re.Match[str]") -> None:
        self.path, self.name, self.head, self.body = path, match[1], match[2], match[3]
        self.line = code.count("\n", 0, match.start(3)) + 1
        self.parameters = [(re.findall(r"(\w+)(?:\[\w*\])?(?: UNUSED)?\s*$", part) or [""])[0]
                           for part in self.head.split(",")]
        self.calls = list(calls(self.body))

    def with_aliases(self, pattern: str) -> str:
        """Extends 'pattern' so that it also matches local variables that are assigned or copied from a match."""
        for _ in range(2):
            names = re.findall(rf"(?<![.>\w])(\w+) = (?:strn?dup\()?[\w.>&*-]*?(?:{pattern})", self.body)
            names += [re.sub(r"^&", "", arguments[0]) for name, arguments, _ in self.calls
                      if name in COPIES and re.fullmatch(r"&?\w+", arguments[0])
                      and any(is_text(pattern, argument) for argument in arguments[1:])]
            pattern = "|".join([pattern, *(rf"(?<![.>\w]){name}\b" for name in sorted(set(names)))])
        return pattern

    def searches(self, pattern: str, searched: Dict[Tuple[str, str], Set[int]]) -> Iterator[Call]:
        for call in self.calls:
            name, arguments, _ = call
            places = SEARCHES.get(name) or searched.get((self.path, name)) or searched.get(("", name), set())
            if any(is_text(pattern, arguments[i]) for i in places if i < len(arguments)):
                yield call


def is_text(pattern: str, argument: str) -> bool:
    """Returns True if 'argument' is an expression that matches 'pattern', or points into such a string."""
    return bool(re.match(rf"(?:bytes_text\()?[\w.>&*\[\]-]*?(?:{pattern})", argument))


def error_names(code: str) -> Set[str]:
    return {name for names in ERROR_NAME.findall(code) for name in re.findall(r"(?:^|,)[\s*]*([a-z]\w*)", names)}


def searched_parameters(functions: List[Function], static: Set[Tuple[str, str]]) -> Dict[Tuple[str, str], Set[int]]:
    """Returns, for each function, the indexes of the string parameters that it searches.

    The key is (file, name) for a static function, and ("", name) for any other function.
    """
    searched: Dict[Tuple[str, str], Set[int]] = {}
    candidates = [(function, i, function.with_aliases(rf"(?<![.>\w]){name}\b"))
                  for function in functions if function.path not in OWNERS and not BLIND.fullmatch(function.name)
                  for i, name in enumerate(function.parameters)
                  if name and re.search(r"\bchar\b", function.head.split(",")[i])]
    for _ in range(3):
        for function, i, pattern in candidates:
            if any(function.searches(pattern, searched)):
                owner = function.path if (function.path, function.name) in static else ""
                searched.setdefault((owner, function.name), set()).add(i)
    return searched


def faults_of(sources: Dict[str, str]) -> Iterator[str]:
    codes = {path: tree.without_comments(text) for path, text in sources.items()}
    functions = [Function(path, code, match) for path, code in codes.items() for match in FUNCTION.finditer(code)]
    static = {(path, name) for path, code in codes.items() for name in re.findall(r"(?m)^static [^(;]*?(\w+)\(", code)}
    members = {name for code in codes.values() for name in re.findall(r"(?m)^\tstruct error (\w+);", code)}
    searched = searched_parameters(functions, static)
    for function in functions:
        if function.path in OWNERS:
            continue
        names = [rf"(?<![.>\w]){name}" for name in error_names(function.head + ";" + function.body)]
        names += [rf"[.>]{name}" for name in members]
        field = rf"(?:{'|'.join(sorted(names)) or 'err'})(?:->|\.)(?:text|hint)\b"
        found = [(offset, f"{name} searches or compares the text of an error")
                 for name, _, offset in function.searches(function.with_aliases(f"{field}|{GETTERS}"), searched)
                 if not BLIND.fullmatch(name)]
        found += [(offset, f"{name} writes into an error") for name, arguments, offset in function.calls
                  if name in COPIES | {"vsnprintf"} and is_text(field, arguments[0])]
        found += [(match.start(), "it picks at the text of an error")
                  for match in re.finditer(rf"{field}(?:\[(?!0\] [=!]= )| \+ )", function.body)]
        found += [(match.start(), "that code stands for many errors: give this one an enum error_cause")
                  for match in re.finditer(rf"(?:[=!]=|case) {MANY_THINGS}", function.body)]
        for offset, fault in sorted(found):
            yield f"{function.path}:{function.line + function.body.count(chr(10), 0, offset)}: {fault}"


# Self-test cases. The check must report every sample except the last one.
SAMPLES = [
    'return strstr(err->text, "busy") != NULL;',
    'return strncmp(job->failure.hint, "Run", 3);',
    'const char *words = err->text;\n\treturn strchr(words, 58) != NULL;',
    'char copy[99];\n\tsnprintf(copy, 99, "%s", err->text);\n\treturn sscanf(copy, "%d", &n);',
    'return mentions(error_text(ERR_MEMORY));',
    'struct error first, second;\n\treturn mentions(second.text);',
    'return err->text[4] == 58;',
    'return snprintf(err->text, 9, "other");',
    'return err->code == ERR_LAB;',
    'return strstr(job->text, "x") && puts(err->text) && err->hint[0] != 0;',
]
SAMPLE = """struct job {
\tstruct error failure;
};
static bool mentions(const char *text)
{
\treturn strstr(text, "x");
}
int sample(struct job *job, struct error *err)
{
\t%s
}
"""


def main() -> int:
    missed = [sample for sample in SAMPLES if not any(faults_of({"sample.c": SAMPLE % sample}))]
    assert missed == SAMPLES[-1:], missed
    return tree.report(list(faults_of({path: tree.read(path) for path in tree.files(".c", ".h")})))


if __name__ == "__main__":
    sys.exit(main())
