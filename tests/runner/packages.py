"""Uses the local dpkg database to determine which files a minimal Debian system has after scripts/deps runs."""

import collections
import os
import re
import shutil
import subprocess

ROOT = os.path.realpath(os.path.join(os.path.dirname(__file__), os.pardir, os.pardir))
FIELDS = "${db:Status-Status}\t${Package}\t${binary:Package}\t${Essential}\t${Provides}\t${Pre-Depends},${Depends}\n"

Package = collections.namedtuple("Package", "name is_essential depends")


def dpkg_query(*words):
    return subprocess.run(["dpkg-query", *words], check=False, capture_output=True, encoding="utf-8",
                          errors="replace").stdout.splitlines()


def names_in(relation):
    """Returns the package names in a dependency field. For example, "a:any (>= 1) | b" yields ["a", "b"]."""
    return re.findall(r"(?:^|[,|])\s*([\w.+-]+)", relation)


def installed():
    """Returns a dict from each package name, real or virtual, to the installed packages that provide it."""
    found = collections.defaultdict(list)
    for line in dpkg_query("--show", "--showformat", FIELDS):
        status, name, qualified, essential, provides, depends = line.split("\t")
        if status == "installed":
            for known_as in [name, *names_in(provides)]:
                found[known_as].append(Package(qualified, essential == "yes", depends))
    return dict(found)


def closure(names, packages):
    """Returns the named packages, the essential packages, and all their dependencies.

    Where a dependency has alternatives, the first installed one is used.
    """
    pending = [package for name, providers in packages.items() for package in providers
               if name in names or package.is_essential]
    found = set()
    while pending:
        package = pending.pop()
        if package.name not in found:
            found.add(package.name)
            for relation in package.depends.split(","):
                pending += next((packages[name] for name in names_in(relation) if name in packages), [])
    return found


def canonical(path):
    """Normalizes a path to its location under /usr, because dpkg lists some files by their paths before the /usr merge.
    """
    return re.sub(r"^/(?=(s?bin|lib)/)", "/usr/", path)


class Provided:
    """The files and programs that scripts/deps installs for the specified package groups."""

    def __init__(self, groups):
        listed = subprocess.check_output(["sh", os.path.join(ROOT, "scripts", "deps"), "--list", *groups], text=True)
        packages, names = installed(), set()
        self.files, self.declared = set(), set()
        for name, *probe in map(str.split, listed.splitlines()):
            self.declared.add(name)
            names.update([name] if name in packages else self.substitutes(probe))
        self.files.update(map(canonical, dpkg_query("--listfiles", *closure(names, packages))))
        self.programs = {os.path.basename(path) for path in self.files if re.search(r"/s?bin/[^/]+$", path)}

    def substitutes(self, probe):
        """Yields the packages that satisfied a check instead of the declared package, such as a different JDK."""
        for program in filter(None, map(shutil.which, probe)):
            self.files.add(program)
            for line in dpkg_query("--search", os.path.realpath(program)):
                yield line.partition(":")[0]

    def has_file(self, path):
        """Returns True if a package provides 'path'. An update-alternatives link, such as awk, counts if its target
        does.
        """
        if os.path.islink(path) and os.readlink(path).startswith("/etc/alternatives/"):
            path = os.path.realpath(path)
        return canonical(path) in self.files

    def has_program(self, name):
        return name in self.programs or self.has_file(os.path.join("/usr/bin", name))


def test_sources():
    """Yields (relative path, text) for each test, and for the manual pages and scripts that the tests run."""
    paths = [os.path.join(folder, name) for top in ("docs", "scripts", "tests")
             for folder, _, names in os.walk(os.path.join(ROOT, top)) for name in names]
    for path in sorted([*paths, os.path.join(ROOT, "README.md")]):
        with open(path, "rb") as file:
            data = file.read()
        if b"\0" not in data:
            yield os.path.relpath(path, ROOT), data.decode(errors="replace")
