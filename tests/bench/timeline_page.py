"""How long Chromium takes to open the timeline of a run with 100,000 calls."""

import contextlib
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from browser import Browser

SCENARIO = """version: 2
scenario: many-calls
members: [n1, n2, n3]
load: {clients: 8, mix: {put: 1, get: 1}, rate: 2000/s, keys: {count: 100}}
timeline: [{at: 20s, crash: follower, for: 5s}]
until: 52s
"""


def timeline_page(build, runs):
    quorate = os.path.join(build, "bin", "quorate")
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder, contextlib.chdir(folder):
        pathlib.Path("s.yaml").write_text(SCENARIO)
        for words in "run s.yaml --keep-bytes 0 --db r.db", "report --db r.db -o report":
            subprocess.run([quorate, *words.split()], stdout=subprocess.DEVNULL, check=True)
        with contextlib.closing(Browser()) as browser:
            browser.resize(1280, 1000)
            opening, zooming = [], []
            for _ in range(runs):
                browser.open("report/timeline.html")
                opening.append(browser.value("performance.now()") / 1000)
                zooming.append(browser.value("(start => (zoom(0.5), performance.now() - start))(performance.now())") / 1000)
            calls = browser.value("items.call.length")
        megabytes = os.path.getsize("report/timeline.html") / 1e6
    print(f"\nthe timeline of a passing run, which opens with all of its {calls} calls in view ({megabytes:.0f} MB); {runs} times")
    print(f"  seconds to open                median {statistics.median(opening):5.2f}   worst {max(opening):5.2f}   (at most 3)")
    print(f"  seconds to zoom in             median {statistics.median(zooming):5.2f}   worst {max(zooming):5.2f}", flush=True)
