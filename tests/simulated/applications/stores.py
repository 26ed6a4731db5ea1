"""The drivers of examples/stores, with the shipped scenarios: stores.py QUORATE [TEST]."""
import os
import re
import shutil
import unittest

from runs import HERE, Case

ON = "--on", "sim:store=./driver"
# n3 lacks the write and n1 loses it, so these two must not elect a leader before n2 is back.
WIPE = """version: 2
scenario: wipe
members: [n1, n2, n3]
timeline:
  - {crash: n3}
  - {after: 100ms, when: role(n1) == leader or role(n2) == leader, within: 10s}
  - {after: 1s, ctl: put a 1, expect: ok}
  - {pause: n2, for: 3s, as: away}
  - {disk: {member: n1, wipe: true}}
  - {start: [n1, n3]}
  - {after: away.end, when: joined(all), within: 20s}
"""
# The quorum of n2 and n3 exists only in the configuration that n3 has missed.
PROMOTION = """version: 2
scenario: promotion
members: [n1, n2]
learners: [n3]
vary: {heard: [n2, nobody]}
probe: {put: 2s}
timeline:
  - {at: 500ms, crash: n3}
  - {if: heard == nobody, link: n1 <-> n2, hang: true, for: 43s}
  - {ctl: "member promote ${n3.id}", via: n1}
  - {after: 300ms, partition: {isolate: n1}}
  - {start: n3}
until: 45s
"""
REPLICATES = """package main
import ("example.com/toy/cloud"; "time")
//go:noinline
func replicate() { time.Sleep(time.Duration(len(cloud.Calls)) * time.Millisecond) }
func main() { for { replicate() } }
"""


def third(number):
    """Returns the options for a third of a campaign's runs, or for all with QUORATE_ALL."""
    return [] if "QUORATE_ALL" in os.environ else ["--shard", f"{number}/3"]


def find(case, scenario, *words):
    return case.quorate("campaign", f"stores/{scenario}", *ON, "--seeds", "1..40", "--max-failures", "1", "--jobs", "1",
                        "--verbose", *words, code=1)


class Hashicorp(Case):
    def setUp(self):
        super().setUp()
        self.example("stores/hashicorp-raft")
        self.execute(["./build"])

    def test_it_passes_until_it_reads_locally_or_skips_fsync(self):
        self.assertIn("store-sweep-", self.quorate("campaign", "stores", *ON, "--time", "20s", "--jobs", "1", "--list"))
        # All of that campaign but its sweeps, which take minutes.
        own = (HERE.parents[2] / "scenarios/stores").iterdir()
        said = self.quorate("campaign", *(f"stores/{path.stem}" for path in sorted(own) if path.suffix != ".include"), "raft/any-store",
                            *ON, "--program", "new=./driver", "--jobs", "1", "--verbose", *third(2),
                            "--seeds", "1..5" if "QUORATE_ALL" in os.environ else "1..1")  # some situations need luck
        self.assertNotIn("NOT run", said)
        self.assertIn("store/linearizable", find(self, "leader-paused", "--env", "READS=local"))
        self.assertIn("store/lost-write", find(self, "crashes", "--env", "FSYNC=off"))

    def test_a_scripted_situation_that_is_included_for_stores_finds_a_missing_fsync(self):
        (self.dir / "own").mkdir()
        (self.dir / "own/idle.yaml").write_text("version: 2\nscenario: idle\nmembers: 1\nprobe: {put: 1s}\nuntil: 2s\n")
        (self.dir / "own/campaign.include").write_text("store: stores/situations/slow-fsync.yaml\n")
        said = self.quorate("campaign", "own", *ON, "--env", "FSYNC=off", "--seeds", "1..5", "--max-failures", "1",
                            "--jobs", "1", code=1)
        self.assertIn("stores-slow-fsync", said)

    def test_the_sweep_of_a_catch_up_finds_keys_that_a_snapshot_does_not_change_or_remove(self):
        reset = "\ts.values = map[string]any{}\n"
        bugs = """old, bug := s.values, os.Getenv("KEEPS")
            defer func() { for key, value := range old {
                if _, has := s.values[key]; bug == "changed" && has || bug == "deleted" && !has { s.values[key] = value }
            } }()\n"""
        source = self.dir / "store.go"
        source.write_text(source.read_text().replace(reset, bugs + reset))
        self.execute(["./build"])
        run = "run", "store-sweep-catch-up", "--case", "crash-1", *ON
        self.quorate(*run)
        for key in "changed", "deleted":
            self.assertIn(f"get {key}", self.quorate(*run, "--env", f"KEEPS={key}", code=1))

    def test_the_scenarios_about_snapshots_do_not_pass_without_one(self):
        source = self.dir / "store.go"
        source.write_text(source.read_text().replace("= 50, 30,", "= 50000, 30,"))
        self.execute(["./build"])
        for scenario in (["store-sweep-catch-up", "--case", "crash-1"], ["store-sweep-snapshot", "--case", "crash-1"],
                         ["stores/situations/change-in-snapshot"], ["stores/situations/interrupted-snapshot"]):
            self.assertRegex(self.quorate("run", *scenario, *ON, code=6), r"never seen: (took-)?snapshot\(n3\)")

    def test_it_shows_its_reported_bugs(self):
        self.assertIn("settle/no-progress", self.quorate("run", "unstored-change.yaml", *ON, "--verbose", code=3))
        said = self.quorate("campaign", "endless-transfer.yaml", *ON, "--seeds", "1..10", "--max-failures", "1",
                            "--jobs", "1", code=3)
        self.assertIn("settle/no-progress", said)

    def test_an_unstarted_member_stalls_it(self):
        said = self.quorate("run", "stores/unstarted-member", *ON)
        self.assertIn("has never started", said)
        self.assertRegex(said, r"the\s+longest\s+measured\s+write\s+outage\s+was\s+1[6-9]\.\ds")

    def test_random_failpoints_hit_it_as_a_member_and_as_an_application(self):
        faults = "until: 4s\nnemesis: {failpoints: {chance: 30%, kinds: pause, for: 2ms..20ms, in: [raft.]}}"
        (self.dir / "m.yaml").write_text(f"version: 2\nscenario: m\nmembers: 1\nprobe: {{put: 1s}}\n{faults}\n")
        self.assertRegex(self.quorate("run", "m.yaml", *ON), r"n1 .* in\s+raft\.")
        file = self.scenario("db: ", members="[]", more=faults)
        app = "db=QUORATE_CLUSTER=new QUORATE_PEERS=$QUORATE_HOST ./store serve"
        self.assertRegex(self.quorate("run", file, "--app", app), r"db\.1 .* in\s+raft\.")
        self.assertIn("found no function", self.quorate("run", file, "--app", "db=sleep 9", code=6))


