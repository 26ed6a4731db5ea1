"""Tells Quorate which task of Ansible runs, what it downloads, and which one fails. It prints and changes nothing.

A record is one write of four fields with NULs between them: its kind, the task, the host, and a module, URL,
package or error.
This file is installed as a callback plugin and as a become plugin, because ansible.cfg may replace either search path.
"""
import os
from typing import Any, Iterator

from ansible.plugins.become import BecomeBase  # type: ignore[import]
from ansible.plugins.callback import CallbackBase  # type: ignore[import]
from ansible.plugins.loader import callback_loader  # type: ignore[import]

FIELD_BYTES = 1000


def report(*fields: object) -> None:
    device = os.open("/dev/quorate-task", os.O_WRONLY)
    os.write(device, b"\0".join(" ".join(str(field).split()).encode(errors="replace")[:FIELD_BYTES] for field in fields))
    os.close(device)


def error_of(result: Any) -> str:
    for item in result.get("results") or ():
        if isinstance(item, dict) and (item.get("failed") or item.get("unreachable")):
            return error_of(item)
    output = next((result[key] for key in ("stderr", "stdout", "module_stdout", "module_stderr") if result.get(key)), "")
    # etcdctl logs each of its retries as JSON, before the error.
    lines = [line for line in str(output).splitlines() if line.strip() and not line.startswith('{"level":"warn"')]
    parts = [result.get("msg") or result.get("censored")] + lines[-2:]
    return "; ".join(str(part) for part in parts if part) or "failed"


def downloads_of(result: Any, task: Any) -> Iterator[tuple[str, str]]:
    """Yields the kind and the last field of a record for each download that a task has needed."""
    for item in result.get("results") or ():
        if isinstance(item, dict) and not item.get("skipped"):
            yield from downloads_of(item, task)
    args = (result.get("invocation") or {}).get("module_args") or task.args
    source = str(args.get("deb") or args.get("dest") and (args.get("url") or args.get("src") or args.get("repo")))
    if "://" in source and "{{" not in source:
        yield "download", source
    if task.action.split(".")[-1] in ("apt", "package"):
        names = args.get("package") or args.get("name") or ()
        for name in names.split(",") if isinstance(names, str) else map(str, names):
            if name.split("=")[0].rstrip("<>*-") in ("etcd", "etcd-server"):
                if args.get("state") == "latest" or args.get("only_upgrade"):
                    yield "latest", name
                elif "no available installation candidate" in str(result.get("msg")):
                    yield "package", name


class CallbackModule(CallbackBase):  # type: ignore[misc]
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "quorate"

    def __init__(self) -> None:
        super().__init__()
        self.names: dict[str, str] = {}
        self.failures: dict[str, tuple[str, str]] = {}

    def name_of(self, task: Any) -> str:
        return self.names.get(task._uuid) or str(task.get_name())

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        self.names[task._uuid] = task.get_name()  # only now are its variables filled in

    def v2_playbook_on_handler_task_start(self, task: Any) -> None:
        self.v2_playbook_on_task_start(task, False)

    def v2_runner_on_start(self, host: Any, task: Any) -> None:
        """Ansible forks the worker right after this call, so the worker inherits the task."""
        report("start", self.name_of(task), host.get_name(), task.action)

    def v2_runner_on_ok(self, result: Any) -> None:
        for kind, what in downloads_of(result._result, result._task):
            report(kind, self.name_of(result._task), result._host.get_name(), what)

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        self.v2_runner_on_ok(result)
        if not ignore_errors:
            self.failures[result._host.get_name()] = self.name_of(result._task), error_of(result._result)

    def v2_runner_on_unreachable(self, result: Any) -> None:
        self.v2_runner_on_failed(result, result._task.ignore_unreachable)

    def v2_playbook_on_stats(self, stats: Any) -> None:
        for host, (name, error) in self.failures.items():
            if stats.failures.get(host) or stats.dark.get(host):
                report("failure", name, host, error)
                return
        report("success", "", "", "")


class BecomeModule(BecomeBase):  # type: ignore[misc]
    """Nothing uses it. ansible-playbook imports all become plugins before it looks for callbacks."""
    name = "quorate"


if os.path.basename(os.path.dirname(__file__)) == "become":
    callback_loader.add_directory("/usr/share/ansible/plugins/callback")
