"""Parses include/base/guesses.def, the list of localhsm's guesses."""

import collections
import json
import os
import re

PATH = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "include", "base", "guesses.def")
TEXT = r'("(?:[^"\\]|\\.)*")'

Guess = collections.namedtuple("Guess", "name area text is_recorded other is_documented")

with open(PATH, encoding="utf-8") as file:
    SOURCE = file.read()

# Maps each area's name to its title.
AREAS = {name: json.loads(title) for name, _, title in re.findall(rf"(?m)^AREA\((\w+), {TEXT}, {TEXT}\)$", SOURCE)}
ROW = rf"(?m)^(RECORDED|STANDING|DOCUMENTED)\((\w+), (\w+), {TEXT}(?:, {TEXT})?\)$"
GUESSES = {name: Guess(name, area, json.loads(text), kind == "RECORDED", json.loads(other or "null"),
                       kind == "DOCUMENTED")
           for kind, name, area, text, other in re.findall(ROW, SOURCE)}
assert len(GUESSES) == len(re.findall(r"(?m)^(RECORDED|STANDING|DOCUMENTED)\b", SOURCE)), "a guess must be on one line"
