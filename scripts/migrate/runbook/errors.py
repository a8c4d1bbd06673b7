"""The exceptions that end a step or the whole run.

Every message consists of complete sentences, so a caller can add its own sentences before or after it.
"""


class Failure(Exception):
    """One step failed. The caller decides what that means, and usually continues with the next key."""


class PermanentFailure(Failure):
    """Waiting and retrying won't help."""


class Throttled(Failure):
    """A busy HSM rejected the command."""


class LostLogin(Failure):
    """A command failed in a session that no longer has a working login, as happens after an outage."""


class NotSent(Failure):
    """The gate didn't send a command, so the command had no effect."""


class NoResponse(Failure):
    """The program printed no usable response, so the command may or may not have taken effect."""


class Silence(NoResponse):
    """The program exited or timed out without even printing an error message."""


class Fatal(Exception):
    """The run can't continue."""


class UsageError(Fatal):
    """The command line is invalid."""


class Interrupted(BaseException):
    """The process received SIGINT, SIGTERM, or SIGHUP."""
