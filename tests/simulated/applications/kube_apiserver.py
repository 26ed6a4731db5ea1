"""The workload of examples/kube-apiserver: kube_apiserver.py QUORATE [TEST]. `./dev test` installs kube-apiserver."""
import sys
import unittest

from runs import HERE, QUORATE, Case

sys.path.append(str(HERE.parents[1] / "planted"))
import etcd_build
from etcd_bugs import Edit

SERVER = QUORATE.parents[1] / "kubernetes/bin/kube-apiserver"


class WorkloadCase(Case):
    def campaign(self, server, *options, code):
        self.example("kube-apiserver")
        said = self.quorate("campaign", "random-faults.yaml", "--app", f"kubernetes=./workload.py {server}", *options,
                            code=code)
        return " ".join(said.split())


class Unserved(WorkloadCase):
    def test_a_server_that_never_listens_fails_the_run(self):
        self.write("idle", "#!/bin/sh\nexec sleep 1000\n")
        said = self.campaign("./idle", "--on", "sim", "--seeds", "1..1", code=7)
        self.assertIn('did not print "^round [0-9]+ is complete"', said)


class Served(WorkloadCase):
    def test_the_workload_passes_with_tls(self):
        self.campaign(SERVER, "--tls", "--known", "etcd-bugs", "--seeds", "1..2", code=0)

    def test_an_etcd_that_reads_each_page_at_its_newest_revision_is_unsafe(self):
        edit = Edit("mvcc/kvstore_txn.go", "rangeKeys", "", "if ro.Limit > 0 { ro.Rev = 0 }")
        file = etcd_build.source_file(edit.file)
        etcd = etcd_build.build(self.dir / "broken", {file: etcd_build.edited(file.read_text(), edit, "newest-page")})
        said = self.campaign(SERVER, "--on", f"sim:etcd={etcd}", "--known", "etcd-bugs", "--seeds", "1..1", code=1)
        self.assertIn("/registry/", said)


if __name__ == "__main__":
    unittest.main()
