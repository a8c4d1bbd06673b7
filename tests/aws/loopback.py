"""Brings up the loopback interface, which is down in a new network namespace, and then runs a program.

usage: loopback.py PROGRAM [ARGUMENT...]
"""

import os
import sys

from endpoint_case import raise_loopback

raise_loopback()
os.environ["HOME"] = "/"
os.execvp(sys.argv[1], sys.argv[1:])
