"""Random restarts of a service, the fingerprints of `holds`, and its chart: service.py QUORATE [TEST]."""
import re
import unittest

import runs

QUICK = "boot: quick\nflags: {heartbeat-interval: 200}\n"
REVISION = "$(quoratectl get --prefix /c/ -w fields | sed -n 's/^\"Revision\" : //p')"
WATCHES_ONCE = f"quoratectl watch --prefix /c/ --rev $(({REVISION} + 1)); sleep 99999"
SKIPS = "quoratectl get --prefix /c/; quoratectl put other 1; quoratectl watch --prefix /c/"
REGISTERS_ONCE = ("l=$(quoratectl lease grant 9 | cut -d' ' -f2); quoratectl put /w/1 up --lease=$l; "
                  "quoratectl lease keep-alive $l; sleep 99999")


class Restarts(runs.Case):
    NEMESIS = "nemesis: {restart: {mean-every: 1s, for: 100ms}, pause: {mean-every: 3s, for: 100ms}}\nuntil: 10s"

    def steps(self, keys, nemesis, *options, seed=1, steps=()):
        file = self.scenario(f"w: {{recovery-check: false, {keys}}}", *steps, more=QUICK + nemesis)
        said = self.quorate("run", file, "--seed", str(seed), *options, "--app", "w=while sleep 0.5; do quoratectl get a; done")
        return re.findall(r"step +(crash|power-off|pause) ", said)

    def test_some_seeds_have_kills_and_no_kill_follows_another_fault(self):
        seeds = [self.steps("", self.NEMESIS, seed=seed) for seed in (1, 3)]
        self.assertEqual(["crash" in steps for steps in seeds], [True, False])
        self.assertEqual(seeds[0], sorted(seeds[0]))
        self.assertIn("pause", seeds[0])

    def test_only_a_step_kills_an_application_that_is_not_restartable(self):
        self.assertNotIn("crash", self.steps("", self.NEMESIS, "--restartable", "false"))
        kills = "nemesis: {crash: {mean-every: 1s, hits: w}, power-off: {mean-every: 1s, hits: w}}\nuntil: 4s"
        self.assertEqual(self.steps("restartable: false", kills, steps=["at: 1s, crash: w, for: 1s"]), ["crash"])

    def test_restart_needs_an_application_and_another_fault(self):
        for nemesis, text in (("restart: {mean-every: 1s}", "without any, use `crash`"),
                              ("restart: {mean-every: 1s, hits: members}, pause: {mean-every: 1s}", "is for applications")):
            file = self.scenario("w: {}", more=f"nemesis: {{{nemesis}}}\nuntil: 4s")
            self.assertIn(text, self.quorate("run", file, "--app", "w=true", code=2))


class Case(runs.Case):
    def service(self, holds, script):
        (self.dir / "w.sh").write_text(script)
        file = self.scenario(f"w: {{final-outage: true, holds: {{{holds}}}}}", more=QUICK + "until: 3s")
        return file, "--app", "w=sh w.sh"


class Fingerprints(Case):
    def accepted(self, *words, code=7):
        """Returns the fingerprints that the output tells the user to accept."""
        return re.findall(r"add --known (\S+)", self.quorate(*words, "--blame=off", code=code))

    def test_accepting_a_skipped_revision_does_not_hide_a_lost_watch(self):
        words = "run", *self.service("mirror: /c/", SKIPS + "; sleep 99999")
        [skipped] = self.accepted(*words)
        [lost] = self.accepted(*words, "--known", skipped)
        self.assertRegex(skipped, "^application/holds/w/.*/skipped$")
        self.assertEqual(lost, skipped.replace("/skipped", "/lost"))

    def test_the_printed_fingerprint_accepts_a_lost_watch_or_lease(self):
        cut = "at: 1s, partition: {isolate: w}, for: 14s", "at: 2s, ctl: put a 1", "ctl: put a 2", "compact: newest"
        for holds, script in ("watch: /c/", WATCHES_ONCE), ("leased: /w/", REGISTERS_ONCE):
            (self.dir / "w.sh").write_text(script)
            file = self.scenario(f"w: {{holds: {{{holds}}}}}", *cut, "at: 15s, link: w <-> members, reset: true", more=QUICK + "until: 16s")
            words = "campaign", file, "--app", "w=sh w.sh", "--seeds", "1..1", "--jobs", "1"
            self.accepted(*words, "--known", *self.accepted(*words), code=0)


class Chart(Case):
    def test_the_service_comes_first_and_shows_its_loss_in_the_final_outage(self):
        words = self.service("leased: /w/, watch: /c/", f"({WATCHES_ONCE}) & while :; do {REGISTERS_ONCE.removesuffix('; sleep 99999')}; done")
        said = self.quorate("run", *words, "--blame=off", "--db", "r.db", code=7)
        self.assertRegex(said, r"\n  w.1 +r+\n    leased /w/ +=+~?\.+~?=+\n    watch /c/ +=+x+\n    calls .*\n  n1 +L+\n  final outage +\^+")
        self.quorate("report", "--db", "r.db", "-o", "page")
        page = (self.dir / "page/index.html").read_text()
        self.assertRegex(page, r">watch /c/<")
        self.assertIn(">lost<", page)


if __name__ == "__main__":
    unittest.main()
