#!/usr/bin/env python3
"""`etcd_build.py FOLDER` builds FOLDER/etcd from Debian's package golang-etcd-server-dev, with all bugs of etcd_bugs.py.

Each bug is off unless the environment variable PLANTED_BUG has its name; commas separate several. The installed source stays as it
is: the compiler reads the changed files from FOLDER. Go's cache makes a second build quick.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

import etcd_bugs

GOPATH = pathlib.Path("/usr/share/gocode")
SOURCE = GOPATH / "src/go.etcd.io/etcd"
VARIABLE = "PLANTED_BUG"
SWITCH = f"""import ("os"; "strings")
var plantedBugs = "," + os.Getenv("{VARIABLE}") + ","
func plantedBug(name string) bool {{ return strings.Contains(plantedBugs, name) }}
"""
# The directory of the main package in each release that the bugs fit.
MAIN = {"3.4": ".", "3.5": "server"}


def full_version(source: pathlib.Path) -> str:
    """Returns the version of a source tree, such as "3.4.23". Raises ValueError if it is not etcd's."""
    files = [file for file in (source / "version/version.go", source / "api/version/version.go") if file.is_file()]
    found = re.search(r'\bVersion += "(\d+\.\d+\.\d+)', files[0].read_text(encoding="utf-8")) if files else None
    if found is None:
        advice = "install golang-go and golang-etcd-server-dev" if source == SOURCE else "name the root of etcd's repository"
        raise ValueError(f"{source} has no source of etcd; {advice}")
    return found[1]


def release(source: pathlib.Path = SOURCE) -> str:
    """Returns the release of a source tree, such as "3.4". Raises ValueError if the bugs do not fit it."""
    found = full_version(source).rpartition(".")[0]
    if found not in MAIN:
        raise ValueError(f"{source} is etcd {found}, but tests/planted fits only {' and '.join(MAIN)}; adapt its lists of files")
    return found


def edited(text: str, edit: etcd_bugs.Edit, name: str) -> str:
    """Returns the text of a Go file with this edit of the named bug. Raises ValueError if the edit does not fit."""
    # Functions of one line, such as those of fakes, do not count.
    functions = list(re.finditer(rf"^(?!.*\}}$)func (?:\(.*?\) )?{edit.function}\((?s:.*?)\{{\n((?s:.*?))^\}}", text, re.MULTILINE))
    if len(functions) != 1:
        raise ValueError(f"{name}: {edit.file} has {len(functions)} functions {edit.function}, not one; adapt etcd_bugs.py")
    begin, end = functions[0].span(1)
    body, new = text[begin:end], edit.text.replace("BUG", f'plantedBug(",{name},")').replace("@", edit.words)
    if edit.words and body.count(edit.words) != 1:
        raise ValueError(f"{name}: its words occur {body.count(edit.words)} times in {edit.function}, not once; adapt etcd_bugs.py")
    return text[:begin] + (body.replace(edit.words, new) if edit.words else f"{new};{body}") + text[end:]


def source_file(ending: str, source: pathlib.Path = SOURCE) -> pathlib.Path:
    """Returns the file of etcd whose path ends like this. Raises ValueError unless there is exactly one."""
    files = sorted(source.glob(f"**/{ending}"))
    if len(files) != 1:
        raise ValueError(f"{source} has {len(files)} files {ending}, not one; adapt the list that names it, in tests/planted")
    return files[0]


def changed_files(version: str) -> dict[pathlib.Path, str]:
    """Returns the texts of the files that have bugs, and of one new file in each of their packages that reads the switch."""
    texts: dict[pathlib.Path, str] = {}
    for bug in etcd_bugs.BUGS:
        for edit in (edit for edit in bug.edits if edit.release in ("", version)):
            file = source_file(edit.file)
            texts[file] = edited(texts.get(file) or file.read_text(encoding="utf-8"), edit, bug.name)
            texts[file.with_name("planted.go")] = f"package {file.parent.name}\n{SWITCH}"
    return texts


def go_environment(package: pathlib.Path) -> dict[str, str]:
    """Returns the variables with which Go finds the imports of a package.

    A tree that lies in a GOPATH is built as Debian builds it. Any other is a module, for which the user's settings hold.
    """
    root, found, _ = f"{package}/".partition(f"/{SOURCE.relative_to(GOPATH)}/")
    if not found and (package / "go.mod").is_file():
        return {"GO111MODULE": "on"}
    paths = [root, *os.environ.get("GOPATH", "").split(":")] if found and root != str(GOPATH) else []
    return {"GO111MODULE": "off", "GOPATH": ":".join([*filter(None, paths), str(GOPATH)]), "GOFLAGS": ""}


def go_build(package: pathlib.Path, texts: dict[pathlib.Path, str], binary: pathlib.Path) -> None:
    """Builds the package with these texts in place of its files. Raises ValueError if it does not compile."""
    folder = binary.parent
    (folder / "changed").mkdir(parents=True, exist_ok=True)
    copies = {}
    for number, (file, text) in enumerate(texts.items()):
        copies[str(file)] = str(folder / f"changed/{number}-{file.name}")
        pathlib.Path(copies[str(file)]).write_text(text, encoding="utf-8")
    overlay = folder / "changed/overlay.json"
    overlay.write_text(json.dumps({"Replace": copies}), encoding="utf-8")
    words = ["go", "build", "-trimpath", "-overlay", str(overlay), "-gcflags=all=-dwarf=false", "-ldflags=-s -w", "-o", str(binary)]
    environment = {**os.environ, **go_environment(package), "CGO_ENABLED": "0", "GOGC": "400"}
    if subprocess.run(words, cwd=package, env=environment, check=False).returncode != 0:
        raise ValueError(f"{package} does not compile with the files in {folder / 'changed'}; adapt what tests/planted changes")


def build(folder: pathlib.Path, texts: dict[pathlib.Path, str] | None = None, source: pathlib.Path = SOURCE) -> pathlib.Path:
    """Returns etcd with these texts, by default those with the bugs. The installed etcdctl and etcdutl are linked beside it.

    Raises ValueError if it cannot be built.
    """
    version, folder = release(source), folder.resolve()
    go_build(source / MAIN[version], texts or changed_files(version), folder / "etcd")
    for tool in filter(None, map(shutil.which, ("etcdctl", "etcdutl"))):
        link = folder / pathlib.Path(tool).name
        link.unlink(missing_ok=True)
        link.symlink_to(tool)
    return folder / "etcd"


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    try:
        print(build(pathlib.Path(sys.argv[1])))
    except ValueError as error:
        sys.exit(f"mutants: {error}")
