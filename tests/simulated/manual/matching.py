#!/usr/bin/env python3
"""Checks that examples.py notices every wrong number, and what --write makes of it."""

import unittest
from unittest import mock

import examples
from excerpt import FIGURES, VOLATILE, is_excerpt, renewed

PRINTED = ["  n1 leads", "twice:   the same, 7464 events, hash 0a1b2c3d4e5f6071", "outage   1.10s; 1 request failed"]


class Matching(unittest.TestCase):
    def test_true_lines_fit_unchanged(self):
        for shown in PRINTED, ["..."], [PRINTED[0], "...", PRINTED[2]], ["...", PRINTED[1], "..."]:
            self.assertTrue(is_excerpt(shown, PRINTED, VOLATILE), shown)
            self.assertEqual(renewed(shown, PRINTED), shown)

    def test_wrong_figures_fail_and_are_rewritten(self):
        for wrong, right in {"  n2 leads": PRINTED[0],
                             PRINTED[1].replace("7464", "464"): PRINTED[1],
                             PRINTED[1].replace("6071", "6072"): PRINTED[1],
                             "outage 900ms; 11 requests failed": PRINTED[2]}.items():
            self.assertFalse(is_excerpt(["...", wrong, "..."], PRINTED, VOLATILE), wrong)
            self.assertTrue(is_excerpt(["...", wrong, "..."], PRINTED, FIGURES), wrong)
            self.assertEqual([line for line in renewed(["...", wrong, "..."], PRINTED) if line != "..."], [right])

    def test_wrong_words_and_missing_lines_fail_and_get_the_whole_output(self):
        for shown in ["  n1 follows", "..."], PRINTED[:2], [*PRINTED, "more"], ["", "..."], []:
            self.assertFalse(is_excerpt(shown, PRINTED, FIGURES), shown)
            self.assertEqual(renewed(shown, PRINTED), PRINTED)

    def test_the_beginning_of_a_line_selects_it_and_empty_gaps_go(self):
        self.assertEqual(renewed(["...", "outage ...", "..."], PRINTED), ["...", PRINTED[2]])

    def test_only_write_takes_dots_inside_a_line_for_a_wildcard(self):
        for ignored in VOLATILE, FIGURES:
            self.assertFalse(is_excerpt(["...", "outage ..."], PRINTED, ignored))
            self.assertTrue(is_excerpt(["cut ... short"], ["cut ... short"], ignored))

    def test_a_page_that_uses_etcd_has_to_name_it(self):
        text = "$ quorate run a --on sim:etcd\n"
        with mock.patch.object(examples, "installed_etcd", return_value="etcd 1"):
            with self.assertRaisesRegex(SystemExit, "which one made its output"):
                examples.Page(text, writes=False).run()
            written = examples.Page(text, writes=True).run()
            self.assertIn(examples.ORIGIN.format("etcd 1"), written)
            self.assertEqual(examples.Page(written, writes=False).run(), written)
            examples.Page("$ quorate run a\n", writes=False).run()

    def test_real_times_and_build_ids_are_neither_compared_nor_rewritten(self):
        shown = ["build: 1234abc", "a   seed 1   build 1234abc", "(14.00s simulated in 1.22s)", "  a    3    3    .    0.29s    4/4"]
        printed = ["build: 9e4a166", "a   seed 1   build 9e4a166-dirty",
                   "(14.00s simulated in 12.5s)", "  a    3    3    .   10.41s    4/4"]
        self.assertEqual(renewed(shown, printed), shown)
        self.assertFalse(is_excerpt(["...", "(15.00s simulated in 1.22s)", "..."], printed, VOLATILE))

    def test_numbers_count_only_with_the_etcd_that_the_page_names(self):
        command, shown = "quorate run a --on sim:etcd", ["outage 1s", "verdict: pass"]
        for installed, accepts_other_numbers in ("etcd 1", False), ("etcd 2", True):
            with mock.patch.object(examples, "installed_etcd", return_value=installed):
                page = examples.Page(examples.ORIGIN.format("etcd 1"), writes=False)
            self.assertTrue(page.is_true(command, shown, shown))
            self.assertEqual(page.is_true(command, shown, ["outage 2s", "verdict: pass"]), accepts_other_numbers)
            self.assertFalse(page.is_true(command, shown, ["outage 1s", "verdict: unsafe"]))


unittest.main()
