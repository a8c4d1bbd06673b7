"""Caches the estates that recipes.py creates, because each new cluster requires two slow RSA key generations.

LOCALHSM_TEST_CACHE names the cache directory. scripts/test creates an empty one for each build that it tests, so an
entry never comes from older programs. If the variable is unset, or the tests use PostgreSQL, nothing is cached.
"""

import contextlib
import json
import os
import pathlib
import shutil
import tempfile
import time

# Maximum lifetime of a cache entry, in seconds. It must be short because quorum tokens expire after ten minutes.
PERIOD = 180


def store(estate, place):
    """Adds an estate to the cache atomically. If another test stored the same entry first, that entry is kept."""
    draft = pathlib.Path(tempfile.mkdtemp(dir=place.parent))
    shutil.copytree(estate.dir, draft / "estate", symlinks=True)
    (draft / "facts").write_text(json.dumps([estate.lab.dir, estate.clusters, estate.iv]))
    with contextlib.suppress(OSError):
        draft.rename(place)


def load(estate, place):
    """Copies an estate from the cache, and updates the absolute paths in the client's configuration and log files."""
    origin, estate.clusters, estate.iv = json.loads((place / "facts").read_text())
    shutil.copytree(place / "estate", estate.dir, symlinks=True, dirs_exist_ok=True)
    for path in filter(pathlib.Path.is_file, pathlib.Path(estate.client).rglob("*")):
        path.write_bytes(path.read_bytes().replace(os.fsencode(origin), os.fsencode(estate.lab.dir)))


def follow(recipe, estate):
    """Populates a new estate by calling recipe(), or from the cache.

    Only functions from recipes.py are cached, because different tests may give their own functions the same name.
    """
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
