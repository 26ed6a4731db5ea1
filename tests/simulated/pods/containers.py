#!/usr/bin/env python3
"""The files, users and processes of a chart's containers: containers.py QUORATE [TEST]."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import unittest
import unittest.mock

from chart_case import CLAIM, DATA, DELETION, ETCD, HOST, IDLE, SETTINGS, Case, container, hook, manifest, mount

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import ABORTED, STALLED, UNDECIDED, UNMET, UNSAFE


class Mounts(Case):
    def test_each_container_has_its_own_mounts_and_user(self):
        init = container("mkdir /w/etcd-0; umask 7; echo shared >/w/etcd-0/note; echo x >/left", [mount("work", "/w")], "init")
        script = """#!/bin/sh
echo "in $PWD as $(id -u) of $(id -G): $(cat /var/run/etcd/part/note /left 2>&1)"
touch /tmp/a /etc/conf/b /seen/c /var/run/etcd/d
test -w /seen || ls /seen/d
rmdir /var/run/etcd/part; ln /var/run/etcd/d /var/run/etcd/part/e
stat -c 'claim %a %u:%g' /var/run/etcd; readlink /etc/conf/start
echo "namespace $(cat /var/run/secrets/kubernetes.io/serviceaccount/namespace)"
exec etcd --config-file /etc/conf/etcd.yaml"""
        mounts = [mount("work", "/var/run/etcd/part", subPathExpr="$(POD)"), DATA, mount("files", "/etc/conf"),
                  mount("data", "/seen", readOnly=True), mount("files", "/bin/start", subPath="start")]
        main = container("", mounts, command=["/bin/start"],
                         env=[{"name": "POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}],
                         securityContext={"runAsUser": 7, "runAsGroup": 8, "readOnlyRootFilesystem": True})
        self.check(IDLE, manifest(main, {"start": script, "etcd.yaml": json.dumps(SETTINGS)}, 0o550,
                                  [{"name": "work", "emptyDir": {}}], initContainers=[init], securityContext={"fsGroup": 9}),
                   "in / as 7 of 8 9: shared", "/left: No such file", "/tmp/a': Read-only", "/b': Read-only",
                   "/c': Read-only", " /seen/d ", "resource busy", "cross-device", "claim 2775 0:9", "..data/start",
                   "namespace default")

    def test_only_the_root_of_a_new_claim_has_lost_and_found(self):
        volumes = [{"name": "empty", "emptyDir": {}}, {"name": "node", "hostPath": {"path": "/x"}},
                   {"name": "own", "ephemeral": {"volumeClaimTemplate": {"spec": CLAIM}}}]
        mounts = [DATA, mount("data", "/m/data"), mount("data", "/m/sub", subPath="sub"), *(mount(v["name"], f"/m/{v['name']}") for v in volumes)]
        found = "cd /m; echo has $(stat -c '%n %u:%g %a' */l*).; rmdir data/l*"
        main = container(f"{found}; exec {ETCD}", mounts)
        options = ("--manifest", "m.yaml", "--leave-out", "Volume/node")
        self.check(DELETION, manifest(main, volumes=volumes), "has own/lost+found 0:0 700.",
                   "has data/lost+found 0:0 700 own/lost+found 0:0 700.", options=options)
        self.check(IDLE, manifest(main, volumes=volumes, securityContext={"fsGroup": 7, "runAsUser": 5}),
                   "has data/lost+found 0:7 2770 own/lost+found 0:7 2770.", options=options)

    def test_a_claim_that_replaces_a_lost_one_has_lost_and_found(self):
        main = container(f"echo has $(ls /var/run/etcd).; rmdir /var/run/etcd/l*; exec {ETCD}")
        said = self.check("timeline: [{at: 1s, power-off: etcd-0}, {start: {member: etcd-0, dir: empty}}, {after: 2s}]",
                          manifest(main), code=UNSAFE, options=("--manifest", "m.yaml", "--verbose"))
        self.assertRegex(said, r"(?s)power-off etcd-0.*has lost\+found\.")

    def test_a_script_needs_its_mode(self):
        main = container("", [DATA, mount("files", "/scripts")], command=["/scripts/start"])
        self.check(IDLE, manifest(main, {"start": f"#!/bin/sh\nexec {ETCD}"}), "Permission denied", code=STALLED)

    def test_the_values_of_a_secret_are_hidden_under_any_name(self):
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login"}, "data": {"auth": "WnE3eC1hdXRo"},
                  "stringData": {"user": "operator", "app.yaml": "host: backups\npassword: 'Zq7x-file'\n"}}
        main = container(f"cd /login; echo $(cat user) $(cat auth) $(base64 auth); echo $(cat app.yaml); exec {ETCD}",
                         [DATA, mount("login", "/login")])
        text = manifest(main, volumes=[{"name": "login", "secret": {"secretName": "login"}}])
        self.check(IDLE, f"{text}\n---\n{json.dumps(secret)}",
                   "operator $AUTH $AUTH_BASE64", "host: backups password: '$PASSWORD'")


class Updates(Case):
    def test_a_running_pod_gets_new_files_a_minute_later_except_through_a_sub_path(self):
        script = f"""test $HOSTNAME = etcd-0 || exec sleep 999
