#!/usr/bin/env python3
"""Checks the links and the structure of the manual.

Linked files, headings, and man pages must exist, and every page must be linked from another page. Every mention of a
hand-written man page must link to its copy in docs/man. The first screen of README.md must get a new user started.

usage: links.py MAN_DIRECTORY
       links.py --installed DOC_DIRECTORY    checks only the links, in an installed manual
"""

import glob
import os
import re
import sys

import markdown

OTHERS = ["ARCHITECTURE.md", "HACKING.md", "SECURITY.md", "tests/README.md", "tests/interop/README.md",
          "tests/parity/README.md"]
LINK = re.compile(r"\]\(([^)\s]+)\)")
ANCHOR = re.compile(r'<a id="([\w-]+)">')
MARKUP = re.compile(r"<!--.*?-->|</?a\b[^>]*>", re.DOTALL)
MAN_PAGE = re.compile(r"\b((?:localhsm|cloudhsm-cli|configure-cli)[a-z0-9-]*)\(([157])\)")
MAN_COMMAND = re.compile(r"`man (cloudhsm-cli[a-z0-9-]*)`")
MAN_LINK = re.compile(r"\[[^\[\]]*\]\((?:docs/)?man/[^)\s]+\)")
# The lines and columns of the README's first screen. Comments and fences don't count, because readers don't see them.
SCREEN = 20, 80
# The first screen must have these in this order: cloudhsm-cli, a block for each first command, and a picture.
START = ("`cloudhsm-cli`", "```sh\nsh scripts/package --install\n```", "```sh\nsh scripts/demo\n```",
         "```sh\nsh scripts/test\n```", "(docs/session.png)")


def anchors(page):
    """Returns a page's link targets, which are its explicit anchors and the IDs that GitHub generates for headings."""
    found = set()
    for _, line in markdown.prose(page):
        found.update(ANCHOR.findall(line))
        if line.startswith("#"):
            words = line.lstrip("#").strip().lower()
            found.add(re.sub(r"[^\w\- ]", "", words).replace(" ", "-"))
    return found


def link_faults(page, linked):
    for number, line in markdown.prose(page):
        for target in LINK.findall(line):
            if re.match(r"[a-z]+:", target):
                continue
            path, _, anchor = target.partition("#")
            path = os.path.normpath(os.path.join(os.path.dirname(page), path)) if path else page
            linked.add(path)
            if not os.path.exists(os.path.join(markdown.ROOT, path)):
                yield f"{page}:{number}: there is no {path}"
            elif anchor and anchor not in anchors(path):
                yield f"{page}:{number}: {path} has no heading #{anchor}"


def man_faults(page, directory):
    for number, line in enumerate(markdown.read(page).split("\n"), 1):
        for name, section in MAN_PAGE.findall(line) + [(name, "1") for name in MAN_COMMAND.findall(line)]:
            if not os.path.exists(os.path.join(directory, "man1" if section == "1" else "", f"{name}.{section}")):
                yield f"{page}:{number}: there is no man page {name}({section})"


def unlinked_mentions(text):
    """Yields (line number, name, section) for each mention of a hand-written man page that isn't a link to docs/man."""
    ignored = [match.span() for pattern in (MAN_LINK, MARKUP) for match in pattern.finditer(text)]
    for mention in MAN_PAGE.finditer(text):
        is_hand_written = os.path.exists(os.path.join(markdown.ROOT, "man", f"{mention[1]}.{mention[2]}"))
        if is_hand_written and not any(start <= mention.start() < end for start, end in ignored):
            yield text.count("\n", 0, mention.start()) + 1, mention[1], mention[2]


def mention_faults(page):
    lines = dict(markdown.prose(page))
    text = "\n".join(lines.get(number, "") for number in range(1, max(lines) + 1))
    folder = os.path.relpath("docs/man", os.path.dirname(page) or ".")
    for number, name, section in unlinked_mentions(text):
        yield f"{page}:{number}: link to the man page, as in [{name}({section})]({folder}/{name}.{section}.md)"


def screen_faults():
    height, columns = SCREEN
    lines = markdown.read("README.md").split("\n")
    visible = [number for number, line in enumerate(lines, 1) if not line.startswith(("<!--", "```"))]
    screen = lines[:visible[height - 1]]
    for number, line in enumerate(screen, 1):
        if len(line) > columns:
            yield f"README.md:{number}: the first screen is {columns} columns wide"
    rest = "\n".join(screen)
    for words in START:
        if words in rest:
            rest = rest.partition(words)[2]
        else:
            yield f"README.md: {words!r} is not in its place on the first screen"


def example_faults():
    for path in sorted(glob.glob("scripts/runbooks/*.sh", root_dir=markdown.ROOT)):
        if markdown.read(path).startswith("#!") and f"(../{path})" not in markdown.read("docs/examples.md"):
            yield f"docs/examples.md: the table doesn't list {path}"


def all_pages():
    return markdown.pages() + OTHERS + sorted(glob.glob("docs/*/*.md", root_dir=markdown.ROOT))


def installed_faults(directory):
    return [fault for page in all_pages() for fault in link_faults(os.path.abspath(f"{directory}/{page}"), set())]


def source_faults(directory):
    faults, linked = [*screen_faults(), *example_faults()], set()
    for page in all_pages():
        faults += link_faults(page, linked)
        faults += man_faults(page, directory)
    for page in markdown.pages():
        faults += mention_faults(page)
    faults += [f"{page}: no page links to it" for page in all_pages() if page not in linked | {"README.md"}]
    tested = markdown.read("tests/docs/meson.build") + markdown.read("tests/postgres/meson.build")
    faults += [f"{page}: tests/docs/meson.build does not run it" for page in markdown.pages()
               if page != "README.md" and f"'{page.removesuffix('.md')}'" not in tested]
    return faults


def main(arguments):
    faults = installed_faults(arguments[1]) if arguments[0] == "--installed" else source_faults(arguments[0])
    for fault in faults:
        print(fault)
    print(f"{len(faults)} fault(s)")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
