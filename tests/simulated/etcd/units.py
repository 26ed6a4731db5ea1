"""systemd units as the input of --config-file and of the checkup: units.py QUORATE [TEST]."""
import json
import pathlib
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import INVALID, UNMET, BaseCase

UNIT = "[Service]\nExecStart=/usr/bin/etcd --max-wals=7 $MORE\nEnvironment=ETCD_SNAPSHOT_COUNT=1 MORE=\n"
FIX = "Environment=ETCD_SNAPSHOT_COUNT=2\n"
DROP_IN = "[Service]\n" + FIX
HERE_DOCUMENT = r"""name=$(hostname -s)
cat <<EOF | sudo tee /etc/systemd/system/etcd.service
[Service]
ExecStart=${BIN}/etcd \\
  --name $(hostname -s) \\
  --snapshot-count 2
EOF
sudo systemctl start etcd
"""
SHOWN = """Type=notify
MainPID=7
ExecStart={ path=/usr/bin/etcd ; argv[]=/usr/bin/etcd --snapshot-count ${N} ; ignore_errors=no ; pid=7 }
Environment=N=2 "A=b c"
"""


class Case(BaseCase):
    def expect(self, count, files, *notes):
        """The checkup has to find this snapshot count, and to print one note with each of these texts."""
        files = {"etcd.service": files} if isinstance(files, str) else files
        with self.subTest(files):
            said = self.stdout("checkup", "--dry-run", "--json", *(self.write(*file) for file in files.items()))
            result = json.loads(said)
            self.assertEqual(result["cluster"]["flags"].get("snapshot-count"), count and str(count))
            warnings = [note["text"] for note in result["inputs"]
                        if note["source"] == "warning" and " overrides the value " not in note["text"]]
            self.assertEqual(len(warnings), len(notes), warnings)
            for note in notes:
                self.assertIn(note, "\n".join(warnings))


class Verdicts(Case):
    def run_with(self, lines, code):
        self.write("etcd.service", f"{UNIT}Environment=ETCD_MAX_TXN_OPS=1\n{lines}\n")
        scenario = self.write_scenario("members: 1\nboot: quick",
                                       "calls: {Txn: {compare: [{key: a}, {key: b}]}}, expect: ok")
        return self.quorate("run", scenario, "--on=sim:etcd", "--config-file=etcd.service", code=code)

    def test_a_fix_counts_only_if_systemd_applies_it(self):
        fix = "Environment=ETCD_MAX_TXN_OPS=128"
        self.run_with(fix, 0)
        self.run_with("UnsetEnvironment=ETCD_MAX_TXN_OPS", 0)
        self.assertIn("etcd.service:6: this is ignored: Environment belongs in [Service], but is in [Install]",
                      self.run_with(f"[Install]\n{fix}", UNMET))

    def test_a_unit_with_which_etcd_does_not_start_is_refused(self):
        for lines, cause in (("ExecStart=/usr/bin/etcd", ":5: systemd rejects this file: this is a second ExecStart"),
                             ('ExecStart=\nExecStart=/usr/bin/etcd "a', ":6: systemd rejects this file: a quote"),
                             ("ExecStart=\nExecStart=etcd # --max-txn-ops=9", ":6: etcd does not start"),
                             ("ExecStart=\nExecStart=etcd --client-cert-auth #new", ":6: etcd does not start"),
                             ("ExecStart=\nExecStart=etcd \\ \n --max-txn-ops=9", ":6: etcd does not start"),
                             ("Environment=N=9 ETCD_MAX_TXN_OPS=${N}", ":5: max-txn-ops: its value has an unresolved"),
                             ("Environment=N=9 MORE=--max-txn-ops=${N}", ":2: max-txn-ops: its value has an unresolved"),
                             ("Environment=N=9\nExecStart=\nExecStart=etcd --max-txn-ops=$N", ":7: max-txn-ops")):
            self.assertIn(cause, self.run_with(lines, INVALID))