for i in 1 2; do sleep 33; echo "look $i: $(cat /all/size) $(cat /size)"; done &
exec {ETCD}"""
        mounts = [DATA, mount("files", "/all"), mount("files", "/size", subPath="size")]
        self.check("spares: [etcd-1]\ntimeline: [{at: 1s, start: etcd-1}, {at: 67s, stop: etcd-1}]",
                   manifest(container(script, mounts), {"size": "777"}, replicas=777, terminationGracePeriodSeconds=1),
                   "look 1: 1 1", "look 2: 2 1",
                   options=("--render", "sed s/777/$QUORATE_REPLICAS/ m.yaml"))


class Losses(Case):
    def test_only_a_directory_that_has_to_exist_on_the_node_can_explain_a_failure(self):
        for kind, code in ("Directory", UNDECIDED), ("DirectoryOrCreate", STALLED):
            volume = {"name": "node", "hostPath": {"path": "/srv/etcd", "type": kind}}
            self.check(IDLE, manifest(container("exit 1", [mount("node", "/srv")]), volumes=[volume]), code=code)

    def lose(self, fault, volume, *lines, code=UNSAFE):
        main = container("", [mount("own", "/var/run/etcd")] if volume is not None else [], command=ETCD.split())
        self.check(DELETION.replace("stop", fault), manifest(main, volumes=[{"name": "own", "emptyDir": volume or {}}]),
                   *lines, code=code)

    def test_an_empty_dir_goes_only_with_its_pod(self):
        self.lose("power-off", {}, code=0)
        self.lose("stop", {}, "/var/run/etcd/data is in an emptyDir")

    def test_memory_also_goes_with_the_power(self):
        self.lose("crash", {"medium": "Memory"}, code=0)
        self.lose("power-off", {"medium": "Memory"}, "/var/run/etcd/data is in memory")

    def test_other_files_go_with_their_container(self):
        self.lose("crash", None, "/var/run/etcd/data is in no volume")


class Processes(Case):
    def test_sigterm_reaches_only_a_process_1_with_a_handler(self):
        killed = "killed at the end of the grace period"
        main = container(f"{ETCD}; true", lifecycle=hook("echo from $HOSTNAME >/proc/1/fd/1"))
        self.check(DELETION, manifest(main, terminationGracePeriodSeconds=2), killed, "from etcd-0",
                   "flaw/no-sigterm", code=UNMET)
        main = container(f"trap exit TERM; {ETCD} & wait")
        self.assertNotIn(killed, self.check(DELETION, manifest(main, terminationGracePeriodSeconds=2),
                                            "flaw/no-sigterm", code=UNMET))
        main = container(f"trap 'kill $!; wait; exit' TERM; {ETCD} & wait")
        self.assertNotIn(killed, self.check(DELETION, manifest(main, terminationGracePeriodSeconds=2)))

    def test_a_hook_that_looks_for_etcd_is_undecided(self):
        for script in "kill 1", "ls /proc":
            self.check(DELETION, manifest(container(f"exec {ETCD}", lifecycle=hook(script))),
                       "other processes of its container", code=UNDECIDED)


class Images(Case):
    def test_what_only_the_image_has_is_a_lack(self):
        self.check(IDLE, manifest(container(". /opt/chart/lib.sh")), "/opt/chart/lib.sh", "--image", code=UNDECIDED)
        for script in "/opt/chart/leave", "own-tool":
            self.check(DELETION, manifest(container(f"exec {ETCD}", lifecycle=hook(f"{script}; true"))),
                       script, "--image", code=UNDECIDED)

    def test_a_container_does_not_see_what_its_image_is_known_to_lack(self):
        init = container("command -v curl || command -v etcdctl || echo host has neither", name="init", image="debian")
        self.check(IDLE, manifest(container(f"etcdctl version && exec {ETCD}"), initContainers=[init]), "host has neither")
        for command in ["curl", "-V"], ["sh", "-c", 'A="b" curl -V']:
            text = manifest(container(f"exec {ETCD}", readinessProbe={"exec": {"command": command}}))
            self.check(IDLE, text, "curl", "--image", code=UNDECIDED)
        self.check(IDLE, text, options=("--manifest", "m.yaml", "--leave-out", "Image/etcd"))

    def test_a_failure_after_a_silent_miss_counts_only_if_the_image_lacks_the_command_too(self):
        for name, code in ("own-tool", UNDECIDED), ("curl", STALLED), ("later", STALLED):
            main = container(f"PATH=$PATH:/s; {name} 2>/dev/null; /bin/false", [mount("files", "/s")])
            self.check(IDLE, manifest(main, {"later": "#!/bin/sh"}, 0o755), code=code)

    def test_a_built_in_command_is_not_to_be_installed(self):
        for script, words in ("pushd /", "`pushd` is built into bash"), ("env cd /", "`cd` is built into the shell"):
            said = self.check(IDLE, manifest(container(f"{script} && exec {ETCD}")), words, code=UNDECIDED)
            self.assertNotIn("install", said)

    def test_a_probe_cannot_use_a_shell_that_the_image_lacks(self):
        for tag, words in ("3.6.6-0", "has no shell"), ("3.9.0-0", "is not known to have a shell"):
            main = container("", image=f"registry.k8s.io/etcd:{tag}", command=ETCD.split(),
                             readinessProbe={"exec": {"command": ["/bin/sh", "-c", "true"]}})
            self.check(IDLE, manifest(main), f"{tag} {words}", code=UNDECIDED)

    def test_an_unknown_tag_is_assumed_to_have_the_shell_of_earlier_images(self):
        digest = "quay.io/coreos/etcd@sha256:a"
        for image, script in (digest, "true"), ("registry.k8s.io/etcd:3.5.23-0", "[[ a = a ]]"):
            self.check(IDLE, manifest(container(f"{script} && exec {ETCD}", image=image)), "a pass assumes that the image",
                       code=UNDECIDED)
        for script in "exit 1", f"curl -V; exec {ETCD}":
            self.check(IDLE, manifest(container(script, image=digest)), code=UNDECIDED)

    def test_a_command_that_is_found_later_in_path_is_no_lack(self):
        main = container("", command=["etcd", "--data-dir=/proc/etcd"], env=[{"name": "PATH", "value": "/a:/usr/local/bin"}])
        self.check(IDLE, manifest(main), "cannot access data directory", code=STALLED)

    def test_a_container_has_neither_the_path_nor_the_home_of_this_machine(self):
        (self.dir / "shims").mkdir()
        for directory in self.dir, self.dir / "shims":
            shutil.copy("/bin/true", directory / "own-tool")
        self.enterContext(unittest.mock.patch.dict(os.environ, PATH=f"{self.dir}/shims:{self.dir}:{os.environ['PATH']}"))
        look = f"echo $PATH; echo sees $(ls -A {os.path.expanduser('~')} /up 2>/dev/null | grep -v :).; "
        self.check(IDLE, manifest(container(f"{look}env etcd --version; cat /tmp/etcd; exec {ETCD}")),
                   " /usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin ", "sees .")
        self.check(IDLE, manifest(container(f"own-tool; exec {ETCD}")), "own-tool", "--image", code=UNDECIDED)

    def test_an_image_has_its_links_and_owners(self):
        root = self.dir / "image"
        programs = {"bin/sh": "/bin/sh", "usr/local/bin/etcd": shutil.which("etcd")}
        linked = subprocess.run(["ldd", *programs.values()], text=True, capture_output=True).stdout
        for path, real in {**programs, **{name[1:]: name for name in re.findall(r"(/\S+) \(", linked)}}.items():
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(real, root / path)
        (root / "var").mkdir()
        (root / "var/run").symlink_to("/run")
        (root / "usr").chmod(0o775)
        main = container(f"echo >/usr/a && echo >/run/etcd/a && echo wrote $?; echo >/bin/a; exec {ETCD}",
                         securityContext={"runAsUser": 1001})
        self.check(IDLE, manifest(main), "wrote 0",
                   "/bin/a: Permission denied" if os.geteuid() == 0 else "as root to keep the owners",
                   options=("--manifest", "m.yaml", "--image", "member=image", "--leave-out", "Field/fsGroup"))
        if os.geteuid() == 0:
            os.chown(root, 1000, 1000)
            self.check(IDLE, manifest(main), "wrote 0", "as root to keep the owners",
                       options=("--manifest", "m.yaml", "--image", "member=image", "--leave-out", "Field/fsGroup"))


class Shells(Case):
    FILES = {"test": "#!/bin/sh\n[[ a ]]", "array": "#!/bin/sh\na=(x y)", "bash": "#!/bin/bash\ntrue"}

    def codes(self, image, codes, *options):
        script = f"/s/test; a=$?; /s/array; b=$?; command -v bash >/dev/null; echo codes $a $b $(($? > 0)).; exec {ETCD}"
        main = container(script, [DATA, mount("files", "/s")], image=image)
        self.check(IDLE, manifest(main, self.FILES, 0o755), f"codes {codes}.", options=("--manifest", "m.yaml", *options))

    def test_scripts_get_the_shell_of_their_image(self):
        self.codes("alpine", "0 2 1")
        self.codes("bash", "0 2 0")
        self.codes("registry.k8s.io/etcd:3.4.23-0", "0 0 1")
        self.codes("alpine", "0 0 0", "--leave-out", "Image/etcd")

    def test_a_script_for_a_missing_bash_is_undecided(self):
        main = container("", [DATA, mount("files", "/s")], image="alpine", command=["/s/bash"])
        self.check(IDLE, manifest(main, self.FILES, 0o755), "bash", "--image", code=UNDECIDED)

    def test_busybox_runs_the_programs_of_path_and_not_its_applets(self):
        script = f"PATH=/s:$PATH; timeout && find /var/run/etcd -name none -delete && ash -c true && exec {ETCD}"
        main = container(script, [DATA, mount("files", "/s")], image="alpine")
        self.check(IDLE, manifest(main, {"timeout": "echo without an interpreter"}, 0o755), "without an interpreter")

    def test_a_pattern_on_which_versions_of_dash_differ_is_undecided(self):
        for pattern, code in ("[^0-9]", UNDECIDED), ("[!0-9]", 0):
            self.check(IDLE, manifest(container(f"echo ${{HOSTNAME##*{pattern}}} | grep '[^a]'; exec {ETCD}")), code=code)

    def test_only_the_init_container_has_busybox(self):
        main = container(f"/s/bash && exec {ETCD}", [DATA, mount("files", "/s")])
        for script, code in ("[[ a ]]", 0), ("a=(x y); [[ a ]]", STALLED):
            init = container(script, [mount("files", "/s")], "init", image="busybox",
                             securityContext={"runAsUser": 7, "readOnlyRootFilesystem": True})
            self.check(IDLE, manifest(main, self.FILES, 0o755, initContainers=[init]), code=code)


class Security(Case):
    def certificates(self, name):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=etcd", "-addext", f"subjectAltName=DNS:{name}", "-keyout", "key", "-out", "crt"],
                       cwd=self.dir, check=True, capture_output=True)
        return {file: (self.dir / file).read_text() for file in ("key", "crt")}

    def test_certificates_of_today_and_a_root_password(self):
        etcd = ETCD.replace("http:", "https:") + \
            " --peer-auto-tls --cert-file /tls/crt --key-file /tls/key --trusted-ca-file /tls/crt --client-cert-auth"
        ctl = f"etcdctl --endpoints https://{HOST}:2379 --cacert /tls/crt --cert /tls/crt --key /tls/key"
        login = f"until {ctl} user add root:secret; do sleep 1; done; {ctl} auth enable"
        mounts = [DATA, mount("files", "/tls")]
        main = container(f"exec {etcd} --bcrypt-cost 4", mounts, lifecycle={"postStart": hook(login)["preStop"]})
        self.check("until: 4s", manifest(main, self.certificates(HOST)), "Authentication Enabled")
        self.check(IDLE, manifest(container(f"exec {etcd}", mounts), self.certificates("other")), "has no SAN", code=STALLED)

    def test_the_option_tls_fills_a_missing_secret(self):
        flags = "".join(f" --{end}cert-file=/etc/tls/a.pem --{end}key-file=/etc/tls/a-key.pem"
                        f" --{end}trusted-ca-file=/etc/tls/ca.crt" for end in ("", "peer-"))
        text = manifest(container(f"exec {ETCD.replace('http:', 'https:')}{flags}", [DATA, mount("tls", "/etc/tls")]),
                        volumes=[{"name": "tls", "secret": {"secretName": "issued"}}])
        self.check(IDLE, text, "pass --tls", code=UNDECIDED)
        self.check(IDLE, text, "the real ones are not tested", options=("--manifest", "m.yaml", "--tls"))

    def test_the_flag_says_what_a_missing_file_holds(self):
        etcd = f"{ETCD.replace('http:', 'https:')} --peer-auto-tls --cert-file /own/keystone.crt --key-file=/own/private"
        main = container(f"exec {etcd}", [DATA, mount("own", "/own"), mount("issuer", "/issuer")],
                         env=[{"name": "ETCD_TRUSTED_CA_FILE", "value": "/issuer/tls.crt"}])
        volumes = [{"name": name, "secret": {"secretName": name}} for name in ("own", "issuer")]
        self.check(IDLE, manifest(main, volumes=volumes), options=("--manifest", "m.yaml", "--tls"))

    def test_a_missing_certificate_is_a_crash_loop(self):
        etcd = f"{ETCD.replace('http:', 'https:')} --auto-tls --peer-cert-file /no.crt --peer-key-file /no.key"
        self.check(IDLE, manifest(container(f"exec {etcd}")), "is in a crash loop", "open /no.crt", code=STALLED)
        self.check(IDLE, manifest(container(f"mkdir /var/run/etcd/once && exec {etcd}; exec {ETCD}")))

    def test_a_certificate_stays_rejected_while_its_peer_is_down(self):
        peers = ",".join(SETTINGS["initial-cluster"].replace("etcd-0", name) for name in ("etcd-0", "etcd-1"))
        etcd = f"{ETCD.replace('etcd-0', '$HOSTNAME')} --initial-cluster={peers}".replace("http:", "https:")
        main = container(f"timeout -s KILL 0.$((3 + 3 * ${{HOSTNAME#etcd-}})) {etcd} --auto-tls"
                         " --peer-cert-file /tls/crt --peer-key-file /tls/key", [DATA, mount("files", "/tls")])
        text = manifest(main, self.certificates("other"), replicas=2, stateful_set={"podManagementPolicy": "Parallel"})
        said = self.check(IDLE, text, "fails TLS handshakes", code=STALLED, replicas=2)
        self.assertNotIn("no longer rejected", said)

    def test_a_panic_is_more_than_a_crash_loop(self):
        damage = "d=/var/run/etcd/data/member/snap; mkdir -p $d; seq 9999 >$d/db"
        self.check(IDLE, manifest(container(f"{damage}; exec {ETCD}")), "panic", "node/exit", code=ABORTED)

    def test_certificates_that_etcd_makes(self):
        self.check(DELETION, manifest(container(f"exec {ETCD.replace('http:', 'https:')} --auto-tls --peer-auto-tls")))


class Snapshots(Case):
    def test_the_first_boot_may_be_from_a_snapshot_of_another_cluster(self):
        flags = " ".join(f"--{name}={SETTINGS[name]}" for name in ("name", "data-dir", "initial-cluster", "initial-advertise-peer-urls"))
        init = container(f"""etcd --listen-peer-urls=unix://peer:1 2>/dev/null &
until etcdctl put old 1; do sleep 1; done
etcdctl snapshot save db && etcdctl snapshot restore db {flags}""", name="restore")
        self.check(IDLE, manifest(container(f"exec {ETCD}"), initContainers=[init]))


if __name__ == "__main__":
    unittest.main()
