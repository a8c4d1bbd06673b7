#!/usr/bin/env python3
"""Converts man pages to Markdown, so that they can be read in the repository.

Each hand-written man/NAME.SECTION becomes docs/man/NAME.SECTION.md. Given an up-to-date build directory, the script
also converts the pages in BUILT_PAGES, collects the usage of every cloudhsm-cli command on one page, and writes the
index, docs/man/README.md.

mandoc parses each page, and this script converts mandoc's HTML. mandoc's own Markdown isn't used because it turns
tagged lists into block quotes and has no links.
"""

import argparse
import itertools
import re
import subprocess
import sys
import textwrap
from collections.abc import Collection, Iterable, Iterator
from pathlib import Path
from xml.etree.ElementTree import Element, fromstring

ROOT = Path(__file__).resolve().parent.parent
COMMAND = "python3 man/to_markdown.py"
# The pages that the build generates, and the source of each one's content.
BUILT_PAGES = {
    "cloudhsm-cli.1": "commands/cloudhsm-cli",
    "localhsm-apply.1": "commands/localhsm/apply.c",
    "localhsm-drill.1": "commands/localhsm/drill.c",
    "localhsm-run.1": "commands/localhsm/run.c",
    "localhsm-errors.7": "include/base/errors.def",
    "localhsm-fidelity.7": "include/base/guesses.def, include/base/leniencies.def, and man/print-fidelity.c",
    "localhsm-permissions.7": "src/partition/rules/permission.c",
}
COMMANDS_INTRODUCTION = """\
This page shows the usage of every `cloudhsm-cli` command. Options in brackets are optional, and you must specify one of
the options in braces. For a description of each option, run the command with `--help`. Each command also has a man page
with examples, such as `man cloudhsm-cli-key-list`.

[cloudhsm-cli(1)](cloudhsm-cli.md) describes the key filters, key attributes, and environment variables.
[localhsm-permissions(7)](localhsm-permissions.7.md) says who can run each command, and
[localhsm-errors(7)](localhsm-errors.7.md) lists the errors."""
# In these copies, a link replaces each listed section, because another page has the same content.
REPLACED_SECTIONS = {
    "cloudhsm-cli.1": {
        "## COMMANDS": "The [command reference](cloudhsm-cli-commands.md) shows the usage of every command.",
        "### Guesses": "Where AWS doesn't document its behavior, localhsm makes the guesses that are listed in "
                       "[localhsm-fidelity(7)](localhsm-fidelity.7.md#guesses).",
    },
}
INDEX_INTRODUCTION = """\
These are Markdown copies of localhsm's longer man pages. To read any other page, install localhsm, and run a command
such as `man localhsm-check`. For guides, see the [manual](../../README.md#manual)."""
USAGE_COLUMNS = 100
BLOCK_TAGS = {"section", "h1", "h2", "p", "div", "pre", "dl", "ul", "ol", "table"}
REFERENCE = re.compile(r"\b([a-z][\w-]*)\((\d)\)")
# An underscore inside a word has no meaning in Markdown. GitHub reads "$" as the start of a formula.
SPECIAL = re.compile(r"[\\`*\[\]<~$]|&(?=#?\w+;)|(?<![^\W_])_|_(?![^\W_])")
BLOCK_MARKER = re.compile(r"^(\d+(?=[.)] )|(?=[#>+-]))")


class UnsupportedMarkup(Exception):
    """A page uses markup that has no conversion, so its content would be lost."""


def markdown_name(page: str) -> str:
    """Returns the file name of a page's copy. A command's page is named after the command, without a section."""
    return page.removesuffix(".1") + ".md"


def escape(text: str) -> str:
    return SPECIAL.sub(r"\\\g<0>", text)


def code_span(text: str) -> str:
    return f"`` {text} ``" if "`" in text else f"`{text}`"


def runs(text: str | None, children: Iterable[Element], style: str = "plain") -> Iterator[tuple[str, str]]:
    """Flattens inline HTML into (style, text) pairs, because Markdown can't nest other styles in a code span."""
    if text:
        yield style, text
    for child in children:
        if child.tag == "br":
            yield "break", ""
        else:
            yield from runs(child.text, child, style_of(child))
        if child.tail:
            yield style, child.tail


def join_code_spans(pairs: list[tuple[str, str]]) -> Iterator[tuple[str, str]]:
    """Restyles the space between two pieces of code, because a page splits a long command across its source lines."""
    styles = ["plain", *(style for style, _ in pairs), "plain"]
    for before, (style, text), after in zip(styles, pairs, styles[2:]):
        yield "code" if text.isspace() and before == after == "code" else style, text


def style_of(element: Element) -> str:
    macro = element.get("class")
    if macro == "Sx":
        return "section"
    if macro == "Sy":
        return "bold"
    # The pages use the bold font for literal text.
    if element.tag in ("code", "b") or macro == "Pa":
        return "code"
    return "italic" if element.tag in ("i", "var") else "plain"


