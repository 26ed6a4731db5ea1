#!/usr/bin/env python3
"""Installs a server's package as ./dev does, with apt and dpkg in a temporary root, and checks its service."""
import os
import pathlib
import subprocess
import tempfile
import unittest

INSTALL = pathlib.Path(__file__).resolve().parents[3] / "packaging/apt/install"
WANTED = "etc/systemd/system/multi-user.target.wants/quorate-toy.service"
UNIT = "[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n"
PACKAGE = {
    "DEBIAN/control": "Package: quorate-toy\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: toy\n",
    "DEBIAN/conffiles": "/etc/init.d/quorate-toy\n",
    "DEBIAN/preinst": '#!/bin/sh\n[ "$FAIL" != preinst ]\n',
    # The commands are those that debhelper generates.
    "DEBIAN/postinst": """#!/bin/sh -e
        [ "$FAIL" != postinst ]
        update-rc.d quorate-toy defaults >/dev/null
        invoke-rc.d quorate-toy start
        if deb-systemd-helper --quiet was-enabled 'quorate-toy.service'; then
            deb-systemd-helper enable 'quorate-toy.service' >/dev/null
        else
            deb-systemd-helper update-state 'quorate-toy.service' >/dev/null
        fi
        deb-systemd-invoke start 'quorate-toy.service'
        """,
    "etc/init.d/quorate-toy": "### BEGIN INIT INFO\n# Default-Start: 2\n# Default-Stop: 0\n### END INIT INFO\n",
    "usr/lib/systemd/system/quorate-toy.service": UNIT,
}


def write(directory, files):
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)
        (directory / name).chmod(0o755)


class Services(unittest.TestCase):
    def setUp(self):
        work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root, self.deb = work / "root", work / "toy.deb"
        self.env = {"PATH": "/usr/sbin:/usr/bin", "APT_CONFIG": work / "apt.conf", "DPKG_ROOT": self.root}
        start = '#!/bin/sh\ntouch "$DPKG_ROOT/started"\n'
        write(work, {"bin/invoke-rc.d": start, "bin/deb-systemd-invoke": start, "root/var/lib/dpkg/status": "", "apt.conf": f"""
            Dir "{self.root}";
            DPkg::Path "{work}/bin:/usr/sbin:/usr/bin";
            DPkg::Options {{"--root={self.root}"; "--force-script-chrootless,not-root"; "--log=/dev/null";}};
            """})
        for directory in "var/cache/apt/archives/partial", "var/lib/apt/lists/partial", "var/log/apt":
            (self.root / directory).mkdir(parents=True)
        write(work / "package", PACKAGE)
        self.call("dpkg-deb", "-Znone", "--build", work / "package", self.deb)

    def call(self, *command, fail=""):
        done = subprocess.run(command, env={**self.env, "FAIL": fail}, stdin=subprocess.DEVNULL, capture_output=True, text=True)
        self.assertEqual(done.returncode != 0, bool(fail), done.stdout + done.stderr)

    def apt_install(self):
        self.call("apt-get", "install", "-y", self.deb)

    def assert_enabled(self, expected):
        self.assertEqual((self.root / WANTED).is_symlink(), expected)
        self.assertEqual((self.root / "etc/rc2.d/S01quorate-toy").is_symlink(), expected)

    def test_new_service_is_not_started_and_stays_disabled_in_an_upgrade(self):
        self.call(INSTALL, self.deb)
        self.assertFalse((self.root / "started").exists())
        self.call("apt-get", "install", "-y", "--reinstall", self.deb)
        self.assert_enabled(False)

    def test_completing_a_failed_installation_enables_nothing(self):
        self.call(INSTALL, self.deb, fail="postinst")
        self.apt_install()
        self.assert_enabled(False)

    def test_package_that_was_never_unpacked_later_installs_as_usual(self):
        self.call(INSTALL, self.deb, fail="preinst")
        self.apt_install()
        self.assert_enabled(True)
        self.assertTrue((self.root / "started").exists())

    def test_service_of_an_installed_package_stays_enabled(self):
        self.apt_install()
        self.call(INSTALL, "--reinstall", self.deb)
        self.assert_enabled(True)

    def test_service_of_a_removed_package_does_not_return(self):
        self.apt_install()
        self.call("apt-get", "remove", "-y", "quorate-toy")
        self.call(INSTALL, self.deb)
        self.assert_enabled(False)

    def test_own_service_with_the_same_name_stays_enabled(self):
        write(self.root, {"etc/systemd/system/quorate-toy.service": UNIT})
        for link, target in (WANTED, "../quorate-toy.service"), ("etc/rc2.d/S01quorate-toy", "../init.d/quorate-toy"):
            (self.root / link).parent.mkdir()
            (self.root / link).symlink_to(target)
        self.call(INSTALL, self.deb)
        self.assert_enabled(True)


os.umask(0o022)  # dpkg-deb rejects other permissions
unittest.main()
