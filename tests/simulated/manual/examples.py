#!/usr/bin/env python3
"""Runs the examples of a page of the manual in a directory that has only examples/: examples.py QUORATE PAGE [--write]

A block ```yaml is written to SCENARIO.yaml, or to quorate.yaml if it has `tests`. In a block ```console each line
`$ COMMAND` is run, and must print the lines below it, where a line `...` stands for any lines. It must exit 0, unless it
ends in `# exit N`. `$ NAME='VALUE'` sets a variable; $OLD and $NEW are the etcd in PATH, and $KUBE_APISERVER is the one
that `./dev` installs. A scenario that no command names has to pass.

--write pastes what the commands print, and names the etcd that it used. README.md in this directory has the details."""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

import excerpt

USES_ETCD = re.compile(r"^\$ .*(sim:etcd|--on etcd|--etcd|etcdctl|--app| -- |quorate (runbook|test|bugs|self-check))", re.M)
# The numbers of these commands depend on real time, or on the build of a shell, an interpreter, a debugger or a store.
NOT_REPEATABLE = re.compile(r"--app| -- |--start-command|sim:store|--on (\S+,)?etcd|--time|--debug|go test|quorate test")
# These commands print the same with every etcd.
NEEDS_NO_ETCD = re.compile(r"quorate (explain|scenario) ")
ORIGIN = "The output on this page was made with {}."
NAMED_ETCD = re.compile("^" + ORIGIN.format("(.*)")[:-1] + r"\.$", re.M)


def installed_etcd():
    """Returns the exact name of the etcd in PATH, or None unless it is from a Debian package."""
    if shutil.which("etcd") != "/usr/bin/etcd" or not shutil.which("dpkg-query"):
        return None
    query = ["dpkg-query", "--show", "--showformat", "Debian's etcd ${Version} for ${Architecture}", "etcd-server"]
    return subprocess.run(query, capture_output=True, text=True).stdout or None


def verdicts(lines):
    """Returns the verdicts in these lines, without the server's name."""
    return {line.split()[1] for line in lines if line.startswith("verdict: ")}


class Page:
    def __init__(self, text, writes):
        self.text, self.writes = text, writes
        self.uses_etcd = USES_ETCD.search(text) is not None
        named = NAMED_ETCD.search(text)
        self.lacks_origin = self.uses_etcd and named is None
        self.has_other_etcd = named is not None and named[1] != installed_etcd()

    def is_true(self, command, shown, printed):
        if self.has_other_etcd and not NEEDS_NO_ETCD.match(command):
            # Another etcd elects other leaders and has other bugs, which changes whole lines.
            return verdicts(shown) <= verdicts(printed)
        return excerpt.is_excerpt(shown, printed, excerpt.FIGURES if NOT_REPEATABLE.search(command) else excerpt.VOLATILE)

    def run_command(self, text):
        command, *shown = text.splitlines()
        if assignment := re.fullmatch(r"(\w+)='([^']*)'", command):
            os.environ[assignment[1]] = assignment[2]
        done = subprocess.run(command, shell=True, capture_output=True, text=True)
        printed = [line.rstrip() for line in done.stdout.splitlines()]
        code = re.search(r"# exit (\d)$", command)
        if done.returncode != (int(code[1]) if code else 0) or not (self.writes or self.is_true(command, shown, printed)):
            sys.exit(f"the page says:\n$ {text}\nthe command exits {done.returncode} and prints:\n{done.stdout}{done.stderr}"
                     "\nIf that output is right, --write pastes it; see tests/simulated/manual/README.md.")
        return "\n".join([f"$ {command}", *excerpt.renewed(shown, printed), ""])

    def run_block(self, block):
        language, text = block.groups()
        if language == "yaml" and re.search(r"^tests:", text, re.M):
            pathlib.Path("quorate.yaml").write_text(text)
            return block[0]
        if language == "yaml":
            file = re.search(r"^scenario: (\S+)", text, re.M)[1] + ".yaml"
            pathlib.Path(file).write_text(text)
            if not re.search(rf"^\$ .* {re.escape(file)}", self.text, re.M):
                self.run_command(f"quorate run {file}\n...")
            return block[0]
        return "```console\n" + "".join(map(self.run_command, re.split(r"^\$ ", text, flags=re.M)[1:])) + "```"

    def run(self):
        """Returns the page with the output of today."""
        if self.writes and self.uses_etcd and not installed_etcd():
            sys.exit("--write needs the etcd of Debian's package etcd-server first in PATH, because the page has to name it")
        if self.lacks_origin and not self.writes:
            sys.exit("the page uses etcd, but does not say which one made its output; --write adds that sentence")
        text = re.sub(r"^```(yaml|console)\n(.*?)^```", self.run_block, self.text, flags=re.M | re.S)
        if not self.uses_etcd:
            return text
        origin = ORIGIN.format(installed_etcd())
        return f"{text}\n{origin}\n" if self.lacks_origin else NAMED_ETCD.sub(origin, text)


if __name__ == "__main__":
    examples = pathlib.Path(__file__).resolve().parents[3] / "examples"
    os.environ["PATH"] = f"{pathlib.Path(sys.argv[1]).resolve().parent}:{os.environ['PATH']}"
    os.environ["KUBE_APISERVER"] = str(pathlib.Path(sys.argv[1]).resolve().parents[1] / "kubernetes/bin/kube-apiserver")
    for variable in "GITLAB_CI", "GITHUB_ACTIONS":
        os.environ.pop(variable, None)
    os.environ["OLD"] = os.environ["NEW"] = shutil.which("etcd") or "etcd"
    path = pathlib.Path(sys.argv[2]).resolve()
    page = Page(path.read_text(), writes=sys.argv[3:] == ["--write"])
    with tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        shutil.copytree(examples, "examples")
        today = page.run()
    if page.writes:
        path.write_text(today)
    elif page.has_other_etcd:
        print("the page names another etcd than the one in PATH, so only exit codes and verdicts were compared")
