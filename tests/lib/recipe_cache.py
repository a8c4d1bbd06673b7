"""Lets the tests of one run copy the estates of recipes.py from one another: a new cluster costs two RSA keys.

LOCALHSM_TEST_CACHE names the directory of the copies. scripts/test makes an empty one for each build that it tests,
so no copy comes from older programs. Without the variable, and on PostgreSQL, each test follows its recipes itself.
"""

import contextlib
import json
import os
import pathlib
import shutil
import tempfile
import time

# Tokens expire after ten minutes, so a copy serves only during one period of this many seconds.
PERIOD = 180


def store(estate, place):
    """The copy appears whole. If another test was faster, its copy stays."""
    draft = pathlib.Path(tempfile.mkdtemp(dir=place.parent))
    shutil.copytree(estate.dir, draft / "estate", symlinks=True)
    (draft / "facts").write_text(json.dumps([estate.lab.dir, estate.clusters, estate.iv]))
    with contextlib.suppress(OSError):
        draft.rename(place)


def load(estate, place):
    """Configurations and logs of the client name files of the lab in which they were made."""
    origin, estate.clusters, estate.iv = json.loads((place / "facts").read_text())
    shutil.copytree(place / "estate", estate.dir, symlinks=True, dirs_exist_ok=True)
    for path in filter(pathlib.Path.is_file, pathlib.Path(estate.client).rglob("*")):
        path.write_bytes(path.read_bytes().replace(os.fsencode(origin), os.fsencode(estate.lab.dir)))


def follow(recipe, estate):
    """Fills a new estate as the function recipe does. A test's own recipes may have the names of another's."""
    directory = os.environ.get("LOCALHSM_TEST_CACHE")
    if not directory or estate.schema or recipe.__module__ != "recipes":
        recipe(estate)
        return
    place = pathlib.Path(directory, f"{recipe.__name__}-{int(time.monotonic() / PERIOD)}")
    if place.exists():
        load(estate, place)
    else:
        recipe(estate)
        store(estate, place)
