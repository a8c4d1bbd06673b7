#!/usr/bin/env python3
"""Tests the conversion of the hand-written man pages to Markdown, and checks that docs/man is up to date."""

import contextlib
import io
import pathlib
import sys
import tempfile
import unittest

import links
import markdown

sys.path.insert(0, f"{markdown.ROOT}/man")
import to_markdown  # noqa: E402

HEADER = ".Dd May 1, 2026\n.Dt ONE 7\n.Os\n.Sh NAME\n.Nm one\n.Nd the first page\n.Sh DESCRIPTION\n"


def convert(body):
    return to_markdown.convert("one.7", HEADER + body + "\n", ["one.7", "two.5"])


def run(root, *arguments):
    with contextlib.redirect_stdout(io.StringIO()) as output:
        return to_markdown.main(list(arguments), root), output.getvalue()


class ConversionTest(unittest.TestCase):
    def assert_converts(self, body, expected):
        self.assertEqual(convert(body).partition("## DESCRIPTION\n\n")[2], expected + "\n")

    def test_a_page_has_a_title_but_no_date_or_system_name(self):
        self.assertEqual(convert(".Ss Details\nText.").split("\n\n")[1:],
                         ["# one(7)", "one - the first page", "## DESCRIPTION", "### Details", "Text.\n"])

    def test_literal_text_becomes_code(self):
        self.assert_converts("Pass\n.Fl -mode ,\n\\fB\\-\\-a_*\\fR, or \\fIFILE\\fR.\n.br\n.Sy Never\n.Li a`b .",
                             "Pass `--mode`, `--a_*`, or *FILE*.<br>**Never** `` a`b ``.")

    def test_code_that_only_a_space_separates_becomes_one_span(self):
        self.assert_converts("Run \\fBlocalhsm\\fR\n\\fBrun\\fR\n.Fl -guess Li NAME ,\n"
                             "\\fBa\\fR or \\fBb\\fR \\fIFILE\\fR \\fBc\\fR\n.br\n\\fBd\\fR.",
                             "Run `localhsm run --guess NAME`, `a` or `b` *FILE* `c`<br>`d`.")

    def test_text_that_looks_like_markdown_is_escaped(self):
        self.assert_converts("C_Sign, _x_, *, <id>, [a], $HOME, ~, and &amp;.\n.Pp\n1. One\n.Pp\n# Two",
                             "C_Sign, \\_x\\_, \\*, \\<id>, \\[a\\], \\$HOME, \\~, and \\&amp;.\n\n1\\. One\n\n\\# Two")

    def test_references_to_other_converted_pages_and_to_sections_become_links(self):
        self.assert_converts("one(7), two(5), two(1),\n.Xr two 5 ,\n.Li two(5) ,\n.Sx DESCRIPTION .",
                             "one(7), [two(5)](two.5.md), two(1), [two(5)](two.5.md), [two(5)](two.5.md), "
                             "[DESCRIPTION](#description).")

    def test_lists_keep_their_paragraphs_and_nesting(self):
        self.assert_converts(".Bl -tag -width Ds\n.It Li a\nFirst.\n.Pp\nSecond.\n.It b\n.Bl -enum\n.It\nStep.\n.El\n"
                             ".El\n.Bl -bullet\n.It\nPoint.\n.El",
                             "- **`a`**<br>\n  First.\n\n  Second.\n\n- **b**\n\n  1. Step.\n\n- Point.")

    def test_a_bold_term_has_one_pair_of_markers(self):
        self.assert_converts(".Bl -tag -width Ds\n.It Sy Tab\nComplete.\n.El", "- **Tab**<br>\n  Complete.")

    def test_displays_become_code_blocks(self):
        self.assert_converts(".Dl ls \\-l >FILE\n.Bd -literal\n{\n  a_*\n}\n.Ed",
                             "```text\nls -l >FILE\n```\n\n```text\n{\n  a_*\n}\n```")

    def test_a_synopsis_becomes_a_code_block(self):
        self.assertIn("## SYNOPSIS\n\n```text\none [-a] FILE\n```\n", convert(".Sh SYNOPSIS\n.Nm\n.Op Fl a\n.Ar FILE"))

    def test_the_copy_of_cloudhsm_cli_links_to_the_commands_and_the_guesses(self):
        source = HEADER + "Text.\n.Sh COMMANDS\nOne.\n.Pp\nTwo.\n.Sh CAVEATS\nKept.\n.Ss Guesses\nThree.\n"
        self.assertRegex(to_markdown.convert("cloudhsm-cli.1", source, []),
                         r"\n## COMMANDS\n\n.*\(cloudhsm-cli-commands\.md\).*\n\n## CAVEATS\n\nKept\.\n\n"
                         r"### Guesses\n\n.*\(localhsm-fidelity\.7\.md#guesses\)\.\n$")

    def test_a_table_is_rejected_instead_of_dropped(self):
        with self.assertRaises(to_markdown.UnsupportedMarkup):
            convert(".Bl -column a b\n.It a Ta b\n.El")


class FilesTest(unittest.TestCase):
    def test_the_committed_files_are_up_to_date(self):
        status, output = run(to_markdown.ROOT, "--check")
        self.assertEqual(status, 0, "\n" + output)

    def test_missing_edited_and_obsolete_files_are_reported_and_repaired(self):
        with tempfile.TemporaryDirectory() as directory:
            root = pathlib.Path(directory)
            source = root / "man" / "one.7"
            source.parent.mkdir()
            for change in (lambda: source.write_text(HEADER + "Old.\n"), lambda: source.write_text(HEADER + "New.\n"),
                           source.unlink):
                change()
                self.assertEqual(run(root, "--check"), (1, "docs/man/one.7.md is out of date. To regenerate it, run: "
                                                           "python3 man/to_markdown.py\n"))
                self.assertEqual(run(root), (0, ""))
                self.assertEqual(run(root, "--check"), (0, ""))


class MentionTest(unittest.TestCase):
    def test_only_unlinked_mentions_of_hand_written_pages_are_reported(self):
        text = ("[localhsm-jce(7)](man/localhsm-jce.7.md), localhsm-up(1), and [the keys\n"
                "in localhsm-jce(7)](man/localhsm-jce.7.md#keys) <!-- localhsm-jce(7) -->\n"
                "localhsm-estate(5)\n[localhsm-jce(7)](java.md)")
        self.assertEqual(list(links.unlinked_mentions(text)), [(3, "localhsm-estate", "5"), (4, "localhsm-jce", "7")])


if __name__ == "__main__":
    unittest.main()
