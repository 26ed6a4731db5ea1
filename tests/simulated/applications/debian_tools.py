"""The same command lines with Debian's real tools and in the simulator: debian_tools.py QUORATE [TEST].

The comparison runs with QUORATE_ALL=1. It needs root, or subordinate user IDs for a user namespace.
"""
import os
import shlex
import subprocess
import unittest

from hosts import check
from runs import HERE, Case

PRELUDE = r"""
cd /tmp
unit() { printf '[Service]\nExecStart=/bin/true\n%b\n' "$1" >/etc/systemd/system/u.service; }
if [ -n "$SYSTEMD_OFFLINE" ]; then
    logger() { command logger --no-act --socket-errors=off "$@"; }
    loaded() { SYSTEMD_LOG_LEVEL=debug systemd-analyze verify --man=no u.service | sed -n "s/^\t*$1: //p" | xargs; }
    loads() { [ "$(loaded 'Unit Load State')" = loaded ]; }
else
    loaded() { systemctl show -P "$1" u; }
    loads() { [ "$(loaded LoadState)" = loaded ]; }
fi
try() { (eval "$1") </dev/null 2>/dev/null | cat; printf 'exit %d\0' "${PIPESTATUS[0]}"; }
"""


class Comparison(Case):
    def test_each_line_gives_the_same_output_and_exit_code(self):
        lines = [line for line in (HERE / "debian_tools/lines.txt").read_text().splitlines() if line and line[0] != "#"]
        script = PRELUDE + "".join(f"try {shlex.quote(line)}\n" for line in lines)
        (self.dir / "lines.sh").write_text(script)
        # Some lines write units with mistakes, to see what systemd makes of them.
        check(self, "ssh n1 bash $PWD/lines.sh >results", "--files=out", "--known=flaw/ignored-setting")
        simulated = (self.dir / "out/app.cwd/results").read_text().split("\0")[:-1]
        self.assertEqual(len(simulated), len(lines))
        if "QUORATE_ALL" in os.environ:
            real = subprocess.check_output([HERE / "debian_tools/server.sh"], input=script, text=True).split("\0")[:-1]
            differences = [f"{line}\n  Debian:    {theirs!r}\n  simulator: {ours!r}"
                           for line, theirs, ours in zip(lines, real, simulated, strict=True) if theirs != ours]
            if differences:
                self.fail("\n" + "\n".join(differences))


if __name__ == "__main__":
    unittest.main()
