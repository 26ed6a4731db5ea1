"""Carries out the runs of tables.py in a scratch directory."""
import dataclasses
import json
import os
import pathlib
import shutil
import subprocess

HERE = pathlib.Path(__file__).resolve().parent


@dataclasses.dataclass
class Result:
    verdict: str
    report: dict  # the output of --json

    def __str__(self):
        return f"{self.verdict}, {self.report.get('fingerprint') or self.grade}"

    @property
    def grade(self):
        return self.report.get("outcome", {}).get("grade")


def etcd_help():
    return subprocess.run(["etcd", "--help"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout


def etcd_with_tls_flags(quorate):
    """Returns an etcd with TLS 1.3. Debian 12's has none, so there `./dev` unpacks that of Debian 13."""
    return shutil.which("etcd") if "--tls-min-version" in etcd_help() else quorate.parents[1] / "etcd-trixie/usr/bin/etcd"


class Runner:
    def __init__(self, quorate, break_etcd, directory):
        self.quorate, self.break_etcd, self.directory = quorate, break_etcd, pathlib.Path(directory)
        self.tls_etcd = etcd_with_tls_flags(quorate)
        self.results = {}
        for name in "driver", "driver-without-status":
            shutil.copy(HERE / "driver", self.directory / name)
        shutil.copy(HERE / "client.py", self.directory)
        shutil.copy(HERE / "holder.py", self.directory)
        shutil.copy(quorate.parent / "quorated", self.directory)

    def second_etcd(self, etcd, breakage):
        if not breakage:
            return etcd
        broken = self.directory / "broken-etcd"
        broken.unlink(missing_ok=True)
        subprocess.run([self.break_etcd, etcd, *breakage, broken], check=True)
        return broken

    def execute(self, run, *more):
        """Returns the completed process of `quorate run`."""
        etcd = self.tls_etcd if run.needs_tls_flags else shutil.which("etcd")
        (self.directory / "scenario.yaml").write_text(json.dumps(run.scenario))
        words = [self.quorate, "run", "scenario.yaml", *run.words, *more]
        if not run.is_store:
            words += ["--on", f"sim:etcd={etcd}"]
        if run.second_etcd is not None:
            words += ["--program", f"second={self.second_etcd(etcd, run.second_etcd)}"]
        if run.command:
            words += ["--", *run.command]
        environment = dict(os.environ, PATH=f"{os.path.dirname(etcd)}:{os.environ['PATH']}")
        return subprocess.run(words, cwd=self.directory, env=environment, capture_output=True, text=True)

    def result(self, run):
        """Equal runs, such as the healthy twins of several cases, are simulated once."""
        if repr(run) not in self.results:
            done = self.execute(run, "--json")
            report = json.loads(done.stdout) if done.returncode != 2 else {"fingerprint": done.stderr.strip()}
            self.results[repr(run)] = Result(report.get("verdict", "invalid"), report)
        return self.results[repr(run)]
