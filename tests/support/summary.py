#!/usr/bin/env python3
"""Prints which tests ran and how long they took: one line for each group, the slowest tests, the names of the
failed ones, and the total.

    summary.py RESULTS...     JUnit files written by ctest; exits with 1 if a test failed or none ran
"""
import collections
import sys
import xml.etree.ElementTree as ElementTree

SLOWEST = 10


def group_of(build, name):
    parts = name.split(".")
    depth = 2 if parts[0] in ("unit", "simulated", "real") else 1
    return build, ".".join(parts[:depth])


def main():
    count, seconds, failed = collections.Counter(), collections.Counter(), []
    times = []
    for path in sys.argv[1:]:
        build = "sanitized" if path.endswith("tests-sanitized.xml") else "release"
        if path.endswith("other-etcd.xml"):
            build = "other etcd"
        elif path.endswith("tests-arm64.xml"):
            build = "arm64"
        for case in ElementTree.parse(path).getroot().iter("testcase"):
            group = group_of(build, case.get("name"))
            count[group] += 1
            seconds[group] += float(case.get("time"))
            times.append((float(case.get("time")), case.get("name"), build))
            if case.get("status") != "run":
                failed.append(f"{case.get('name')} ({build})")
    print(f"\n{'build':<10} {'tests of':<26} {'number':>6} {'seconds':>8}")
    for build, name in sorted(count):
        print(f"{build:<10} {name:<26} {count[build, name]:>6} {seconds[build, name]:>8.0f}")
    print("\nslowest tests; one that needs more than about two CPU seconds does not belong in the job quick:")
    for time, name, build in sorted(times, reverse=True)[:SLOWEST]:
        print(f"{time:8.1f} s  {name} ({build})")
    for name in failed:
        print("failed:", name)
    total = sum(count.values())
    print(f"{total - len(failed)} passed, {len(failed)} failed")
    sys.exit(1 if failed or total == 0 else 0)


main()
