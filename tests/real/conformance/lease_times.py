"""Checks the remaining time to live of leases against the time that has passed at the client. Two clusters that get the same
requests answer them at different moments, so their remaining times cannot be compared with each other."""

import json
import threading
import time


def waited(pid):
    """Returns for how many seconds a process has waited for a processor."""
    with open(f"/proc/{pid}/schedstat", encoding="ascii") as file:
        return int(file.read().split()[1]) / 1e9


class Pauses:
    """Measures for how long this process was paused. A paused container or virtual machine also pauses the member, and the
    kernel does not count that as a wait for a processor."""

    TICK, LEAST = 0.02, 0.1  # seconds

    def __init__(self):
        self.lock = threading.Lock()
        self.seen = time.monotonic()
        self.total = 0
        threading.Thread(target=self._tick, daemon=True).start()

    def _tick(self):
        while True:
            time.sleep(self.TICK)
            self.seconds()

    def seconds(self):
        with self.lock:
            before, self.seen = self.seen, time.monotonic()
            if self.seen - before >= self.LEAST:
                self.total += self.seen - before
            return self.total


class LeaseTimes:
    """The leases of one member. Each answer says how long its lease lives, counted from a moment between the request and the
    answer."""

    def __init__(self, slow_pid=None):
        """`slow_pid` is the process of a quorated. Its leases may live longer, by one part in a thousand and by the time in
        which the process did not run."""
        self.slow_pid = slow_pid
        self.pauses = None if slow_pid is None else Pauses()
        self.leases = {}  # lease: (earliest, latest) time of its end, the latter by the slow clock
        self.asked = None

    def _slow(self, now):
        """Returns the time by a clock that is as slow as the member's may be."""
        return now if self.slow_pid is None else now * 0.999 - waited(self.slow_pid) - self.pauses.seconds()

    def ask(self):
        """Notes that a request is sent now."""
        now = time.monotonic()
        self.asked = now, self._slow(now)

    def checked(self, path, text):
        """Takes a successful answer that has just arrived. Returns it; in an answer to lease/timetolive, a remaining time
        that is right is replaced by a word, and a wrong one by itself and the right ones."""
        if path not in ("lease/grant", "lease/keepalive", "lease/timetolive"):
            return text
        now = time.monotonic()
        answer = json.loads(text)
        lease = answer.get("result", answer)
        left = int(lease.get("TTL", 0))
        if path != "lease/timetolive":
            self.leases[lease["ID"]] = self.asked[0] + left, self._slow(now) + left
        elif left >= 0:
            # The answer has whole seconds, rounded down.
            first, last = self.leases[lease["ID"]]
            least, most = int(first - now), int(last - self.asked[1])
            lease["TTL"] = "as expected" if least <= left <= most else f"{left}, expected {least} to {most}"
        return json.dumps(answer)
