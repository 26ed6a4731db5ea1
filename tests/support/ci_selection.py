#!/usr/bin/env python3
"""Reads rows "VARIANT NAME JOB ..." of tests, and prints those that `./dev test --ci` runs.

CI has run the job `quick` before. Any other test is left to `./dev test --all` only if CI runs it in another way.
"""
import sys


def is_selected(variant, name, job, planned):
    if variant == "sanitized":
        # These feed malformed input to parsers, where only a sanitizer notices a read out of bounds.
        needs_sanitizers = job == "quick" and name.startswith(("fuzz.", "unit.core."))
        return needs_sanitizers or job == "real" or ("release", name) not in planned
    if job == "real":
        return ("sanitized", name) not in planned and ("release", "virtual" + name.removeprefix("real")) not in planned
    return job != "quick"


def main():
    rows = [line.split() for line in sys.stdin if line.strip()]
    planned = {(variant, name) for variant, name, *_ in rows}
    for row in rows:
        if is_selected(*row[:3], planned):
            print(*row)


if __name__ == "__main__":
    main()