class Races(Case):
    """The hashicorp/raft example with the races of tests/planted/stores."""
    HOOKS = {"\tLearner              bool\n": "\tLearner bool\nOrigin string\nBatch []request\n",
             "\traft   *raft.Raft\n": "\traft *raft.Raft\nextras\n",
             "&q))\n\treturn s.execute(q)\n": "&q))\nreturn s.applyPlanted(q)\n",
             "\tdefault:\n": "\tcase planted != nil:\nvar result response\n"
                             "if result, err = planted(s, q); err == nil { return result }\ndefault:\n"}

    def test_contention_finds_each_race_and_passes_without_one(self):
        self.example("stores/hashicorp-raft")
        source = (self.dir / "store.go").read_text()
        for old, new in self.HOOKS.items():
            self.assertEqual(source.count(old), 1, old)
            source = source.replace(old, new)
        (self.dir / "store.go").write_text(source)
        shutil.copy(HERE.parents[1] / "planted/stores/races.go", self.dir)
        self.execute(["sh", "-c", "sed -i 's/client.go$/& races.go/' build && ./build"])
        said = self.quorate("campaign", "stores/contention", *ON, "--seeds", "1..1", "--jobs", "1")
        self.assertRegex(said, "races +goroutines were paused")
        for race in "cas-outside-log", "shared-read", "cache-fill", "group-commit":
            self.assertIn("store/linearizable", find(self, "contention", "--env", f"PLANTED_BUG={race}"))
        # A get receives the response of a write, which has no value.
        self.assertIn("driver/bad-response", self.quorate("run", "stores/contention/paused-threads", *ON,
                                                          "--env", "PLANTED_BUG=reply-slot", "--verbose", code=6))


class ModuleNames(Case):
    def test_a_package_gets_failpoints_even_if_its_module_looks_like_a_library(self):
        (self.dir / "kv").mkdir()
        (self.dir / "kv/kv.go").write_text(
            'package kv\nimport ("sort"; "time")\nfunc Serve() { for { step() } }\n'
            '//go:noinline\nfunc step() { sort.Strings([]string{"b", "a"}); time.Sleep(1e7) }\n')

        def run(package, code):
            faults = f"failpoints: {{chance: 100%, kinds: pause, for: 1ms..2ms, hits: w, in: [{package}.]}}"
            file = self.scenario("w: ", members="[]", more=f"until: 1s\nnemesis: {{{faults}, optional: true}}")
            return self.quorate("run", file, "--app", "w=./worker", code=code)

        for module in "mystore", "database/store", "example.com/prometheus-store":
            (self.dir / "go.mod").write_text(f"module {module}\ngo 1.18\n")
            (self.dir / "main.go").write_text(f'package main\nimport "{module}/kv"\nfunc main() {{ kv.Serve() }}\n')
            self.execute(["env", "-u", "TMPDIR", "go", "build", "-ldflags=-w", "-o", "worker"])
            self.assertNotIn("found no function", run("kv", 0), module)
        self.assertIn("found no function", run("sort", 6))


