#!/usr/bin/env python3
"""Converts the hand-written man pages to Markdown, so that they can be read in the repository.

Each man/NAME.SECTION becomes docs/man/NAME.SECTION.md. mandoc parses the page, and this script converts mandoc's
HTML. mandoc's own Markdown isn't used because it turns tagged lists into block quotes and has no links.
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
BLOCK_TAGS = {"section", "h1", "h2", "p", "div", "pre", "dl", "ul", "ol", "table"}
REFERENCE = re.compile(r"\b([a-z][\w-]*)\((\d)\)")
# An underscore inside a word has no meaning in Markdown. GitHub reads "$" as the start of a formula.
SPECIAL = re.compile(r"[\\`*\[\]<~$]|&(?=#?\w+;)|(?<![^\W_])_|_(?![^\W_])")
BLOCK_MARKER = re.compile(r"^(\d+(?=[.)] )|(?=[#>+-]))")


class UnsupportedMarkup(Exception):
    """A page uses markup that has no conversion, so its content would be lost."""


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
        return f"[{reference[0]}]({page}.md)" if page in self.pages else reference[0]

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
        for style, group in itertools.groupby(runs(text, children), key=lambda run: run[0]):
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
            return ["```text\n" + " ".join("".join(element.itertext()).split()) + "\n```"]
        if element.tag in ("ul", "ol"):
            return [list_item("- " if element.tag == "ul" else "1. ", self.blocks(item)) for item in element]
        if element.tag == "dl":
            return [self.definition(term, body) for term, body in zip(element[::2], element[1::2])]
        if element.tag == "table":
            raise UnsupportedMarkup("tables can't be converted to Markdown. Use '.Bl -tag' instead")
        return self.blocks(element)

    def definition(self, term: Element, body: Element) -> str:
        title = self.inline(term.text, term)
        blocks = self.blocks(body)
        if not title:
            return list_item("- ", blocks)
        # Only a paragraph can be joined to the term with a line break. A code block or list must start a new block.
        if blocks and not blocks[0].startswith(("```", "- ", "1. ")):
            return list_item("- ", [f"**{title}**<br>\n{blocks[0]}", *blocks[1:]])
        return list_item("- ", [f"**{title}**", *blocks])


def list_item(marker: str, blocks: list[str]) -> str:
    return marker + textwrap.indent("\n\n".join(blocks), " " * len(marker)).lstrip()


def convert(page: str, source: str, pages: Collection[str]) -> str:
    """Converts a page's mdoc source to Markdown. The header and footer are omitted because they name the host's OS."""
    html = subprocess.run(["mandoc", "-T", "html", "-O", "fragment"], input=source, stdout=subprocess.PIPE,
                          check=True, encoding="utf-8").stdout
    name_section, *sections = fromstring(f"<body>{html}</body>").findall("div/section")
    summary = " ".join("".join(name_section.findall(".//*[@class='Nd']")[0].itertext()).split())
    converter = Converter(set(pages) - {page})
    name, _, number = page.rpartition(".")
    blocks = [f"<!-- Generated from man/{page}. Edit that file, and then run: {COMMAND} -->",
              f"# {name}({number})", f"{name} - {escape(summary)}"]
    for section in sections:
        blocks += converter.blocks(section)
    return "\n\n".join(blocks) + "\n"


def changes(root: Path) -> dict[Path, str | None]:
    """Returns the new content of each file that is out of date, or None if its man page no longer exists."""
    sources = {path.name: path.read_text(encoding="utf-8") for path in root.glob("man/*.[57]")}
    found: dict[Path, str | None] = {path: None for path in root.glob("docs/man/*.[57].md") if path.stem not in sources}
    for page, source in sorted(sources.items()):
        path = root / "docs" / "man" / f"{page}.md"
        try:
            text = convert(page, source, sources)
        except UnsupportedMarkup as error:
            raise SystemExit(f"man/{page}: {error}.") from error
        if not path.exists() or path.read_text(encoding="utf-8") != text:
            found[path] = text
    return found


def main(arguments: list[str], root: Path = ROOT) -> int:
    parser = argparse.ArgumentParser(description="Converts the hand-written man pages to Markdown in docs/man.")
    parser.add_argument("--check", action="store_true", help="change nothing, and fail if a file is out of date")
    check = parser.parse_args(arguments).check
    outdated = changes(root)
    for path, text in outdated.items():
        if check:
            print(f"{path.relative_to(root)} is out of date. To regenerate it, run: {COMMAND}")
        elif text is None:
            path.unlink()
        else:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8")
    return 1 if check and outdated else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
