"""Simulates the ways in which terminals, logs, and other tools alter a command's output when someone saves it.

Each transformation takes the original text, and returns str or bytes.
"""

import gzip
import json
import re

STAMP = "2026-03-01T10:00:{second:02}.{number:07}Z"


def answers(text):
    return [json.loads(each) for each in re.findall(r"^\{.*?^\}", text, re.M | re.S)]


def prefixed(form):
    return lambda text: "".join(form.format(number=number, second=number % 60) + line + "\n"
                                for number, line in enumerate(text.splitlines()))


def wrapped(width):
    return lambda text: re.sub(f"(.{{{width}}})(?=.)", "\\1\n", text)


def interrupted(noise):
    return lambda text: "".join(line + (noise if number % 7 == 0 else "")
                                for number, line in enumerate(text.splitlines(True)))


def coloured(text):
    return re.sub(r'("[\w-]+"):', "\033[34;1m\\1\033[0m:", text)


def script(text):
    return ('Script started on 2026-03-01 10:00:00+00:00 [TERM="xterm" COLUMNS="80"]\n' +
            ("\033]0;me@host: ~\a\033[?2004h[me@host ~]$ sh lsi\b \b\b\033[Kist\n\033[?2004l\r" +
             coloured(text)).replace("\n", "\r\n") + '\nScript done [COMMAND_EXIT_CODE="0"]\n')


def recalled(edit):
    """Simulates a line editor's output when the user recalls an earlier getAttribute command and edits its handle."""
    return lambda text: re.sub(
        r"(?<=aws-cloudhsm>getAttribute )(\d+)( \d+)",
        lambda typed: f"77{typed[2]}" + edit.format(handle=typed[1], width=len(typed[1]), rest=typed[2],
                                                    back="\b" * (2 + len(typed[2]))), text)


def appended(*encodings):
    return lambda text: b"".join(each.encode(encodings[number % len(encodings)])
                                 for number, each in enumerate(re.split(r"(?m)^(?=\{)", text)[1:]))


def ssm(text):
    return json.dumps({"CommandId": "1", "Status": "Success", "StandardOutputContent": text}, indent=4)


def ansible(**result):
    return f"TASK [debug] ****\nok: [bastion] => {json.dumps(result, indent=4)}\n\nPLAY RECAP ****\nbastion : ok=2\n"


def edited(change):
    """Returns a transformation that applies change() to each key list, as a jq filter would."""
    return lambda text: "\n".join(json.dumps(change(each["data"]) if "matched_keys" in each["data"] else each, indent=2)
                                  for each in answers(text))


# Transformations after which output in any format can still be recovered.
LOGS = {
    "plain": lambda text: text,
    "script": script,
    "putty": lambda text: "=~=~=~= PuTTY log 2026.03.01 10:00:00 =~=~=~=\r\n" + text.replace("\n", "\r\r\n"),
    "padded": lambda text: text.replace("\n", "   \n"),
    "cr": lambda text: text.replace("\n", "\r"),
    "github": prefixed(STAMP + " "),
    "gh-run-view": prefixed("audit\tList keys\t" + STAMP + " "),
    "gitlab": prefixed(STAMP + " 01O \033[0K"),
    "jenkins": prefixed("\033[8mha:////4Lq+AAAA\033[0m[" + STAMP + "] "),
    "ts": prefixed("Mar 01 10:00:{second:02} "),
    "compose": prefixed("\033[36maudit-1  |\033[0m " + STAMP + " "),
    "docker-build": prefixed("#7 0.{number} "),
    "kubectl": prefixed("[pod/audit-x7/main] "),
    "containerd": prefixed(STAMP + " stdout F "),
    "syslog": prefixed("Mar  1 10:00:{second:02} ip-10-0-0-1 audit.sh[77]: "),
    "docker-json": lambda text: "".join(json.dumps({"log": line}) + "\n" for line in text.splitlines(True)),
    "cloudwatch": lambda text: json.dumps({"events": [{"message": line} for line in text.splitlines()]}),
    "ssm": ssm,
    "ssm-query": json.dumps,
    "ssm-in-log": lambda text: prefixed(STAMP + " ")(ssm(text)).encode("utf-16"),
    "ansible": lambda text: ansible(stdout=text, stdout_lines=text.splitlines()),
    "ansible-lines": lambda text: ansible(**{"result.stdout_lines": text.splitlines()}),
    **{name: lambda text, name=name: text.encode(name) for name in ("utf-8-sig", "utf-16")},
}

# Transformations after which JSON output can still be recovered.
WHOLE = {
    **LOGS,
    "prompts": lambda text: re.sub(r"(?m)^\{", "aws-cloudhsm > {", text),
    "tmux-80": wrapped(80),
    "tmux-31": wrapped(31),
    "pager": interrupted("\033[7m--More--\033[27m\r\033[K"),
    "stderr": interrupted("2026-03-01T10:00:00Z WARN [77] ThreadId(1) [cloudhsm_provider] slow {hsm 1}\n"),
    "mail": prefixed("> "),
    "cat-n": prefixed("{number:6}\t"),
    "own-prefix": prefixed("10.0.0.1 <{number}> out: "),
    "aligned-prefix": prefixed("[{number:5}] "),
    "padded-prefix": lambda text: prefixed("bastion: ")(LOGS["padded"](text)),
    "web-page": lambda text: text.replace("  ", "\u00a0 "),
    "appended-utf-8": appended("utf-8", "utf-8-sig"),
    "appended-utf-16": appended("utf-16"),
    "compact": lambda text: "".join(json.dumps(each, separators=(",", ":")) for each in answers(text)),
    "slurped": lambda text: json.dumps(answers(text), indent="\t", sort_keys=True),
    "jq-data": edited(lambda data: data),
    "twice": lambda text: text + text,
}

# Transformations that lose data. Each is paired with part of the message that must report the missing data.
LOSSY = {
    "cut-off": (lambda text: text[:-900], "truncated or damaged"),
    "scrollback": (lambda text: text[200:], "truncated or damaged"),
    "stderr-within": (lambda text: text.replace('"data",', '"daWARN\nta",'), "across several lines"),
    "stderr-before": (lambda text: text.replace('"sign": ', 'WARN "sign": ', 1), "damaged"),
    "ssm-truncated": (lambda text: ssm(text[:2500] + "\n---Output truncated---"), "Manager truncated"),
    "jq-keys": (edited(lambda data: data["matched_keys"]), "no complete key list"),
    "jq-select": (edited(lambda data: {**data, "matched_keys": data["matched_keys"][:1]}), "contains only"),
    "grep-v": (lambda text: re.sub(r'.*"extractable".*\n', "", text), "show this key attribute"),
    **{name: (lambda text, name=name: (text + "\xe9").encode(name), "Save the file as UTF-8")
       for name in ("utf-16-le", "utf-16-be", "utf-32", "cp1252")},
    "mixed": (appended("utf-8", "utf-16"), "Save the file as UTF-8"),
    "gzip": (lambda text: gzip.compress(text.encode()), "gzip archive"),
    "empty": (lambda text: "", "the file is empty"),
    "csv": (lambda text: "reference,label\n0x7,data\n", "output that localhsm recognizes"),
    "refused": (lambda text: '{"error_code": 1, "data": "Login failed"}', "an error message instead"),
}
