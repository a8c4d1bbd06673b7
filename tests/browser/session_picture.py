"""Types a cloudhsm-cli session on a pseudoterminal, and draws what the terminal shows as an HTML page."""

import html
import re

from lab import ALICE, PASSWORD
from terminal import Terminal, displayed

COLUMNS = 104
PROMPT = "aws-cloudhsm > "
WRAP = "--payload-filter attr.label={} --wrapping-filter attr.label=transport \\"
WRAP_OPTIONS = "--hash-function sha256 --mgf mgf1-sha256 --path {}.wrapped"
KEYS = ("generate-symmetric aes --label data --key-length-bytes 32",
        "generate-symmetric aes --label root --key-length-bytes 32 --attributes extractable=false",
        "generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 65537 --public-label transport "
        "--private-label transport-private --public-attributes wrap=true")
STYLE = """
body { margin: 16px 16px 0; background: #14181f; color: #aab4c2; }
pre { margin: 0; font: 12px/15px "DejaVu Sans Mono", monospace; }
.prompt { color: #6cb6ff; }
.typed { color: #fff; font-weight: bold; }
.hint { color: #f0c674; }
kbd { margin-left: 1ch; padding: 0 .6ch; border-radius: 3px; background: #aab4c2; color: #14181f; font: inherit; }
"""


def type_session(estate):
    """Returns the lines on the screen, and the number of the line on which Tab listed the completions."""
    estate.up("source")
    estate.make_users("alice")
    for key in KEYS:
        estate.ask("key", *key.split(), as_user=ALICE)
    with Terminal(["cloudhsm-cli", "interactive"], estate.environment(), estate.work, columns=COLUMNS) as terminal:
        def answer(prompt, keys):
            terminal.expect(prompt)
            terminal.send(keys)

        answer(PROMPT, "login --username alice --role crypto-user\r")
        answer("Enter password:", PASSWORD + "\r")
        answer("> ", "key wrap rsa-")
        terminal.expect("rsa-")
        tab_line = terminal.everything.count("\n")
        terminal.send("\t")
        answer("rsa-pkcs.*> ", f"aes {WRAP.format('root')}\r")
        answer("\n> ", WRAP_OPTIONS.format("root") + "\r")
        answer("Hint: .*> ", f"key wrap rsa-aes {WRAP.format('data')}\r")
        answer("\n> ", WRAP_OPTIONS.format("data") + "\r")
        terminal.expect('"error_code": 0.*> ')
        # The first line names the version, which would soon be out of date. The last line is an empty prompt.
        return [displayed(line) for line in terminal.everything.split("\n")[1:-1]], tab_line - 1


def write_session_page(estate):
    """Returns the path of the page. The colors and the label of the Tab key are the only additions to the screen."""
    lines, tab_line = type_session(estate)
    marked = [html.escape(line) for line in lines]
    marked[tab_line] += "<kbd>Tab</kbd>"
    text = re.sub(r"(?m)^(.*?&gt; )(.*)", r'<span class="prompt">\1</span><span class="typed">\2</span>',
                  "\n".join(marked))
    text = re.sub(r"(?m)^Hint: .*(\n  .*)*", r'<span class="hint">\g<0></span>', text)
    return estate.write("session.html", f'<!doctype html><meta charset="utf-8"><style>{STYLE}</style><pre>{text}</pre>')
