#!/usr/bin/env python3
"""Runs the commands of examples/ in a repository that has only scenarios: examples.py QUORATE"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import textwrap
import unittest

EXAMPLES = pathlib.Path(__file__).resolve().parents[3] / "examples"
PROGRAMS = pathlib.Path(sys.argv.pop(1)).resolve().parent
SCENARIO = "version: 1\nscenario: {}\nmembers: [n1]\ntimeline:\n  - {{at: 1s, ctl: put a 1, expect: {}}}\n"
NEEDS_COMMAND = "version: 1\nscenario: worker\nmembers: [n1]\napps:\n  worker: {}\nuntil: 2s\n"
WARNING = "warning: worker was not run on simulated etcd"
# Runs a job at once, with the options of sbatch(1) that the example may use. Task LOST never starts.
ARCH = {"x86_64": "amd64", "aarch64": "arm64"}.get(os.uname().machine, os.uname().machine)
SBATCH = """#!/usr/bin/env bash
set -eu
tasks=
while [ $# != 0 ]; do
    case $1 in
    --parsable | --wait) shift; continue ;;
    --array) tasks=${2#1-} ;;
    --output) output=$2 ;;
    --cpus-per-task) export SLURM_CPUS_PER_TASK=$2 ;;
    --dependency) [ "$2" = afterany:7 ] ;;
    *) [ "$1" = --job-name ] ;;
    esac
    shift 2
done
job=$(cat)
[ -n "$tasks" ] || exec bash -c "$job" >"$output" 2>&1
for task in $(seq "$tasks"); do
    [ "$task" = "${LOST:-}" ] || SLURM_ARRAY_TASK_ID=$task bash -c "$job" >"${output/\\%a/$task}" 2>&1 || true
