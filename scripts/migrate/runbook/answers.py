"""Extracts the JSON response from cloudhsm-cli's output, which can also contain prompts and log entries."""

from __future__ import annotations

import re
from typing import Iterable, Iterator

from .errors import Failure, NoResponse, Silence, Throttled
from .text import sentence
from .values import Json

LOG_ENTRY = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:?\d\d)? +[A-Z]+ +\[")
PROMPTS = re.compile(r"^(\S+ > )+")
THROTTLED = "Response Code: 187"  # Only this code distinguishes a busy HSM from one that rejects the command.


def without_log_entries(lines: Iterable[str]) -> Iterator[str]:
    """Removes log entries, which can begin in the middle of a line of the response."""
    beginning = ""
    for line in lines:
        line, beginning = beginning + line.rstrip("\r"), ""
        entry = LOG_ENTRY.search(line) if "[" in line else None
        # A key label can look like a log entry, but its line ends with a quotation mark.
        if entry and not line.endswith(('"', '",')):
            beginning = line[:entry.start()]
        else:
            yield line


def read_response(lines: Iterable[str], remarks: list[str]) -> Json:
    """Reads up to the closing brace of the next response, and returns its data. Appends other lines to remarks."""
    response: list[str] = []
    for line in without_log_entries(lines):
        if response and line.startswith(" "):
            response.append(line)
            continue
        line = PROMPTS.sub("", line)
        if line.startswith(("error:", "Error:")):
            raise NoResponse(f"cloudhsm-cli reported: {sentence(line[6:])}")
        if response and line.startswith("}"):
            return data_of("".join(response) + "}")
        if not response and line.endswith("{"):
            response.append("{")
        else:
            remarks.append(line)
    raise Silence("cloudhsm-cli exited or timed out without a response. If it timed out, raise --command-timeout.")


def data_of(text: str) -> Json:
    """Checks error_code, because the client may report an error and still exit with status 0."""
    try:
        response = Json.parse(text, "The response from cloudhsm-cli")
        if response["error_code"].integer() == 0:
            return response["data"]
        message = response["data"].text()
    except Failure as failure:
        raise NoResponse(str(failure)) from None
    raise (Throttled if THROTTLED in message else Failure)(f"cloudhsm-cli reported: {sentence(message)}")


def created_key(response: Json | None, field: str = "key") -> str:
    """Returns the reference of the key that a command created, or a placeholder in a dry run."""
    if response is None:
        return "NEW-" + field.upper().replace("_", "-")
    return response[field]["key-reference"].text()
