"""How applications end and check themselves, and scenarios without members: checks.py QUORATE [TEST]."""
import json
import os
import pathlib
import re
import sqlite3
import subprocess
import sys
import unittest

from runs import Case

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import QUORATE


class Ends(Case):
    def fingerprint(self, app, line, *steps, code=7, more="until: 3s"):
        file = self.scenario(f"w: {{{app}}}", *steps, members="[]", more=more)
        run = json.loads(self.quorate("run", file, "--app", f"w={line}", "--json", code=code))
        self.reason = run["reason"]
        return run["fingerprint"].removeprefix("application/ended/w/")

    def test_only_a_code_in_the_file_allows_a_crash(self):
        wait = "exit: w, within: 1s"
        self.assertEqual(self.fingerprint("exit: 0", "exit 1", wait), "code-1")
        self.assertEqual(self.fingerprint("", "kill -SEGV $$", wait), "signal-11")
        self.assertEqual(self.fingerprint("restart: 1s", "kill -ABRT $$"), "signal-6")
        self.fingerprint("exit: 139", "kill -SEGV $$", code=0)

    def test_the_message_before_a_long_backtrace_is_shown_and_is_part_of_the_identifier(self):
        frames = "".join(f"  {n}: store::step\n      at ./src/main.rs:{n}:5\n" for n in range(1000))
        (self.dir / "rust").write_text("thread 'main' panicked at src/a.rs:1:2:\nno entry\nstack backtrace:\n" + frames)
        (self.dir / "other").write_text("the log has a gap\n" + frames)
        file = self.scenario("w: {}", members="[]", more="until: 9s")
        for line, name, message in (
                ("cat rust; exit 101", "code-101/no-entry-it-panicked-at-a-rs", "no entry. It panicked at a.rs:1:2"),
                ("(cat rust; exit 101); sleep 99", "code-101/no-entry-it-panicked-at-a-rs", "no entry"),
                ("cat other; kill -ABRT $$", "signal-6/the-log-has-a-gap", "the log has a gap"),
                ("cat rust; sleep 5; exit 1", "code-1", "")):
            run = json.loads(self.quorate("run", file, "--app", f"w={line}", "--json", code=7))
            self.assertEqual(run["identifier"], "application/ended/w/" + name)
            self.assertEqual(run["fingerprint"], "application/ended/w/" + name.split("/")[0])
            self.assertIn(message, run["reason"])
        self.quorate("run", file, "--app", "w=cat rust; sleep 5; (exit 101); sleep 99")

    def test_the_end_after_sigterm_is_judged(self):
        (self.dir / "end.sh").write_text('trap "sleep 1; $1" TERM; sleep 99')
        for steps, more in ([], "until: 1s"), ([], "until: 1s\nsettle: none"), (["at: 1s, stop: w"], ""):
            self.assertEqual(self.fingerprint("", "A=1 sh end.sh 'exit 3'", *steps, more=more), "code-3")
        self.assertEqual(self.fingerprint("", "while :; do sh end.sh 'kill -SEGV $$'; done"), "signal-11")
        self.assertEqual(self.fingerprint("", "true; sh end.sh 'exit 3'; true"), "code-3")
        self.fingerprint("", "sh end.sh 'exit 0'", code=0)
        self.fingerprint("", "sh end.sh 'exit 3'", "at: 1s, stop: w", "exit: w, within: 1s, expect: {exit: 3}", code=0)

    def test_no_shell_hides_the_end_after_sigterm(self):
        (self.dir / "end.sh").write_text('trap "sleep 1; echo bye; exit $1" TERM; sleep 99')
        (self.dir / "start.sh").write_text("sh end.sh $1; true")
        for line in ("sh start.sh N", "sh end.sh N | cat | grep -v .", "while :; do sh end.sh N; done",
                     "trap : TERM; sh end.sh N | cat", "(trap '' TERM; sleep 99) & sh start.sh N"):
            self.assertEqual(self.fingerprint("", line.replace("N", "3")), "code-3")
            self.fingerprint("", line.replace("N", "0"), code=0)
        self.assertEqual(self.fingerprint("exit: 3", "sh end.sh 3 & sh end.sh 4 & sh end.sh 3"), "code-4")
        self.assertIn("never", self.fingerprint("never: bye", "sh end.sh 0 | tee /dev/null"))
        self.fingerprint("", "sh start.sh 3", "at: 1s, stop: w", "exit: w, within: 1s, expect: {exit: 3}", code=0)

    def test_the_final_sigterm_lets_a_worker_finish_its_command(self):
        loop = 'trap "stop=1" TERM; while [ -z "$stop" ]; do sleep 7 || exit 1; done'
        (self.dir / "w.sh").write_text(loop + "; exit $1")
        for line in "sh w.sh N", "A=1 sh w.sh N; true", "exec bash w.sh N", "sh w.sh N | cat", loop + "; exit N":
            self.fingerprint("", line.replace("N", "0"), code=0)
            self.assertEqual(self.fingerprint("", line.replace("N", "3")), "code-3")
        self.fingerprint("", "perl -e '$SIG{TERM} = sub {}; exit(system(qw(sleep 7)) != 0)'", code=0)
        self.fingerprint("", "trap : TERM; sh -c 'sleep 7; exit 1' || true", code=0)

    def test_the_working_directory_may_be_in_proc(self):
        (self.dir / "s.sh").write_text("""set -ex; here=$PWD; sleep 9 & sleep 1
            [ "$(pidof sleep)" = $! ]; [ -z "$(pidof absent)" ]
            cd /proc/$!; [ "$(cat comm) $(/bin/pwd)" = "sleep /proc/$!" ]; [ ! -e s.sh ]; [ -e ../uptime ]
            [ "$(readlink /proc/$$/cwd)" = /proc/$! ]; [ -e ../../bin/sh ]
            cd "$here"; [ -e s.sh ]""")
        self.fingerprint("exit: 0", "sh s.sh", code=0)

    def test_a_call_that_some_kernels_lack_fails_with_a_note(self):
        probe = "import ctypes; c = ctypes.CDLL(None, use_errno=True); exit(c.syscall(444) + ctypes.get_errno() != 37)"
        said = self.quorate("run", self.scenario("w: {exit: 0}", members="[]"), "--app", f"w=python3 -c '{probe}'")
        self.assertRegex(" ".join(said.split()), "ENOSYS, as on a kernel without them: (landlock_create_ruleset|number 444)")

    def test_what_the_simulator_refuses_and_linux_grants_has_a_note(self):
        (self.dir / "r.py").write_text("""import mmap, os, socket
for call in (lambda: os.open("/tmp", os.O_TMPFILE | os.O_RDWR), lambda: os.setxattr("/tmp", "user.a", b""),
             lambda: os.truncate(os.open("/tmp/f", os.O_CREAT | os.O_RDWR), 1 << 40),
             lambda: socket.socket().setsockopt(socket.IPPROTO_TCP, 36, 1), lambda: socket.socket(socket.AF_INET6),
             lambda: open("/proc/self/smaps"), lambda: open("/sys/block/sda"), lambda: open("/sys/new", "w"),
             lambda: mmap.mmap(-1, 40 << 40, mmap.MAP_PRIVATE, 0),
             lambda: open("/proc/9999/stat"), lambda: open("/dev/shm/absent")):
    try:
        call()
    except OSError:
        pass
""")
        words = "run", self.scenario("w: {exit: 0}", members="[]"), "--app", "w=python3 -IS r.py"
        refusals = json.loads(self.quorate(*words, "--json"))["kernel_refusals"]
        self.assertCountEqual(refusals["features"].split(", "), [
            "open (with O_TMPFILE)", "setxattr", "a file of more than 64 GiB", "setsockopt (with the option 36 of TCP)",
            "mmap (beyond 32 TiB of address space in large mappings)"])
        for probe in "socket (for IPv6)", "/proc/PID/smaps", "/sys/block/sda", "writing outside of the simulated disk":
            self.assertIn(probe, refusals["probes"].split(", "))
        self.assertNotRegex(refusals["probes"], "/stat|absent")
        self.assertRegex(" ".join(self.quorate(*words, "--verbose").split()), "note the simulator refused .*setxattr.* note .*IPv6")
        self.assertRegex(self.quorate("campaign", *words[1:], "--seeds", "1..1"), "note: +1 run: .* grant: setxattr")

    def test_the_probes_of_etcd_have_a_note(self):
        (self.dir / "t.yaml").write_text("version: 2\nscenario: t\nmembers: 1\ntimeline: [{ctl: put a 1}]\n")
        said = self.quorate("run", "t.yaml", "--on", "sim:etcd", "--verbose")
        self.assertRegex(" ".join(said.split()), "note the simulator lacks these.* /sys/kernel/mm/transparent_hugepage")

    def test_only_a_socket_filter_with_an_effect_is_undecided(self):
        (self.dir / "f.pl").write_text("""use Socket; socketpair(A, B, AF_UNIX, SOCK_DGRAM, 0) or die;
            $keep = pack("SCCL", 6, 0, 0, $ARGV[0]); setsockopt(B, SOL_SOCKET, 26, pack("Sx6P", 1, $keep)) or die;
            syswrite(A, "abc"); sysread(B, $got, 9) == 3 or die; setsockopt(B, SOL_SOCKET, 27, 0) or die;""")
        for kept_bytes, code in (2**32 - 1, 0), (65535, 0), (2, 6), (0, 6):
            self.fingerprint("exit: 0", f"perl f.pl {kept_bytes}", code=code)

    def test_an_exit_step_judges_the_code_of_the_script_before_that_of_its_child(self):
        (self.dir / "end.sh").write_text('trap "exit 3" TERM; sleep 99')
        (self.dir / "start.sh").write_text('trap "wait; exit $1" TERM; sh end.sh & wait')
        for app, own, expected, code in ("", 5, 3, 7), ("", 5, 5, 0), ("", 0, 0, 7), ("exit: any", 0, 0, 0):
            self.fingerprint(app, f"sh start.sh {own}", f"at: 1s, exit: w, within: 2s, expect: {{exit: {expected}}}",
                             "at: 2s, stop: w", code=code)

    def test_a_script_may_pass_sigterm_on_to_a_child_that_has_ended(self):
        line = "set -e; trap 'sleep 1; kill $!' TERM; %s & wait"
        self.fingerprint("", line % "sleep 99", code=0)
        self.assertEqual(self.fingerprint("", line % "perl -e '$SIG{TERM} = sub { exit 1 }; sleep 99'"), "code-1")

    def test_an_interrupted_etcdctl_is_no_failure_and_hides_none(self):
        (self.dir / "end.sh").write_text('trap "exit 1" TERM; sleep 99')
        file = self.scenario("w: {instances: 2}", members="1", more="until: 1s")
        for line, code in (("etcdctl elect a b", 0), ("timeout 99 etcdctl lock a sleep 99; true", 0),
                           ("etcdctl lock a sh end.sh", 7), ("etcdctl watch a & sh end.sh", 7)):
            self.quorate("run", file, "--app", "w=" + line, code=code)

    def test_the_fingerprint_has_the_place_or_the_assertion(self):
        (self.dir / "c.c").write_text("#include <assert.h>\nvoid store(int *p) { *p = 1; }\n"
                                      "int main(int few, char **v) { assert(few == 1); store(0); }")
        self.execute(["cc", "c.c", "-o", "c"])
        self.assertEqual(self.fingerprint("", "./c"), "signal-11-in-store")
        self.assertRegex(self.reason, r"in store, at c\+0x\w+; on its stack: main")
        self.assertRegex(self.fingerprint("", "./c 1"), "^signal-6-assert-few-1")
        (self.dir / "p.py").write_text("def find():\n    return {}[42]\nfind()")
        self.assertEqual(self.fingerprint("", "python3 -S p.py"), "code-1-KeyError-in-find")
        for printed, code, name in (
                ("panic: lost 7 keys\n\ngoroutine 1 [running]:\n" + "main.f()\n\t/a.go:1\n" * 9000, 2, "lost-keys"),
                ("thread 'main' panicked at src/main.rs:4:5:\n7 keys\n", 101, "panic-at-main.rs-4-5"),
                ("FAILED test_a.py::test_lock - assert 1 == 2\n1 failed in 0.1s\n", 1, "test_lock")):
            (self.dir / "printed").write_text(printed)
            self.assertEqual(self.fingerprint("", f"cat printed; exit {code}"), f"code-{code}-{name}")

    def test_summaries_have_the_last_line_and_known_needs_the_exit_code(self):
        words = self.scenario("w: "), "--app", "w=seq 30; echo $((6 * 7)) lost; exit 1"
        self.assertRegex(self.quorate("run", *words, code=7), r"(?s)\n +42 lost\n.*its lines before that:\n.* 30\n.*\nFAIL [^\n]*: 42 lost")
        for known, code in ("w", 7), ("w/*", 0), ("w/code-1", 0), ("w/code-2", 7):
            (self.dir / "known").write_text(f"application/ended/{known}\n")
            self.assertIn("42 lost", self.quorate("campaign", *words, "--seeds", "1..1", "--known", "known", code=code))