done
echo '7;cluster'
"""


def script_of(name, containing="quorate (campaign|merge)"):
    """Returns the first block of text in a YAML file that contains the pattern."""
    blocks = re.findall(r" \|\n(( +).*\n(\2.*\n)*)", (EXAMPLES / name).read_text())
    return next(textwrap.dedent(block) for block, _, _ in blocks if re.search(containing, block))


class Examples(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.write("scenarios/good.yaml", SCENARIO.format("good", "ok"))
        self.write("scenarios/worker.yaml", NEEDS_COMMAND)
        self.write("nightly/short.yaml", SCENARIO.format("short", "ok"))  # in place of the shipped ones
        self.write("raft/brief.yaml", SCENARIO.format("brief", "ok"))
        (self.folder / "baseline").mkdir()
        (self.folder / "baseline/etcd").symlink_to(shutil.which("etcd"))

    def write(self, name, text):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def add_failure(self):
        self.write("scenarios/regress/bad.yml", SCENARIO.format("bad", "{contains: never}"))

    def check(self, code, script, **variables):
        path = f"{self.folder}/bin:{PROGRAMS}:{os.environ['PATH']}"
        done = subprocess.run(["bash", "-ec", script], cwd=self.folder, env={"PATH": path, **variables},
                              text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def test_ci_jobs_fail_with_a_scenario(self):
        for code in 0, 7:
            for name in "ci/github.yml", "ci/gitlab.yml":
                self.assertIn("on simulated etcd", self.check(code, script_of(name), SEEDS="1..2"))
            self.add_failure()

    def test_ci_jobs_inherit_the_failures_of_the_reference(self):
        self.write("nightly/bad.yaml", SCENARIO.format("inherited", "{contains: never}"))
        log = self.check(0, script_of("ci/github.yml"), SEEDS="1..1")
        self.assertIn("the baseline fails in the same way: step/ctl/@", log)
        self.assertLessEqual(len(log.splitlines()), 30, log)

    def test_ci_jobs_never_move_the_reference_and_only_warn_of_an_undecided_night(self):
        self.write("bin/quorate", '#!/bin/sh\ncase $* in *--baseline*) exit "$RANDOM_CODE" ;; *) exit "$OWN_CODE" ;; esac\n')
        (self.folder / "baseline/etcd").unlink()
        self.write("baseline/etcd", "pinned")
        for own, random, github, gitlab in (0, 0, 0, 0), (0, 1, 1, 1), (0, 125, 0, 125), (7, 125, 7, 7), (0, 128, 128, 128):
            codes = {"OWN_CODE": str(own), "RANDOM_CODE": str(random)}
            self.assertEqual("::warning::" in self.check(github, script_of("ci/github.yml"), **codes), random == 125)
            self.check(gitlab, script_of("ci/gitlab.yml"), **codes)
        self.assertEqual((self.folder / "baseline/etcd").read_text(), "pinned")

    def test_ci_jobs_install_the_pinned_reference(self):
        self.write("etcd-v1/etcd", "pinned")
        self.check(0, f"mkdir v1; tar -czf v1/etcd-v1-linux-{ARCH}.tar.gz etcd-v1")
        for name in "ci/github.yml", "ci/gitlab.yml":
            shutil.rmtree(self.folder / "baseline")
            self.check(0, script_of(name, "REFERENCE_VERSION"), REFERENCE_VERSION="v1", ETCD_RELEASES=self.folder.as_uri())
            self.assertEqual((self.folder / "baseline/etcd").read_text(), "pinned")

    def test_scenario_that_was_not_run_gets_warnings(self):
        output = self.check(0, script_of("ci/github.yml"), SEEDS="1..1")
        self.assertIn(f"\n{WARNING}", output)
        self.assertIn("::warning file=scenarios/worker.yaml,line=5,", output)
        self.assertIn(WARNING, (self.folder / "night.xml").read_text())
        self.check(0, script_of("ci/gitlab.yml"), SEEDS="1..1", GITLAB_CI="true")
        self.assertIn("worker was not run", (self.folder / "gl-code-quality-report.json").read_text())

    def test_shipped_scenario_for_another_platform_gets_no_warning(self):
        output = self.check(0, "quorate campaign scenarios/good.yaml races --seeds 1..1 --annotate")
        self.assertIn("NOT run", output)
        self.assertNotIn("warning", output)

    def test_github_job_installs_from_tarballs_and_verifies_the_checksum(self):
        self.write("quorate-1/bin/quorate", "")
        self.write("etcd-v1/etcd", "")
        digest = self.check(0, f"mkdir v1 runner; tar -czf v1/etcd-v1-linux-{ARCH}.tar.gz etcd-v1;"
                               "tar -czf q.tar.gz quorate-1; sha256sum q.tar.gz").split()[0]
        here = self.folder.as_uri()
        for code, checksum in (1, "0" * 64), (0, digest):
            self.check(code, script_of("ci/github.yml", "curl"), RUNNER_TEMP="runner", GITHUB_PATH="../path",
                       ETCD_VERSION="v1", ETCD_RELEASES=here, QUORATE_URL=f"{here}/q.tar.gz", QUORATE_SHA256=checksum)
        self.check(0, "PATH=$(paste -sd: path); command -v quorate; command -v etcd")

    def test_ci_jobs_try_new_seeds_each_night(self):
        self.write("bin/date", '#!/bin/sh\necho "$NOW"\n')
        self.write("bin/quorate", '#!/bin/sh\necho "$@"\n')
        for name in "ci/github.yml", "ci/gitlab.yml":
            self.assertIn("--seeds 2000..2999 ", self.check(0, script_of(name), SEEDS="", NOW="180000"))
            self.assertIn("--seeds 3000..3999 ", self.check(0, script_of(name), NOW="266400"))

    def test_kubernetes_jobs_fail_with_a_missing_or_failed_shard(self):
        shard, merge = (re.sub("/(results|input)", str(self.folder), script_of(f"kubernetes/{name}.yaml"))
                        for name in ("campaign", "merge"))
        shard = "tar -czf scenarios.tgz scenarios; mkdir -p pod; cd pod\n" + shard
        for code in 0, 7:
            self.check(code, shard, SEEDS="1..2", SHARDS="2", JOB_COMPLETION_INDEX="0")
            self.assertIn("shard 2 of 2 is missing", self.check(code or 8, merge))
            self.check(code, shard, SEEDS="1..2", SHARDS="2", JOB_COMPLETION_INDEX="1")
            self.assertIn(WARNING, self.check(code, merge))
            self.add_failure()

    def test_slurm_script_fails_with_a_missing_or_failed_shard(self):
        self.write("bin/sbatch", SBATCH)
        command = f"rm -rf campaign-results; '{EXAMPLES}/slurm/campaign' 3 scenarios --seeds 1..3"
        self.assertIn(WARNING, self.check(0, command, CPUS="2"))
        self.assertIn("shard 2 of 3 is missing", self.check(8, command, LOST="2"))
        self.add_failure()
        self.assertIn("shard 1 of 3: unmet", self.check(7, command))


unittest.main()
