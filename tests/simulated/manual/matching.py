#!/usr/bin/env python3
"""Checks that examples.py notices every wrong number, and what --write makes of it."""

import unittest

from examples import match

PRINTED = ["  n1 leads", "twice:   the same, 7464 events, hash 0a1b2c3d4e5f6071", "outage   1.10s; 1 request failed"]


class Matching(unittest.TestCase):
    def test_true_lines_fit_unchanged(self):
        for shown in (PRINTED, ["..."], ["  n1 ...", "...", "outage   1.10s; ... failed"], ["  ... leads", "..."],
                      ["...", "twice:   the same, ... events, hash ...", "..."], ["  n1 leads ...", "..."]):
            self.assertEqual(match(shown, PRINTED), shown)

    def test_wrong_figures_fail_and_are_rewritten(self):
        for wrong, right in {"  n2 leads": "  n1 leads",
                             "twice: the same, 6287 events, ...": "twice:   the same, 7464 events, ...",
                             "twice: ... 464 events, ...": "twice: ... 7464 events, ...",
                             "twice: ... hash 0a1b2c3d4e5f6072": "twice: ... hash 0a1b2c3d4e5f6071",
                             "outage 900ms; 11 requests failed": PRINTED[2]}.items():
            self.assertIsNone(match(["...", wrong, "..."], PRINTED), wrong)
            self.assertEqual(match(["...", wrong, "..."], PRINTED, any_figures=True), ["...", right, "..."])

    def test_wrong_words_and_missing_lines_are_not_rewritten(self):
        for shown in ["  n1 follows", "..."], ["  n1 lea ...", "..."], PRINTED[:2], [*PRINTED, "more"], ["", "..."]:
            self.assertIsNone(match(shown, PRINTED, any_figures=True), shown)


unittest.main()