class Checks(Case):
    def test_printed_waits_for_a_new_line(self):
        file = self.scenario("w: {instances: 2}", """when: 'printed(w.2, "^(2 b)$")'""",
                             """when: 'printed(w, " a")', each: true, pause: n1, for: 500ms""", more="until: 6s")
        said = self.quorate("run", file, "--app", "w=for x in a b c a a; do echo $QUORATE_INSTANCE $x; sleep 1; done; sleep 9",
                            code=6)  # it never talks to the member that is paused
        self.assertEqual(sorted(set(re.findall(r"(\d)\.\d+ +step +pause", said))), ["3", "4"])

    def test_all_members_are_healed_for_finally(self):
        file = self.scenario("w: {finally: ^reaches 1 2 3}", "crash: n1", "pause: [n2, n3]", members=3, more="until: 1s")
        self.quorate("run", file, "--app", "w=sleep 9; ./reach.sh")

    def test_some_run_of_a_campaign_or_of_its_shards_has_to_print_sometimes(self):
        for wanted, code in ("[a, b]", 0), ("[a, c]", 6):
            file = self.scenario(f"w: {{exit: 0, sometimes: {wanted}, env: {{APP_X: '${{x}}'}}}}", members="[]",
                                 more="until: 1s\nvary: {x: [a, b]}")
            words = "campaign", file, "--seeds", "1..1", "--jobs", "1", "--app", "w=echo $APP_X"
            self.assertEqual("tested too little" in self.quorate(*words, "--junit", "j.xml", code=code), code != 0)
            self.assertEqual("<error" in (self.dir / "j.xml").read_text(), code != 0)
            for shard in 1, 2:
                self.quorate(*words, "--shard", f"{shard}/2", "--db", f"{code}-{shard}.db")
            self.quorate("merge", "--verdict", "-o", "all.db", f"{code}-1.db", f"{code}-2.db", code=code)

    def test_a_missed_line_of_sometimes_is_a_gap_in_json(self):
        file = self.scenario("w: {exit: 0, sometimes: [a, b]}", members="[]", more="until: 1s")
        caveats = self.json("run", file, "--app", "w=echo a", code=6)["caveats"]
        self.assertEqual([(one["kind"], one["text"]) for one in caveats if one["class"] == "gap"],
                         [("not-seen", 'not seen: w prints "b"')])

    def test_files_and_the_state_come_out_of_a_run(self):
        file = self.scenario("w: ", "at: 1s, partition: {isolate: w}", more="until: 3s")
        app = "--app", "w=cd $QUORATE_DIR; mkdir d; seq 20000 >d/f; echo written; sleep 2; : >late; sleep 9"
        self.quorate("run", file, *app, "--files", "out", "--db", "r.db")
        self.assertEqual((self.dir / "out/w.1/d/f").read_text().split(), [str(n) for n in range(1, 20001)])
        self.assertEqual((self.dir / "out/w.1/late").read_text(), "")
        said = self.quorate("replay", "--db", "r.db", *app, "--state", "w.1", "--until", "1500ms", "--files", "early")
        self.assertRegex(said, r"(?s)process +running.*links +n1 closed.*written")
        self.assertEqual(os.listdir(self.dir / "early/w.1"), ["d"])
        self.assertIn("cannot copy", self.quorate("run", file, *app, "--files", "r.db", code=6))

    def test_disks_of_instances_fail_and_are_wiped(self):
        file = self.scenario("w: {instances: 2}", "at: 500ms, disk: {member: w.1, fail: {op: write}}, for: 1s",
                             "at: 1400ms, disk: {member: w.2, wipe: true}", "at: 2s, start: w.2", more="until: 2500ms")
        self.assertEqual(self.lines(file, "w=cd; while :; do echo >>f 2>&-; wc -l <f; sleep 1; done"),
                         {"w.1": ["1", "1", "2"], "w.2": ["1", "2", "1"]})

    def test_instances_without_members_have_names_and_random_faults(self):
        kinds = {"crash": "", "partition": "", "link": ", delay: 1s", "disk": ", kinds: stall", "clock": ", jump: 1s"}
        nemesis = ", ".join(f"{kind}: {{mean-every: 2s, for: 1s{keys}}}" for kind, keys in kinds.items())
        file = self.scenario("w: {instances: 3}", members="[]", more=f"until: 8s\nnemesis: {{{nemesis}}}")
        app = "w=echo $QUORATE_HOSTS_W $(getent hosts w-2 w.3); sleep 99"
        hosts, second, _, third, _ = self.lines(file, app)["w.1"][0].split()
        self.assertEqual(hosts.split(",")[1:], [second, third])
        with sqlite3.connect(self.dir / "r.db") as db:
            self.assertLessEqual(set(kinds), {kind for kind, in db.execute("SELECT kind FROM fault")})
        self.assertNotRegex(self.said, "the cluster|voters|not checked")
        self.quorate("report", "--db", "r.db", "-o", "page")
        self.assertIn("Lines of the applications", (self.dir / "page/index.html").read_text())
        self.assertNotIn(">follower<", (self.dir / "page/index.html").read_text())
        self.assertIn("reproduces the run", self.quorate("record", file, "--app", app, "-o", "recorded.yaml"))

    def test_bridges_and_rings_lie_among_the_servers_and_spare_their_clients(self):
        apps = "--app", "db=sleep 9", "--app", "c=sleep 9"
        for kind, closed in ("bridge", 4), ("ring", 4):
            file = self.scenario("db: {instances: 4}, c: ", "partition: {%s: db%s}" % (kind, ".1" * (kind == "bridge")),
                                 members="[]", more="until: 2s")
            self.quorate("run", file, *apps, "--db", f"{kind}.db")
            states = [self.quorate("replay", "--db", f"{kind}.db", *apps, "--until", "1s", "--state", f"db.{n}")
                      for n in range(1, 5)]
            self.assertEqual(re.findall(r"(db|c)\.\d closed", "".join(states)), ["db"] * closed)

    def test_servers_get_every_kind_of_random_partition_and_crash_loops(self):
        file = self.scenario("db: {instances: 4}, c: ", members="[]", more="until: 30s\nnemesis:\n"
                             "  partition: {mean-every: 500ms, for: 300ms, hits: db}\n"
                             "  crash: {mean-every: 8s, kinds: loop, hits: db.2}")
        said = self.quorate("record", file, "--app", "db=sleep 99", "--app", "c=sleep 99", "-o", "r.yaml")
        self.assertIn("reproduces the run", said)
        steps = (self.dir / "r.yaml").read_text().partition("timeline:")[2]
        for word in "bridge", "ring", "isolate", "hang", "keep: clients":
            self.assertIn(word, steps)
        self.assertNotIn("c.1", steps)
        self.assertEqual(set(re.findall(r"crash: \W*(db.\d)", steps)), {"db.2"})

    def test_what_cannot_be_checked_is_a_mistake(self):
        for more, text in (("probe: {put: 1s}", "needs members"), ("timeline: [{crash: leader}]", "needs members"),
                           ("timeline: [{ctl: get a}]", "needs members"), ("settle: none", "needs a recovery phase"),
                           ("nemesis: {membership: {mean-every: 1s}}", "needs members"),
                           ("nemesis: {crash: {mean-every: 1s, kinds: call}}", "once and loop"),
                           ("expect: [{at: end, most-leaders: 1}]", "`leads`"),
                           ("timeline: [{when: printed(w)}]", "a pattern in quotes")):
            file = self.scenario("w: {finally: x}", members="[]", more=f"until: 1s\n{more}")
            self.assertIn(text, self.quorate("scenario", "check", file, code=2))


