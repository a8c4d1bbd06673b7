"""Runs a private PostgreSQL server for one test, in a temporary directory with a Unix socket.

It never uses the machine's own servers or settings. The database has an English collation, like most real servers, so
text sorts differently than in SQLite. The collation comes from ICU, so no locales need to be generated.
"""

import contextlib
import glob
import os
import shutil
import signal
import subprocess
import tempfile
import time

USER = "localhsm"
DATABASE = "postgres"
NOBODY = 65534
# Timeout, in seconds, for a server to start or stop.
PATIENCE = 120
STOP_SIGNALS = {"smart": signal.SIGTERM, "fast": signal.SIGINT, "immediate": signal.SIGQUIT}
# Limit the use of shared memory, because containers have little of it and the tests run several servers.
SETTINGS = {"shared_buffers": "32MB", "dynamic_shared_memory_type": "mmap", "lc_messages": "C"}


def program(name):
    """Returns the path of a program from the newest installed PostgreSQL. Debian doesn't put these in the PATH."""
    servers = glob.glob("/usr/lib/postgresql/*/bin/postgres")
    newest = max(servers, key=lambda path: float(path.split("/")[4])) if servers else shutil.which("postgres")
    if not newest:
        raise FileNotFoundError("PostgreSQL is not installed: run `sh scripts/deps postgres`")
    return os.path.join(os.path.dirname(os.path.realpath(newest)), name)


def environment():
    """Returns a minimal environment that excludes the caller's PG* variables."""
    return {"PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8", "PGPASSFILE": "/nonexistent"}


def run(command, stdin=""):
    done = subprocess.run(command, input=stdin, env=environment(), cwd="/", check=False, capture_output=True,
                          encoding="utf-8", errors="surrogateescape")
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(command)}: status {done.returncode}\n{stdin[:1000]}\n{done.stderr}")
    return done.stdout


def psql_command(url):
    return [program("psql"), "--no-psqlrc", "--quiet", "--no-align", "--tuples-only", "--no-password",
            "--set=ON_ERROR_STOP=1", url]


def psql(url, text):
    """Runs SQL statements, and returns their output with one line per row and "|" between the columns."""
    return run(psql_command(url), text).removesuffix("\n")


def give_away(directory):
    """If we are root, transfers 'directory' to an unprivileged user, because PostgreSQL won't run as root.

    Returns a command prefix that runs a program as the directory's owner.
    """
    if os.geteuid() != 0:
        return []
    try:
        os.chown(directory, NOBODY, NOBODY)
    except OSError:
        # Root is the only user in this user namespace, so create a nested namespace that maps it to a nonzero ID.
        return ["unshare", "--user", f"--map-user={NOBODY}", f"--map-group={NOBODY}"]
    return ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"]


def state_and_parent(pid):
    """Returns a process's state letter and parent PID, or ("X", 0) if the process no longer exists."""
    with contextlib.suppress(OSError, ValueError), open(f"/proc/{pid}/stat", "rb") as file:
        state, parent = file.read().rpartition(b")")[2].split()[:2]
        return state.decode(), int(parent)
    return "X", 0


def wait_until(condition, what):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {PATIENCE} seconds until {what}")
        time.sleep(0.02)