class Converter:
    """Converts mandoc's HTML. References to the given pages, such as "localhsm-jce.7", become links."""

    def __init__(self, pages: Collection[str]) -> None:
        self.pages = pages

    def link(self, reference: re.Match[str]) -> str:
        page = f"{reference[1]}.{reference[2]}"
        return f"[{reference[0]}]({markdown_name(page)})" if page in self.pages else reference[0]

    def styled(self, style: str, text: str) -> str:
        if style == "code" and not REFERENCE.fullmatch(text):
            return code_span(text)
        if style == "section":
            anchor = re.sub(r"[^\w\- ]", "", text.lower()).replace(" ", "-")
            return f"[{escape(text)}](#{anchor})"
        marker = {"bold": "**", "italic": "*"}.get(style, "")
        return marker + REFERENCE.sub(self.link, escape(text)) + marker

    def inline(self, text: str | None, children: Iterable[Element]) -> str:
        line = ""
        pairs = join_code_spans(list(runs(text, children)))
        for style, group in itertools.groupby(pairs, key=lambda run: run[0]):
            words = re.sub(r"\s+", " ", "".join(part for _, part in group))
            if style == "break":
                line += "<br>"
            elif words.strip():
                # Markdown ignores emphasis markers that have a space on their inner side.
                line += words.replace(words.strip(), self.styled(style, words.strip()))
            else:
                line += words
        line = re.sub(r" *<br> *", "<br>", re.sub(" +", " ", line)).strip()
        return line.removeprefix("<br>").removesuffix("<br>")

    def blocks(self, parent: Element) -> list[str]:
        """Converts the content of an element, in which paragraphs may or may not have their own <p>."""
        found: list[str] = []
        text = parent.text
        pending: list[Element] = []
        for child in parent:
            if child.tag in BLOCK_TAGS:
                found += [self.paragraph(text, pending), *self.block(child)]
                text, pending = child.tail, []
            else:
                pending.append(child)
        return [block for block in [*found, self.paragraph(text, pending)] if block]

    def paragraph(self, text: str | None, children: Iterable[Element]) -> str:
        return BLOCK_MARKER.sub(r"\1\\", self.inline(text, children))

    def block(self, element: Element) -> list[str]:
        if element.tag in ("h1", "h2"):
            return [f"#{'#' * int(element.tag[1])} {self.inline(element.text, element)}"]
        if element.tag == "pre":
            return ["```text\n" + "".join(element.itertext()).strip("\n") + "\n```"]
        if element.tag == "div" and [child.tag for child in element] == ["code"] and not element.text:
            return ["```text\n" + plain_text(element) + "\n```"]
        if element.tag in ("ul", "ol"):
            return [list_item("- " if element.tag == "ul" else "1. ", self.blocks(item)) for item in element]
        if element.tag == "dl":
            return [self.definition(term, body) for term, body in zip(element[::2], element[1::2])]
        if element.tag == "table":
            raise UnsupportedMarkup("tables can't be converted to Markdown. Use '.Bl -tag' instead")
        return self.blocks(element)

    def definition(self, term: Element, body: Element) -> str:
        # Every term is made bold below, so a term that is already bold must not get a second pair of markers.
        title = re.sub(r"^\*\*([^*]+)\*\*$", r"\1", self.inline(term.text, term))
        blocks = self.blocks(body)
        if not title:
            return list_item("- ", blocks)
        # Only a paragraph can be joined to the term with a line break. A code block or list must start a new block.
        if blocks and not blocks[0].startswith(("```", "- ", "1. ")):
            return list_item("- ", [f"**{title}**<br>\n{blocks[0]}", *blocks[1:]])
        return list_item("- ", [f"**{title}**", *blocks])


def list_item(marker: str, blocks: list[str]) -> str:
    return marker + textwrap.indent("\n\n".join(blocks), " " * len(marker)).lstrip()


def plain_text(element: Element) -> str:
    return " ".join("".join(element.itertext()).split())


def parse(source: str) -> tuple[str, list[Element]]:
    """Returns an mdoc page's summary and sections. The header and footer are omitted, since they name the host's OS."""
    html = subprocess.run(["mandoc", "-T", "html", "-O", "fragment"], input=source, stdout=subprocess.PIPE,
                          check=True, encoding="utf-8").stdout
    name_section, *sections = fromstring(f"<body>{html}</body>").findall("div/section")
    return plain_text(name_section.findall(".//*[@class='Nd']")[0]), sections


def built_notice(origin: str) -> str:
    return f"<!-- Generated from {origin}. After a change there, build, and then run: {COMMAND} BUILD -->"


def replace_sections(blocks: Iterable[str], replacements: dict[str, str]) -> Iterator[str]:
    """Replaces the blocks between each heading in 'replacements' and the next heading."""
    is_replaced = False
    for block in blocks:
        if block.startswith("#"):
            is_replaced = block in replacements
            yield from [block, replacements[block]] if is_replaced else [block]
        elif not is_replaced:
            yield block