class FalsePasses(Case):
    RECORD = '{"assert_type": "always", "must_hit": true, "hit": %s, "condition": %s, "message": "m", "details": %s}'

    def run_app(self, app, line, code, *steps):
        file = self.scenario(f"w: {{{app}}}", *steps, members="[]", more="until: 3s")
        return self.quorate("run", file, "--story", "--app", f"w={line}", code=code)

    def test_the_crash_of_any_process_fails_the_run(self):
        crash = "sh -c 'sleep 1; kill -ABRT $$'"
        for line, steps in (f"{crash} & exec sleep 9", []), (f"{crash}; sleep 9", ["at: 2s, crash: w"]), (f"{crash}; :", []):
            self.assertIn("application/ended/w/signal-6", self.run_app("exit: 0", line, 7, *steps))
        self.run_app("exit: 134", f"{crash} & exec sleep 9", 0)
        panic = "sh -c 'sleep 1; echo panic: runtime error: index out of range; exit 2'"
        self.run_app("", f"{panic}; sleep 9", 7)
        self.run_app("restart: 1s", panic, 7)
        self.run_app("", "./missing & sleep 9", 7)
        self.assertIn("KeyError", self.run_app("", "python3 -Sc '{}[1]' & sleep 9", 7))
        self.run_app("", "python3 -Sc '{}[1]'; sleep 9", 0)
        self.assertIn("background process of w.1 exited with code 1", self.run_app("", "false & sleep 9", 0))

    def test_an_exception_counts_only_for_the_process_that_has_printed_it(self):
        (self.dir / "p.py").write_text("import time, traceback\ntry:\n    {}[1]\nexcept KeyError:\n"
                                       "    traceback.print_exc()\ntime.sleep(9)")
        said = self.run_app("", "sh -c 'sleep 1; exit 1' & exec python3 -S p.py", 0)
        self.assertIn("background process of w.1 exited with code 1", said)
        self.assertIn("KeyError", self.run_app("", "python3 -Sc '{}[1]' >/dev/stdout 2>&1 & exec sleep 9", 7))

    def test_an_exception_counts_for_a_background_script_that_fails_by_it(self):
        self.assertIn("KeyError", self.run_app("", "(python3 -Sc '{}[1]'; exit $?) & exec sleep 9", 7))

    def test_an_application_that_never_starts_is_undecided(self):
        for app in "restart: 1s", "exit: any":
            self.assertIn("did any work", self.run_app(app, "cat missing", 6))
        self.run_app("restart: 1s", "cd; [ -e f ] || { : >f; exit 1; }; sleep 9", 0)

    def test_never_needs_a_line_to_check(self):
        self.assertIn("has printed no line", self.run_app("never: STALE", "echo STALE >log; sleep 99", 6))
        self.run_app("never: STALE", "echo started; sleep 9", 0)

    def test_never_waits_for_the_first_line_of_a_program_that_logs_rarely(self):
        self.run_app("never: STALE", "sleep 20; echo fine; sleep 99", 0)
        self.run_app("never: STALE", "sleep 20; echo STALE; sleep 99", 7)

    def test_an_anchored_word_of_never_must_not_hide_behind_a_timestamp(self):
        for pattern, line in (("^STALE", "00:00:01 STALE"), ("^(OLD|STALE)", "2026-01-01 00:00:01,5 - STALE"),
                              ("^panic|^Timeout", "[2026-01-01T00:00:01.5Z] Timeout"), (r"^\[STALE", "2026/01/01 00:00:01 [STALE]")):
            self.assertIn("only because of its timestamp", self.run_app(f"never: '{pattern}'", f"echo '{line}'; sleep 9", 6))
        self.run_app("never: [^STALE, '^[^0-9]']", "echo 00:00:01 nothing is STALE; sleep 9", 0)

    def test_buffered_assertions_are_flushed_or_missed(self):
        (self.dir / "record").write_text(self.RECORD % ("true", "false", "{}") + "\n")
        (self.dir / "p.py").write_text("import os, sys, time\n"
                                       "out = open(os.environ['ANTITHESIS_SDK_LOCAL_OUTPUT'], 'w', int(sys.argv[1]))\n"
                                       "out.write(open('record').read())\ntime.sleep(9)")
        self.run_app("", "python3 -S p.py -1", 7)
        self.assertIn("flush each line", self.run_app("", "python3 -S p.py 4096", 6))

    def test_assertions_may_have_the_values_of_python(self):
        for condition, code in ("3", 0), ("NaN", 0), ("null", 7), ("[]", 7):
            (self.dir / "record").write_text(self.RECORD % ("true", condition, r'["\" NaN", -Infinity]'))
            self.run_app("exit: 0", "cat record >$ANTITHESIS_SDK_LOCAL_OUTPUT", code)

    def test_any_application_may_reach_an_assertion(self):
        for hit in "true", "false":
            (self.dir / hit).write_text(self.RECORD % (hit, hit, "{}"))
        file = self.scenario("a: {exit: 0}, b: {exit: 0}", members="[]")
        for hit, code in ("true", 0), ("false", 6):
            self.quorate("campaign", file, "--seeds", "1..1", "--app", "a=cat false >$ANTITHESIS_SDK_LOCAL_OUTPUT",
                         "--app", f"b=cat {hit} >$ANTITHESIS_SDK_LOCAL_OUTPUT", code=code)

    def test_a_history_needs_a_write_and_fails_at_the_time_of_its_wrong_call(self):
        (self.dir / "call").write_text("""printf '{"client": "a", "key": "x", "op": "%s", "value": %s, "call": %s, """
                                       """"return": %s}\\n' $1 $2 $(date +%s%N) $(date +%s%N) >>$QUORATE_HISTORY""")
        self.assertIn("no write was acknowledged", self.run_app("exit: 0", "sh call get null; " * 3, 6))
        said = self.run_app("exit: 0", """sh call put '"1"'; sleep 1.5; sh call get null""", 1)
        self.assertRegex(said, r"(?s)get x +called 1\.5.*\nFAIL[^\n]* at 1\.5")

    def test_outputs_are_pipes(self):
        self.run_app("exit: 0", "[ -p /dev/stdout ] && [ -p /dev/stderr ] && echo yes >/dev/stderr", 0)

    def test_keep_clients_cuts_an_instance_only_from_its_peers(self):
        (self.dir / "p.py").write_text("import socket, time\nserver = socket.create_server(('', 7000))\ntime.sleep(1)\n"
                                       "client = socket.socket()\nclient.settimeout(1)\n"
                                       "print(client.connect_ex(('db-1', 7000)) == 0)\ntime.sleep(9)")
        file = self.scenario("db: {instances: 2}, c: ", "partition: {isolate: db.1}, keep: clients", members="[]",
                             more="until: 3s")
        self.assertEqual(self.lines(file, "db=python3 -S p.py", "--app", "c=python3 -S p.py"),
                         {"db.1": ["True"], "db.2": ["False"], "c.1": ["True"]})


