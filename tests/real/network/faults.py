"""A TCP client and server see the same under each fault, on Linux and in the simulator: faults.py QUORATE [TEST].

Each expectation holds for every timing. `./dev bench --only network` compares the distributions."""
import dataclasses
import pathlib
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

import trials
from trials import (BLACK_HOLE, CLOSED_PORT, CRASH, FORGOTTEN, NO_WAY_BACK, NO_WAY_THERE, PARTITION, PAUSE,
                    PORT_OF_REPLIES, POWER_OFF, RATE, REJECT, REJECT_REPLIES, RESET, Trial, loss)

SILENT = range(2)  # an exchange may have been under way
GOES_ON = range(3, sys.maxsize)


@dataclasses.dataclass(frozen=True)
class Expected:
    exchanges: range  # during the fault
    errors: frozenset = frozenset()  # during the fault
    later_errors: frozenset = frozenset()  # those that only come after it
    quiet: float = 0  # for so many seconds from the beginning of the fault, there is no error
    resumes: float = 0  # seconds from the beginning of the fault, before which no exchange follows it

    def has_shown_all(self, record):
        return record.exchanges() >= self.exchanges.start and record.errors(record.beginning) >= self.errors


def names(text):
    return frozenset(text.split())


# Retransmissions of data follow about 3.3 and 6.7 s after the loss, and those of a SYN after 5 and 7 s.
BACKS_OFF = Expected(SILENT, resumes=6)
TRIALS = {
    "partition": (Trial("echo", PARTITION, 5), BACKS_OFF),
    "total loss": (Trial("echo", loss(100), 5), BACKS_OFF),
    "lost requests": (Trial("echo", NO_WAY_THERE, 5), BACKS_OFF),
    "lost responses": (Trial("echo", NO_WAY_BACK, 5), BACKS_OFF),
    "lost acknowledgements": (Trial("stream", NO_WAY_BACK, 5), Expected(range(1, 25))),
    "lost SYN": (Trial("dial", NO_WAY_THERE, 5.5), BACKS_OFF),
    "lost SYN-ACK": (Trial("dial", NO_WAY_BACK, 5.5), BACKS_OFF),
    "lost datagrams": (Trial("datagram", NO_WAY_THERE, 3), Expected(range(15))),
    "datagrams need no way back": (Trial("datagram", NO_WAY_BACK, 3), Expected(range(25, sys.maxsize))),
    "light loss": (Trial("bulk", loss(5), 3), Expected(GOES_ON)),
    "light loss of handshakes": (Trial("connect", loss(5), 3), Expected(GOES_ON)),
    "limited rate": (Trial("bulk", RATE, 3), Expected(GOES_ON)),
    "reset": (Trial("echo", RESET, 2), Expected(SILENT, names("ECONNRESET"))),
    "closed port": (Trial("echo", CLOSED_PORT, 2), Expected(SILENT)),
    "replies have another port": (Trial("echo", PORT_OF_REPLIES, 2), Expected(GOES_ON)),
    "black hole": (Trial("bulk", BLACK_HOLE, 2), Expected(SILENT)),
    "small packets pass a black hole": (Trial("echo", BLACK_HOLE, 2), Expected(GOES_ON)),
    "forgotten connection": (Trial("echo", FORGOTTEN, 2), Expected(SILENT)),
    "a new connection replaces it": (Trial("echo user-timeout", FORGOTTEN, 3), Expected(GOES_ON, names("ETIMEDOUT"), quiet=1)),
    "ICMP refuses a connect": (Trial("dial", REJECT, 2), Expected(SILENT, names("ECONNREFUSED"))),
    "ICMP breaks no connection": (Trial("echo", REJECT, 2), Expected(SILENT)),
    "only the sender is reset": (Trial("echo", REJECT_REPLIES, 2), Expected(SILENT, later_errors=names("ECONNRESET"))),
    "user timeout": (Trial("echo user-timeout", PARTITION, 3), Expected(SILENT, names("ETIMEDOUT"), quiet=1)),
    "keepalive": (Trial("idle keepalive two-probes", PARTITION, 5), Expected(SILENT, names("ETIMEDOUT"), quiet=1.5)),
    "crash": (Trial("echo", CRASH, 2), Expected(SILENT, names("ECONNRESET ECONNREFUSED"))),
    "power failure": (Trial("echo", POWER_OFF, 5), Expected(SILENT, later_errors=names("ECONNRESET"), quiet=6, resumes=6)),
    "power failure, idle": (Trial("idle keepalive", POWER_OFF, 3), Expected(SILENT, later_errors=names("ECONNRESET"))),
    "the kernel acknowledges in a pause": (Trial("echo user-timeout", PAUSE, 3), Expected(SILENT)),
    "the kernel accepts in a pause": (Trial("dial", PAUSE, 2), Expected(GOES_ON)),
}


class Kernel(unittest.TestCase):
    def check(self, record, expected):
        self.assertIn(record.exchanges(), expected.exchanges)
        self.assertEqual(record.errors(record.beginning, record.ending), expected.errors)
        self.assertEqual(record.errors(record.ending) - expected.errors, expected.later_errors)
        self.assertFalse(record.errors(record.beginning, record.beginning + expected.quiet))
        later = record.times("got", record.ending)
        self.assertTrue(later, "no exchange follows the fault")
        self.assertGreaterEqual(later[0] - record.beginning, expected.resumes)

    def test_programs_see_the_same_as_on_linux(self):
        with ThreadPoolExecutor(len(TRIALS)) as pool:
            real = list(pool.map(lambda row: trials.on_linux(row[0], row[1].has_shown_all), TRIALS.values()))
        for (name, (trial, expected)), record in zip(TRIALS.items(), real):
            with self.subTest(name, on="Linux"):
                self.check(record, expected)
            with self.subTest(name, on="the simulator"):
                self.check(trials.in_simulator(QUORATE, trial, seed=1, patience=6), expected)


if __name__ == "__main__":
    trials.enter_namespace()
    QUORATE = str(pathlib.Path(sys.argv.pop(1)).resolve())
    unittest.main()