class Forms(Case):
    def test_variables(self):
        self.expect(None, UNIT + "Environment=\nEnvironment=MORE=")
        self.expect(None, UNIT + "Environment=ETCD_SNAPSHOT_COUNT=")
        self.expect(None, UNIT + "UnsetEnvironment=ETCD_SNAPSHOT_COUNT MORE\n" + FIX)
        self.expect(2, UNIT + "UnsetEnvironment=ETCD_SNAPSHOT_COUNT=1\n" + FIX)
        self.expect(1, UNIT + FIX.replace("ron", "ro"), "etcd.service:4: this is ignored: systemd has no key Enviroment")
        self.expect(1, UNIT + "Environment=A=1 \\\n# why\n B=\\q ETCD_SNAPSHOT_COUNT=2", ":6: this is ignored")

    def test_commands(self):
        start = "[Service]\nEnvironment=N=2 'FLAG=--snapshot-count \"2\"'\nExecStart="
        for command in ("-@/usr/bin/etcd name $FLAG", "+etcd --snapshot-count=${N}", r"etcd --snapshot-count \x32",
                        "/bin/sh -c 'exec etcd --snapshot-count=$$N'", ":/bin/sh -c 'etcd --snapshot-count=$N'"):
            self.expect(2, start + command)
        self.expect(2, start + "bin/etcd $FLAG", ":3: systemd rejects this file")

    def test_fragments_and_pasted_forms(self):
        for text in (FIX, "Description=x\nExecStart=etcd --snapshot-count 2\n[Install]\nWantedBy=a.target",
                     HERE_DOCUMENT, SHOWN, "[Service]\nExecStart={{ bin }}/etcd --name {{ name }}\n" + FIX,
                     f"[root@a ~]# cat etcd.service\n{UNIT}# /etc/systemd/system/etcd.service\n{FIX}[root@a ~]# ",
                     "# ExecStart= reads this file.\nEnvironment=test\nETCD_SNAPSHOT_COUNT=2\n"):
            self.expect(2, {"pasted": text})
        self.expect(None, FIX + "Environment=\n")
        self.expect(None, FIX + "[Service]\nExecStart=etcd", ":1: this is ignored")

    def test_a_fix_that_a_script_writes(self):
        def script(unit, command, fix):
            return {"setup": f"cat >etcd.service <<EOF\n{unit}EOF\n{command} <<EOF\n{fix}EOF\n"}
        for command in "cat >>etcd.service", "tee -a etcd.service":
            self.expect(2, script(UNIT, command, FIX))
            self.expect(1, script(UNIT + "[Install]\n", command, FIX), "setup:8: this is ignored")
        self.expect(2, script(UNIT, "cat >etcd.service.d/a.conf", DROP_IN))
        self.expect(1, script(UNIT, "cat >etcd.service.d/a.conf", FIX), "setup:7: this is ignored")
        self.expect(None, script(UNIT, "cat >etcd.service", "[Service]\nExecStart=/usr/bin/etcd\n"))

    def test_a_drop_in_without_a_section_has_no_effect(self):
        self.expect(1, {"etcd.service": UNIT, "etcd.service.d/a.conf": FIX}, "a.conf:1: this is ignored")
        self.expect(None, {"etcd.service.d/a.conf": FIX}, "a.conf:1: this is ignored")

    def test_a_shown_command_with_a_shell(self):
        for script in 'A=$(nproc) etcd --snapshot-count="${N}"', "mkdir a ; exec etcd --snapshot-count '2'":
            self.expect(2, SHOWN.replace("/usr/bin/etcd --snapshot-count ${N}", "/bin/bash -c " + script))

    def test_signs_that_have_another_meaning_elsewhere(self):
        start = "[Service]\nExecStart=etcd \\\n --name {} \\\n --snapshot-count 2\n[Install]\n"
        self.expect(2, start.format("'#a'"))
        self.expect(2, start.format("<<NAME>>"))
        self.expect(2, "[Unit]\n[...]\n[Service]\n[...]\n" + FIX)
        self.expect(2, {"pasted": "quota=$((8<<30))\n" + HERE_DOCUMENT + "[ -d a ] || mkdir a\n"})
        self.expect(2, {"pasted": HERE_DOCUMENT.replace("hostname -s", "date +%F")})

    def test_the_output_of_systemctl_cat(self):
        listing = f"# /lib/systemd/system/etcd.service\n{UNIT}[Install]\n\n# /etc/systemd/system/etcd.service.d/a.conf\n"
        self.expect(2, listing + DROP_IN)
        self.expect(1, listing + FIX, ":8: this is ignored: Environment belongs in [Service], but is before")
        self.expect(1, listing + "[Service]\nExecStop=a/b\n" + FIX, ":9: this is ignored")
        self.expect(2, listing + DROP_IN + "\n# /etc/systemd/system/backup.service\n[Service]\nExecStart=/bin/backup\n",
                    "another one runs etcd")

    def test_drop_ins_apply_after_the_unit_in_the_order_of_their_names(self):
        self.expect(2, {"b.conf": DROP_IN, "a.conf": DROP_IN.replace("2", "3"), "etcd.service": UNIT})
        self.expect(2, {"a.service": "[Service]\nExecStart=/bin/backup", "etcd.service": UNIT, "a.conf": DROP_IN},
                    "a.service: this service is ignored")
        self.expect(1, {"etcd.service": UNIT, "other.service.d/a.conf": "[Service]\nExecStart=\nExecStart=/bin/a\n" + FIX},
                    "a.conf: this service is ignored")
        self.expect(1, {"etcd.service": UNIT, "etcd.service.d/a.conf.bak": DROP_IN}, "must end in .conf")
        self.expect(1, {"etcd.service": UNIT, "etc/systemd/system/etcd.service.d/a.conf": "[Service]\n",
                        "lib/systemd/system/etcd.service.d/a.conf": DROP_IN}, "systemd reads etc/")

    def test_a_directory_of_drop_ins_belongs_to_its_member(self):
        self.write("files/a/etcd.service", UNIT)
        self.write("files/a/etcd.service.d/fix.conf", DROP_IN)
        for directory in "files", "files/a":
            self.assertEqual(self.json("checkup", "--dry-run", directory)["cluster"]["flags"]["snapshot-count"], "2")

    def test_environment_files(self):
        unit = UNIT + "EnvironmentFile=/etc/default/%p\n"
        two, three = "ETCD_SNAPSHOT_COUNT=2\n", "ETCD_SNAPSHOT_COUNT=3\n"
        self.expect(2, {"etcd": two, "etcd.service": unit + FIX.replace("2", "3")})
        self.expect(2, {"etcd.service": unit, "saved": 'MORE="--max-snapshots=3\n --snapshot-count=2"\n'})
        self.expect(2, {"etcd.service": unit + "EnvironmentFile=-/etc/b", "b": two, "etcd": three})
        self.expect(2, {"etcd.service": UNIT + "EnvironmentFile=/etc/*.env", "b.env": two, "a.env": three})
        self.expect(2, {"etcd.service": unit + "EnvironmentFile=/etc/b", "etcd": two}, ":5: the settings in /etc/b")
        self.expect(2, {"etcd.service": unit, "etcd": two, "etcd.old": three}, "etcd.old: this is ignored")
        self.expect(1, {"etcd.service": unit, "etcd": "# why\nexport " + two}, "etcd:2: this is ignored")
        self.expect(1, {"etcd.service": unit + "EnvironmentFile=", "etcd": two}, "etcd: this is ignored")
        self.expect(2, {"etcd.service": UNIT, "etcd": "export " + two}, "systemd needs an `EnvironmentFile=`")
        self.expect(None, {"etcd.service": unit + "UnsetEnvironment=ETCD_SNAPSHOT_COUNT", "etcd": two})


if __name__ == "__main__":
    unittest.main()