class LargeProgram(Case):
    def test_failpoints_reach_the_code_that_runs(self):
        (self.dir / "cloud").mkdir()
        (self.dir / "go.mod").write_text("module example.com/toy\ngo 1.18\n")
        (self.dir / "main.go").write_text(REPLICATES)
        # An inlined Lock is two places, and compiles faster than two functions.
        body = "; ".join(["m.Lock()"] * 50)
        (self.dir / "cloud/cloud.go").write_text(
            'package cloud\nimport "sync"\nvar m sync.Mutex\nvar Calls = []func(){' +
            "".join(f"f{i}," for i in range(200)) + "}\n" + "".join(f"func f{i}() {{ {body} }}\n" for i in range(200)))
        self.execute(["env", "-u", "TMPDIR", "go", "build", "-ldflags=-w", "-o", "worker"])  # Go ignores a module there

        def run(*steps, more="", code=0):
            file = self.scenario("w: ", *steps, members="[]", more=f"until: 2s\n{more}")
            return self.quorate("run", file, "--app", "w=true; ./worker", code=code)

        self.assertIn("a thread is paused", run("at: 500ms, pause: {member: w.1, in: main.replicate}, for: 10ms"))
        self.assertRegex(run("at: 500ms, pause: {member: w.1, in: main.repilcate}, for: 10ms", code=2),
                         r't.yaml:\d+:\d+: worker has no function "main.repilcate".*\n.*\n  main.replicate')
        self.assertRegex(run(more="nemesis: {failpoints: {chance: 100%, kinds: pause, for: 1ms..2ms, hits: w}}"),
                         r"in\s+main.replicate")


class Dqlite(Case):
    def test_it_keeps_large_values_through_a_torn_write(self):
        self.example("stores/dqlite")
        self.execute(["./build"])
        self.assertRegex(self.quorate("run", "stores/situations/torn-wal", *ON, "--verbose"), r"\d{3} keys were read at the end")

    def test_it_shows_its_reported_bugs(self):
        self.example("stores/dqlite")
        self.execute(["./build"])
        self.assertIn("store/lost-write", self.quorate("run", "interrupted-install.yaml", *ON, code=1))
        self.assertIn("store/recovery", self.quorate("run", "unheard-promotion.yaml", *ON, code=3))

    def test_a_quorum_of_the_newest_configuration_has_to_serve_if_one_of_its_members_has_it(self):
        self.example("stores/dqlite")
        self.execute(["./build"])
        (self.dir / "promotion.yaml").write_text(PROMOTION)
        self.assertIn("store/recovery", self.quorate("run", "promotion.yaml", "--case", "n2", *ON, code=3))
        self.quorate("run", "promotion.yaml", "--case", "nobody", *ON)


class Nats(Case):
    def test_a_violation_is_found_and_replayed(self):
        self.example("stores/nats")
        db = re.search(r"replay --db (\S+)", find(self, "leader-isolated", "--env", "READS=leader"))[1]
        self.assertIn("the same run as recorded", self.quorate("replay", "--db", db, code=1))


class ZooKeeper(Case):
    def test_it_survives_a_wiped_disk_and_shows_its_reported_bugs(self):
        self.example("stores/zookeeper")
        self.execute(["./build"])
        (self.dir / "wipe.yaml").write_text(WIPE)
        # With -Xshare:on, the JVM exits if it cannot use the archive.
        self.quorate("run", "wipe.yaml", *ON, "--env", "JAVA_TOOL_OPTIONS=-Xshare:on")
        self.assertIn("store/lost-write", self.quorate("run", "rewritten-snapshot.yaml", *ON, code=1))
        said = self.quorate("run", "unsynced-snapshot.yaml", *ON, "--env", "FLUSH=no", code=5)
        self.assertIn("No snapshot found", said)
        self.assertIn("The current epoch, 0,", self.quorate("run", "temporary-snapshot.yaml", *ON, code=5))
        self.assertIn("Found null in", self.quorate("run", "empty-epoch-file.yaml", *ON, code=5))


class Etcd(Case):
    def test_the_scenarios_for_stores_run_on_etcd(self):
        # A whole campaign has to reach each situation, and with one seed a command can go to an isolated member.
        seeds = "1..2" if "QUORATE_ALL" in os.environ else "1..1"
        self.quorate("campaign", "stores", "--on", "sim:etcd", "--seeds", seeds, "--jobs", "1", "--known", "etcd-bugs", *third(1))


if __name__ == "__main__":
    unittest.main()
