"""The versions of the installed etcd and etcdctl. Debian 12 has 3.4, whose behaviour Quorate follows; Debian 13 has 3.5."""

import functools
import os
import re
import subprocess
import sys

KNOWN = ((3, 4), (3, 5))


@functools.cache
def version(program="etcd"):
    """Returns (major, minor) of `etcd` or `etcdctl`. Ends the test if the expected answers of that version are unknown."""
    text = subprocess.run([program, "version" if program == "etcdctl" else "--version"], capture_output=True, text=True,
                          env={**os.environ, "ETCDCTL_API": "3"}, check=True).stdout
    found = tuple(int(part) for part in re.search(r"[Vv]ersion: (\d+)\.(\d+)", text).groups())
    if found not in KNOWN:
        sys.exit(f"{text.splitlines()[0]}: the comparisons need version 3.4 or 3.5; put one of them first in PATH")
    return found
