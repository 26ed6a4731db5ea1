"""Applications whose bytes on the wire are unusual: wire_forms.py QUORATE [TEST]."""
import unittest

import runs
from support.case import UNDECIDED

# `put KEY` writes a request, whose KEY is base64. The responses end up in the file `responses`.
PRELUDE = r"""exec 3<>/dev/tcp/10.0.0.1/2379
cd $QUORATE_DIR
cat <&3 >responses 2>/dev/null &
put() { printf 'POST /v3/kv/put HTTP/1.1\r\nHost: n1\r\nContent-Length: 14\r\n\r\n{"key":"%s"}' $1; }
websocket() {
    printf '%s\r\n' 'GET /v3/watch HTTP/1.1' 'Host: n1' 'Upgrade: websocket' 'Connection: Upgrade' \
        'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==' 'Sec-WebSocket-Version: 13' ''
    sleep 0.1
    printf '\x81\xa1\0\0\0\0{"create_request":{"key":"L3c="}}'
}
"""


class Case(runs.Case):
    def run_app(self, script, *steps, more="", options=(), code=0):
        """Returns the output in one line."""
        self.write("w.sh", f"{PRELUDE}{script}\nsleep 999\n")
        file = self.write_scenario(f"members: 1\napps: {{w: {{recovery-check: false}}}}\nuntil: 4s\n{more}", *steps)
        said = self.quorate("run", file, "--on", "sim:etcd", "--app", "w=bash w.sh", "--verbose", *options, code=code)
        return " ".join(said.split())


class Pipelining(Case):
    def test_calls_that_are_sent_together_are_all_served(self):
        self.run_app(r"{ printf 'HEAD /health HTTP/1.1\r\nHost: n1\r\n\r\n'; put YQ==; put Yg==; } >all; cat all >&3",
                     more="expect: [{at: end, calls-served: 2, calls-failed: 0}]")

    def test_a_fault_hits_the_response_of_the_second_call(self):
        said = self.run_app("{ put YQ==; put Yg==; } >all; cat all >&3; sleep 1; exec 3>&-; echo got $(grep -c '200 OK' responses)",
                            "at: 0s, lose-response: {key: b}", "at: 2s, ctl: get b, expect: {contains: b}",
                            more="expect: [{at: end, calls-served: 1, calls-failed: 1}]")
        self.assertIn("got 1", said)

    def test_no_part_of_a_lost_response_passes_after_an_earlier_response(self):
        """The response to the range is so large that it arrives in pieces."""
        said = self.run_app(r"""head -c 1000000 /dev/zero | tr '\0' x | etcdctl put b
            { put YQ==; put Yg== | sed s/put/range/; } >all; cat all >&3
            sleep 1; echo got $(grep -o '200 OK' responses | wc -l)""", "at: 0s, lose-response: {method: Range}")
        self.assertIn("got 1", said)


class Unread(Case):
    def test_a_call_that_cannot_be_followed_has_not_failed(self):
        said = self.run_app(r"{ put YQ==; printf '\1\2'; } >all; cat all >&3")
        self.assertIn("could not be read, because it has bytes that are not valid HTTP", said)
        self.assertNotRegex(said, r"calls w: [^.]*[1-9]\d* (or more )?failed")

    def test_a_step_does_not_claim_that_its_call_was_not_sent(self):
        said = self.run_app(r"printf '\1\2' >&3", "at: 0s, lose-request: {key: a}", code=UNDECIDED)
        self.assertIn("never happened: it may be among the calls that could not be read", said)

    def test_the_watch_that_a_websocket_leaves_is_a_known_bug(self):
        said = self.run_app("etcdctl put a b; websocket >&3", options=("--known", "etcd-bugs"))
        self.assertIn("could not be read, because it is a WebSocket", said)
        self.assertEqual("gateway-watch-leaks" in said, "etcd 3.4." not in said)  # 3.4 ends this watch


if __name__ == "__main__":
    unittest.main()
