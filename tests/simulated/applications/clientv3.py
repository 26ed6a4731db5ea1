"""The checks of examples/clientv3, on Debian's library with planted bugs: clientv3.py QUORATE [TEST]."""
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path += [str(pathlib.Path(__file__).resolve().parents[2] / name) for name in ("", "planted")]
import etcd_build
from etcd_bugs import Edit
from support.case import ROOT, UNMET, UNSAFE, BaseCase

EXAMPLE = ROOT / "examples/clientv3"
LOCK = "concurrency/mutex.go", r"Lock(?=\(ctx)"  # not that of the sync.Locker
DELIVERY = "watch.go", "serveSubstream", "ws.buf = append(ws.buf, wr)"
RESUMPTION = "watch.go", "serveSubstream", "ws.initReq.rev = nextRev"
# tests/planted/etcd_bugs.py explains the format.
BUGS = {
    "put-not-sent": Edit("kv.go", "Put", "", "if BUG { return &PutResponse{}, nil }"),
    "cache-kept": Edit("leasing/kv.go", "rescind", "lkv.leases.Evict(key) > rev", "!BUG && @"),
    "no-wait": Edit(*LOCK, "len(ownerKey) == 0", "BUG || @"),
    "key-deleted": Edit(*LOCK, "", "if BUG { defer func() { "
                        "if r, err := m.s.Client().Delete(ctx, m.myKey); err == nil { m.hdr = r.Header } }() }"),
    "resumed-late": Edit(*RESUMPTION, "@; if BUG && len(wr.Events) > 0 { ws.initReq.rev++ }"),
    "resumed-early": Edit(*RESUMPTION, "@; if BUG && len(wr.Events) > 0 { ws.initReq.rev-- }"),
    "event-dropped": Edit(*DELIVERY, "if BUG && len(wr.Events) > 0 { wr.Events = wr.Events[1:] }; @"),
    "progress-ahead": Edit(*DELIVERY, "if BUG && len(wr.Events) == 0 { wr.Header.Revision += 5 }; @"),
    "watch-stuck": Edit(*DELIVERY, "if BUG && wr.Header.Revision > 10 { continue }; @"),
}
# Before 3.4.24, a watch that resumes after a progress notification repeats an event.
FIX = Edit(*RESUMPTION, "if !wr.Created && len(wr.Events) == 0 { nextRev = wr.Header.Revision + 1 }; @")
RECONNECTIONS = [f"{{at: {second}s, link: library <-> all, reset: true}}" for second in (2, 3, 4)]


def build(directory):
    """Builds the example in the directory, with all bugs. PLANTED_BUG switches one on."""
    library = etcd_build.SOURCE / ("clientv3" if etcd_build.release() == "3.4" else "client/v3")
    texts = {}
    for name, edit in ({"fix": FIX} | BUGS).items():
        file = library / edit.file
        texts[file] = etcd_build.edited(texts.get(file) or file.read_text(), edit, name)
        package = "clientv3" if file.parent == library else file.parent.name
        texts[file.with_name("planted.go")] = f"package {package}\n{etcd_build.SWITCH}"
    copies = {str(file): str(directory / f"{number}.txt") for number, file in enumerate(texts)}
    for copy, text in zip(copies.values(), texts.values()):
        pathlib.Path(copy).write_text(text)
    (directory / "overlay.json").write_text(json.dumps({"Replace": copies}))
    shutil.copytree(EXAMPLE, directory, dirs_exist_ok=True)
    # With the flags of the planted etcd, both builds share Go's cache.
    subprocess.run([directory / "build-debian", "-overlay", "overlay.json", "-gcflags=all=-dwarf=false"], check=True)


class Checks(BaseCase):
    @classmethod
    def setUpClass(cls):
        cls.built = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        build(cls.built)

    def run_recipe(self, recipe, bug="none", check="", steps=(), code=0):
        """Runs the shipped scenario with these steps in place of its random faults, and only with the named check."""
        scenario = (EXAMPLE / "random-faults.yaml").read_text().partition("\nnemesis:")[0]
        scenario = re.sub(rf'(?m)^ *- "\^VIOLATION (?!{check}).*\n', "", scenario)
        self.write("s.yaml", f"{scenario}\ntimeline: [{', '.join(steps)}]\nuntil: 6s\n")
        command = f"library=env PLANTED_BUG={bug} {self.built}/check-clientv3 {recipe}"
        return " ".join(self.quorate("run", "s.yaml", "--app", command, code=code).split())

    def test_each_recipe_passes_without_faults(self):
        for recipe in "kv", "leasing", "mutex", "watch":
            with self.subTest(recipe):
                self.run_recipe(recipe)

    def test_watches_pass_when_they_reconnect(self):
        self.run_recipe("watch", steps=RECONNECTIONS)

    def test_wrong_reads_are_not_linearizable(self):
        for recipe, bug in ("kv", "put-not-sent"), ("leasing", "cache-kept"):
            with self.subTest(bug):
                self.assertIn("history of the applications is not linearizable", self.run_recipe(recipe, bug, code=UNSAFE))

    def test_each_check_finds_its_bug(self):
        for recipe, bug, check, steps in [("mutex", "key-deleted", "lock-key", []),
                                          ("mutex", "no-wait", "lock-order", []),
                                          ("mutex", "no-wait", "lock-fencing", []),
                                          ("watch", "resumed-late", "watch-gap", RECONNECTIONS),
                                          ("watch", "resumed-early", "watch-repeat", RECONNECTIONS),
                                          ("watch", "event-dropped", "watch-atomic", []),
                                          ("watch", "progress-ahead", "watch-progress", [])]:
            with self.subTest(check):
                self.assertIn(f"VIOLATION {check}:", self.run_recipe(recipe, bug, check, steps, UNMET))

    def test_a_watch_that_stops_fails_the_run(self):
        self.assertIn('did not print "^progress"', self.run_recipe("watch", "watch-stuck", code=UNMET))


if __name__ == "__main__":
    unittest.main()
