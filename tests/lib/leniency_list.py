"""Parses include/base/leniencies.def, the list of requests that localhsm accepts although AWS may reject them."""

import collections
import json
import os
import re

from guess_list import PATH, TEXT

Leniency = collections.namedtuple("Leniency", "what aws")

with open(os.path.join(os.path.dirname(PATH), "leniencies.def"), encoding="utf-8") as file:
    SOURCE = file.read()

LENIENCIES = {name: Leniency(json.loads(what), json.loads(aws))
              for name, what, aws in re.findall(rf"(?m)^DOUBTFUL\((\w+), {TEXT}, {TEXT}\)$", SOURCE)}
assert len(LENIENCIES) == len(re.findall(r"(?m)^DOUBTFUL\b", SOURCE)), "a leniency must be on one line"