class Systems(Case):
    def test_the_cache_is_stale_and_its_twin_is_not(self):
        self.example("cache")
        self.assertIn("application/never/cache/STALE",
                      self.quorate("run", "cut-off.yaml", "--app", "cache=python3 cache.py", code=7))
        self.assertIn("1 of 1 seen", self.quorate("run", "cut-off.yaml", "--app", "cache=python3 corrected.py"))

    def test_a_write_that_sentinel_loses_is_found_shrunk_and_replayed(self):
        self.example("sentinel")
        apps = "--app", "redis=./node.sh", "--app", "writer=python3 writer.py"
        said = self.quorate("campaign", "lost-write.yaml", "--seeds", "1..100", "--max-failures", "1", "--jobs", "1", "--verbose",
                            *apps, code=1)
        db = re.search(r"replay --db (\S+)", said)[1]
        self.assertIn("the same run as recorded", self.quorate("replay", "--db", db, "--files", "out", *apps, code=1))
        self.quorate("history", "check", "out/history.json", code=1)
        said = self.quorate("shrink", "--db", db, "--cpu-time", "2s", "--jobs", "1", "-o", "small.yaml", *apps)
        self.assertIn("application/history/no-order", self.again(said, "run", code=1))

    def test_an_instance_uses_tls_in_the_simulator(self):
        file = self.scenario("w: {finally: ^OK}", "at: 2s, expire-certificate: clients", more="until: 6s\ntls: true")
        app = "w=echo $ETCDCTL_ENDPOINTS; while sleep 1; do etcdctl --command-timeout 1s put a 1 2>/dev/null || echo no; done"
        self.assertRegex(" ".join(self.lines(file, app, "--on", "sim:etcd")["w.1"]), r"^https://\S+ OK (no )+OK")

    def test_an_instance_may_change_its_role_any_number_of_times(self):
        file = self.scenario("w: {instances: 2, leads: '[13579]$', yields: '[02468]$'}", members="[]",
                             more="until: 3s\nexpect: [{at: end, most-leaders: 2}]")
        self.quorate("run", file, "--app", "w=seq $((QUORATE_INSTANCE == 1 ? 100100 : 0)); sleep 1; echo 1; sleep 9")

    def test_printed_lines_do_not_fill_the_memory(self):
        file = self.scenario("w: ", members="[]", more="until: 10s")
        words = [QUORATE, "run", file, "--keep-bytes", "1MiB", "--app", "w=yes error"]
        with subprocess.Popen(words, cwd=self.dir, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as run:
            _, status, usage = os.wait4(run.pid, 0)
        self.assertEqual(status, 0)
        self.assertLess(usage.ru_maxrss, 60_000)


if __name__ == "__main__":
    unittest.main()
