"""A project keeps one failure of each kind as a regression test: regressions.py QUORATE [TEST]."""
import html
import os
import pathlib
import re
import sys
import unittest

from project import Case

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import UNMET

WORKER = "#!/bin/sh\nwhile sleep 0.5; do etcdctl --command-timeout=500ms put alive yes || exit 3; done\n"
PYTEST = """import subprocess, time

def test_put():
    for _ in range(3):
        subprocess.run(["etcdctl", "--command-timeout=500ms", "put", "a", "b"], check=True)
        time.sleep(1)
"""
# A store of one member that refuses the key `a`.
DRIVER = r"""#!/bin/sh
case $1 in
describe) exec echo '{"protocol": 1, "name": "toy", "recovery_seconds": 1, "operations": ["put", "get"]}' ;;
serve) exec /usr/bin/python3 -IS -c 'import time; time.sleep(999)' ;;
esac
cd
while IFS='"' read -r _ _ _ op _ _ _ key _ _ _ value _; do
    file=${key%/*} old=null
    [ -f "$file" ] && read -r old <"$file"
    if [ "$op" = get ]; then echo "{\"result\": \"ok\", \"value\": $old}"
    elif [ "$key" = a ]; then echo '{"result": "failed"}'
    else echo "\"$value\"" >"$file"; echo '{"result": "ok"}'; fi
done
"""
GROW = "#!/bin/sh\netcdctl member add n2 --peer-urls=http://10.0.0.2:2380\n"
JOIN = """ssh n2 'cat >>/etc/default/etcd && systemctl start etcd' <<END
ETCD_INITIAL_CLUSTER=n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380
ETCD_INITIAL_CLUSTER_STATE=existing
END
until etcdctl member promote "$(etcdctl member list | grep 10.0.0.2 | cut -d, -f1)"; do sleep 1; done
"""
CRASH = "timeline: [{at: 1s, crash: n1, for: 2s}]\nuntil: 6s"
# For each test: its scenario, its options, and its file with the text that a fix replaces.
KINDS = {
    "flags": ("timeline: [{ctl: put b 1}, {ctl: put a %s, expect: ok}]" % ("x" * 600),
              "--on sim:etcd --config-file etcd.yml", "etcd.yml", "max-request-bytes: 500\n", ""),
    "service": ("apps: {worker: {}}\n" + CRASH, "--app worker=./worker", "worker", "exit 3", "true"),
    "pytest": (CRASH, "-- pytest -q tests -k 'put or get'", "tests/test_put.py", "500ms", "60s"),
    "store": ("settle: none\ntimeline: [{ctl: put b 1}, {ctl: put a 1, expect: ok}]",
              "--on sim:store=./driver", "driver", "= a ]", "= z ]")}
# The other commands exit with 0 if they have done their work.
REPEATS = re.compile(r"quorate (run|replay|campaign) ")
# These need dozens of runs, so CI has only those of the store.
SEARCHES = re.compile(r"quorate (blame|shrink|campaign) (?!.*store)")


def commands_in(text):
    return {command.strip() for command in re.findall(
        r"(?m)(?:^|: |  )(quorate (?:run|replay|campaign|shrink|blame|record|report|explain) .*?)(?: +# .*)?$", text)}


class Project(Case):
    def keep_failures(self):
        """Finds and shrinks the failures, pastes their entries, and returns what was printed."""
        for name, text in {"etcd.yml": "name: m1\nmax-request-bytes: 500\n", "worker": WORKER, "driver": DRIVER,
                           "tests/test_put.py": PYTEST, "grow.sh": GROW, "regress/.keep": ""}.items():
            self.write(name, text)
        said = ""
        entries = ("tests:\n  grow: {runbook: ./grow.sh, members: 1, spares: 1, provisioned: true, faults: none,\n"
                   "         known: member-change-not-stored}\n")
        for name, (scenario, options, *_) in KINDS.items():
            self.scenario(name, scenario)
            self.shell(f"quorate run {name}.yaml --blame off --db ../{name}.db {options}", UNMET)
            programs = "" if options.startswith("--on") else options  # the results file has the others
            shrunk = self.shell(f"quorate shrink --db ../{name}.db --jobs 1 --cpu-time 1s -o regress/{name}.yaml {programs}")
            entries += re.search(rf"(?m)^  {name}:.*\n(    .*\n)*", shrunk)[0]
            said += shrunk
        self.write("quorate.yaml", entries)
        return said

    def reports(self):
        results = self.dir / "quorate-results"
        pages = (re.sub(r"(?s)<script.*?</script>|<[^>]*>", "\n", path.read_text())
                 for path in [results / "junit.xml", *results.rglob("*.html")])
        return html.unescape("\n".join(pages))

    def follow(self, command):
        if " --exec " in command:  # it stops before the failure, and has the exit code of its client
            return self.shell(f"{command} | grep 'IS LEADER'")
        if not os.environ.get("QUORATE_ALL") and "store" not in command:
            command = command.replace("quorate run ", "quorate run --blame off ", 1)
        return self.shell(command, UNMET if REPEATS.match(command) else 0)

    def test_each_failure_is_red_in_another_checkout_until_it_is_fixed(self):
        said = self.keep_failures()
        self.dir = self.dir.rename(self.dir.with_name("another checkout"))
        said += self.shell("quorate test --jobs 1 --seeds 1 --blame off", UNMET)
        self.assertEqual(self.failed_in_junit(), {"grow", *KINDS})

        commands = commands_in(said + self.reports())
        for name in "grow", *KINDS:
            self.assertLessEqual({"run", "replay"}, {command.split()[1] for command in commands if name in command})
        done = set()
        while commands - done:  # with the commands that these print
            done.add(command := min(commands - done))
            if os.environ.get("QUORATE_ALL") or not SEARCHES.match(command):
                with self.subTest(command):
                    commands |= commands_in(self.follow(command))

        self.write("grow.sh", GROW.replace("add", "add --learner") + JOIN)
        for _, _, path, wrong, right in KINDS.values():
            self.write(path, self.read(path).replace(wrong, right))
        self.suite("--seeds 1")


unittest.main()
