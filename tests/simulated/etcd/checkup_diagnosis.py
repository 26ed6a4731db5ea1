"""The diagnosis of `quorate checkup` on generated states: checkup_diagnosis.py QUORATE [TEST].

checkup_diagnosis.py QUORATE --survey DIR FIRST LAST simulates the states of these seeds with the etcd in PATH, and prints
each mistake and the sums. States that DIR already has are only checked again."""
import collections
import pathlib
import sys
import tempfile
import unittest

from diagnosis_score import EVIDENCE, Truth, check, score
from generated_states import draw, simulate

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from support.case import QUORATE, BaseCase

# A moved member, a corrupt WAL and database, a full quota, no fault, and some pairs.
SEEDS = 12, 22, 24, 34, 50, 79, 103, 148, 266, 349


def survey(root, seeds):
    sums = {evidence: collections.Counter() for evidence in EVIDENCE}
    for seed in seeds:
        directory = root / str(seed)
        if not (directory / "truth.json").exists() and (said := simulate(QUORATE, draw(seed), directory)):
            print(f"{seed}: the run has not reached its state\n{said}")
            continue
        for evidence in EVIDENCE:
            mistakes, named, acts = score(QUORATE, directory, evidence)
            sums[evidence].update({"states": 1, "broken": int(bool(named)), "cannot tell": int(bool(named) and not acts), "faults": len(named),
                                   "named": sum(named), **dict.fromkeys(mistakes, 1)})
            if mistakes:
                print(seed, evidence, draw(seed)["security"], len(draw(seed)["founders"]), Truth(directory).faults, mistakes, flush=True)
    for evidence, counts in sums.items():
        print(evidence, dict(counts))


class Sample(BaseCase):
    def test_no_wrong_cause_no_false_all_clear_and_no_needless_loss(self):
        for seed in SEEDS:
            with self.subTest(state=draw(seed)), tempfile.TemporaryDirectory() as directory:
                self.assertIsNone(simulate(QUORATE, draw(seed), pathlib.Path(directory)))
                for evidence in EVIDENCE:
                    mistakes, named, _ = score(QUORATE, pathlib.Path(directory), evidence)
                    self.assertEqual(mistakes, {}, evidence)
                    self.assertTrue(evidence != "all" or any(named) or not named, "no fault is named")


class Stall(BaseCase):
    def test_each_kind_of_evidence_gives_the_settings_of_a_joiner(self):
        for security, restarts in ("plain", []), ("tls", ["n1"]), ("password", []), ("password", ["n1"]):
            with tempfile.TemporaryDirectory() as name:
                directory = pathlib.Path(name)
                state = {"seed": 0, "founders": ["n1"], "security": security, "faults": [("unstarted", "n2", "n1")], "restarts": restarts}
                self.assertIsNone(simulate(QUORATE, state, directory))
                for evidence in *EVIDENCE, "collected", "metrics", "members":
                    with self.subTest(security=security, restarts=restarts, evidence=evidence):
                        self.assert_told(check(QUORATE, directory, evidence))

    def assert_told(self, state):
        if state is not None:
            finding = state["findings"][0]
            steps = " ".join(step["text"] + step["commands"] for step in finding["steps"] if not step["condition"])
            self.assertIn("added", finding["title"] + steps)
            self.assertRegex(steps, "(?s)initial-cluster-state=existing.*initial-cluster")
            self.assertNotIn("Compare the copies", steps)


if sys.argv[1:2] == ["--survey"]:
    survey(pathlib.Path(sys.argv[2]), range(int(sys.argv[3]), int(sys.argv[4]) + 1))
else:
    unittest.main()