def convert(page: str, source: str, pages: Collection[str]) -> str:
    """Converts a page's mdoc source to Markdown."""
    summary, sections = parse(source)
    converter = Converter(set(pages) - {page})
    name, _, number = page.rpartition(".")
    if page in BUILT_PAGES:
        notice = built_notice(BUILT_PAGES[page])
    else:
        notice = f"<!-- Generated from man/{page}. Edit that file, and then run: {COMMAND} -->"
    blocks = [notice, f"# {name}({number})", f"{name} - {escape(summary)}"]
    for section in sections:
        # mandoc lays out a command's synopsis as a table.
        usages = [wrap_usage(plain_text(table)) for table in section.findall("table[@class='Nm']")]
        if usages:
            blocks += ["## SYNOPSIS", "```text\n" + "\n".join(usages) + "\n```"]
        else:
            blocks += converter.blocks(section)
    return "\n\n".join(replace_sections(blocks, REPLACED_SECTIONS.get(page, {}))) + "\n"


def wrap_usage(usage: str) -> str:
    """Breaks a command's usage into lines, but never between an option and its value."""
    command, *options = re.split(r" (?=[-\[{])", usage)
    lines = [command]
    for option in options:
        if len(f"{lines[-1]} {option}") <= USAGE_COLUMNS:
            lines[-1] += f" {option}"
        else:
            lines.append(f"    {option}")
    return "\n".join(lines)


def command_reference(directory: Path) -> str:
    """Collects the summary and usage from each command's man page, which the build generates from the command table."""
    rows = ["| Command | Summary |", "| --- | --- |"]
    entries = []
    for path in sorted(directory.glob("cloudhsm-cli-*.1"), key=lambda path: path.stem):
        summary, sections = parse(path.read_text(encoding="utf-8"))
        synopsis = sections[0].findall("table")[0]
        name = " ".join(plain_text(words) for words in synopsis.findall(".//*[@class='Cm']"))
        rows.append(f"| [`{name}`](#{name.replace(' ', '-')}) | {escape(summary)} |")
        entries += [f"## {name}", escape(summary), f"```text\n{wrap_usage(plain_text(synopsis))}\n```"]
    head = [built_notice("commands/cloudhsm-cli"), "# cloudhsm-cli commands", COMMANDS_INTRODUCTION, "\n".join(rows)]
    return "\n\n".join(head + entries) + "\n"


def index(sources: Iterable[Path]) -> str:
    """Lists each converted page with its summary."""
    rows = ["| Page | Subject |", "| --- | --- |",
            "| [cloudhsm-cli commands](cloudhsm-cli-commands.md) | The usage of every `cloudhsm-cli` command |"]
    for source in sorted(sources, key=lambda source: (source.suffix, source.name)):
        summary, _ = parse(source.read_text(encoding="utf-8"))
        rows.append(f"| [{source.stem}({source.suffix[1:]})]({markdown_name(source.name)}) | "
                    f"{escape(summary[0].upper() + summary[1:])} |")
    return "\n\n".join([built_notice("the man pages"), "# Reference pages", INDEX_INTRODUCTION, "\n".join(rows)]) + "\n"


def built_page(build: Path, page: str) -> Path:
    return build / "man" / "man1" / page if page.endswith(".1") else build / "man" / page


def changes(root: Path, build: Path | None) -> dict[Path, str | None]:
    """Returns the new content of each file that is out of date, or None if its man page no longer exists."""
    directory = root / "docs" / "man"
    sources = sorted(root.glob("man/*.[57]"))
    pages = {source.name for source in sources} | set(BUILT_PAGES)
    wanted: dict[Path, str | None] = {path: None for path in directory.glob("*.[57].md") if path.stem not in pages}
    if build:
        sources += [built_page(build, page) for page in BUILT_PAGES]
        wanted[directory / "README.md"] = index(sources)
        wanted[directory / "cloudhsm-cli-commands.md"] = command_reference(build / "man" / "man1")
    for source in sources:
        try:
            text = convert(source.name, source.read_text(encoding="utf-8"), pages)
            wanted[directory / markdown_name(source.name)] = text
        except UnsupportedMarkup as error:
            raise SystemExit(f"{source}: {error}.") from error
    return {path: text for path, text in wanted.items()
            if not path.exists() or path.read_text(encoding="utf-8") != text}


def main(arguments: list[str], root: Path = ROOT) -> int:
    parser = argparse.ArgumentParser(description="Converts man pages to Markdown in docs/man.")
    parser.add_argument("--check", action="store_true", help="change nothing, and fail if a file is out of date")
    parser.add_argument("build", metavar="BUILD", nargs="?", type=Path,
                        help="an up-to-date build directory; without it, only the hand-written pages are converted")
    options = parser.parse_args(arguments)
    check, build = options.check, options.build
    if build and not all(built_page(build, page).exists() for page in BUILT_PAGES):
        parser.error(f"the man pages are missing from {build}. To build them, run: meson compile -C {build}")
    command = f"{COMMAND} {build}" if build else COMMAND
    outdated = changes(root, build)
    for path, text in outdated.items():
        if check:
            print(f"{path.relative_to(root)} is out of date. To regenerate it, run: {command}")
        elif text is None:
            path.unlink()
        else:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8")
    return 1 if check and outdated else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