class Server:
    """A context manager that creates, starts, and removes a PostgreSQL server. The server trusts every client.

    settings: a dict of additional postgresql.conf settings.
    address, port: if 'address' is set, the server also listens there on TCP. Connect to it with 'tcp_url'.
    prefix: a command prefix for the server, for example to enter a network namespace. It must exec the server.
    """

    def __init__(self, settings=None, address=None, port=5432, prefix=(), primary=None):
        self.settings, self.address, self.port, self.prefix = dict(settings or {}), address, port, list(prefix)
        self.primary = primary
        self.process = None
        # Additional environment variables for the next start, such as faketime's settings.
        self.variables = {}
        self.dir = os.path.realpath(tempfile.mkdtemp(prefix="pg"))
        os.chmod(self.dir, 0o755)
        self.as_owner = give_away(self.dir)
        self.data = os.path.join(self.dir, "data")
        self.url = f"postgresql://{USER}@/{DATABASE}?host={self.dir}&port={port}"
        self.tcp_url = address and f"postgresql://{USER}@{address}:{port}/{DATABASE}"

    def __enter__(self):
        try:
            self.create()
            self.start()
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *unused):
        self.close()

    def close(self):
        self.stop("immediate")
        shutil.rmtree(self.dir, ignore_errors=True)

    def create(self):
        if self.primary:
            run([*self.as_owner, program("pg_basebackup"), "--dbname", self.primary, "--pgdata", self.data,
                 "--checkpoint=fast", "--no-sync", "--write-recovery-conf"])
            return
        self.initialize()
        self.set_access("local all all trust", "local replication all trust", "host all all all trust",
                        "host replication all all trust")

    def initialize(self):
        """Creates the data directory. initdb is slow, so the tests share its result through LOCALHSM_TEST_CACHE."""
        cache = os.environ.get("LOCALHSM_TEST_CACHE", "")
        archive = os.path.join(cache, "initdb.tar")
        if cache and os.access(archive, os.R_OK):
            with open(archive, "rb") as file:
                subprocess.run([*self.as_owner, "tar", "--extract"], stdin=file, cwd=self.dir, check=True)
            return
        run([*self.as_owner, program("initdb"), "--pgdata", self.data, "--username", USER, "--auth=trust", "--no-sync",
             "--encoding=UTF8", "--locale=C.UTF-8", "--locale-provider=icu", "--icu-locale=en-US"])
        if os.access(cache, os.W_OK):
            draft = f"{archive}.{os.path.basename(self.dir)}"
            run(["tar", "--create", "--file", draft, "--directory", self.dir, "data"])
            os.rename(draft, archive)

    def set_access(self, *lines):
        """Replaces pg_hba.conf. To apply it to a running server, run `SELECT pg_reload_conf()`."""
        with open(os.path.join(self.data, "pg_hba.conf"), "w", encoding="utf-8") as file:
            file.writelines(line + "\n" for line in lines)

    def start(self):
        """Starts the server with the current settings, and waits until it accepts connections."""
        settings = {**SETTINGS, "unix_socket_directories": self.dir, "listen_addresses": self.address or "",
                    "port": self.port, **self.settings}
        with open(os.path.join(self.data, "postgresql.conf"), "w", encoding="utf-8") as file:
            file.writelines(f"{name} = '{value}'\n" for name, value in settings.items())
        command = [*self.prefix, *self.as_owner, "env", *map("=".join, self.variables.items()),
                   program("postgres"), "-D", self.data]
        with open(os.path.join(self.dir, "log"), "ab") as log:
            self.process = subprocess.Popen(command, env=environment(), cwd="/", start_new_session=True,
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_until(self.is_ready, "the server starts")

    def is_ready(self):
        if self.process.poll() is not None:
            raise RuntimeError(f"the server ended with status {self.process.returncode}:\n{self.log()}")
        with contextlib.suppress(OSError), open(os.path.join(self.data, "postmaster.pid"), encoding="utf-8") as file:
            words = file.read().split()
            return words[:1] == [str(self.process.pid)] and words[-1] == "ready"
        return False

    def stop(self, mode="fast"):
        """Stops the server. 'mode' is a pg_ctl shutdown mode: smart, fast, or immediate."""
        if self.process:
            self.process.send_signal(STOP_SIGNALS[mode])
            self.process.send_signal(signal.SIGCONT)
            self.process.wait(PATIENCE)
            self.process = None

    def kill(self):
        """Simulates a crash by sending SIGKILL to all of the server's processes. Call start() to recover."""
        self.process.send_signal(signal.SIGSTOP)
        wait_until(lambda: state_and_parent(self.process.pid)[0] in "TZX", "the server stops")
        children = [int(pid) for pid in os.listdir("/proc")
                    if pid.isdigit() and state_and_parent(pid)[1] == self.process.pid]
        for pid in children:
            os.kill(pid, signal.SIGKILL)
        self.process.kill()
        self.process.wait()
        self.process = None
        wait_until(lambda: all(state_and_parent(pid)[0] in "ZX" for pid in children), "the server's processes end")

    def sql(self, text):
        """Runs SQL statements on this server, and returns their output in the format of psql()."""
        return psql(self.url, text)

    def log(self):
        with open(os.path.join(self.dir, "log"), encoding="utf-8", errors="replace") as file:
            return file.read()

    @contextlib.contextmanager
    def replica(self, synchronous=True, source=None, **options):
        """Yields a new Server that replicates this server, through the URL 'source' or by default the Unix socket.

        'options' are passed to Server. If 'synchronous' is true, later commits on this server wait for the replica.
        """
        options["settings"] = {**self.settings, **options.get("settings", {})}
        with Server(primary=source or self.url, **options) as replica:
            if synchronous:
                self.sql("ALTER SYSTEM SET synchronous_standby_names = '*'; SELECT pg_reload_conf();")
            query = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'"
            wait_until(lambda: self.sql(query + (" AND sync_state = 'sync'" if synchronous else "")) != "0",
                       "the replica follows")
            yield replica

    def promote(self):
        """Promotes this replica to primary."""
        if self.sql(f"SELECT pg_promote(true, {PATIENCE})") != "t":
            raise RuntimeError(f"the replica was not promoted:\n{self.log()}")
