"""The summary of a pool of tests."""
import collections
import xml.etree.ElementTree as ElementTree

COSTLIEST = 10


def group_of(title):
    name, _, variant = title.partition("@")
    parts = name.split(".")
    depth = 2 if parts[0] in ("unit", "simulated", "real", "virtual") else 1
    return variant or "release", ".".join(parts[:depth])


def print_summary(results, measured):
    """Prints a line for each group, the most expensive tests, the failed ones, and the total. `results` is ctest's JUnit
    file, and `measured` has the tests' costs. Returns how many tests passed."""
    cases = list(ElementTree.parse(results).getroot().iter("testcase"))
    count = collections.Counter(group_of(case.get("name")) for case in cases)
    seconds = collections.Counter()
    for name, cost in measured.items():
        seconds[group_of(name)] += cost.cpu
    print(f"\n{'build':<10} {'tests of':<26} {'number':>6} {'CPU s':>8}")
    for build, name in sorted(count):
        print(f"{build:<10} {name:<26} {count[build, name]:>6} {seconds[build, name]:>8.0f}")
    print("\nmost CPU time; a test that needs more than about two seconds does not belong in the job quick:")
    for name in sorted(measured, key=lambda name: -measured[name].cpu)[:COSTLIEST]:
        print(f"{measured[name].cpu:8.1f} s  {name}")
    failed = [case.get("name") for case in cases if case.get("status") != "run"]
    for name in failed:
        print("failed:", name)
    print(f"{len(cases) - len(failed)} passed, {len(failed)} failed")
    return len(cases) - len(failed)
