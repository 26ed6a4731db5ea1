"""ss, lsof and /proc/net show a program's sockets as they do on Linux: socket_lists.py QUORATE [TEST]."""
import re
import unittest

from runs import Case

# It prints the lines about its own sockets, with names in place of the numbers that Linux chooses.
PROGRAM = r"""import os, re, socket, subprocess
listener = socket.create_server(("127.0.0.1", 0), backlog=7)
client = socket.create_connection(listener.getsockname())
accepted = listener.accept()[0]
client.send(b"abc")
accepted.recv(3, socket.MSG_PEEK | socket.MSG_WAITALL)
accepted.send(b"!")  # which acknowledges those bytes
client.recv(1)
client.send(b"!")
accepted.recv(4, socket.MSG_PEEK | socket.MSG_WAITALL)
datagrams = socket.socket(type=socket.SOCK_DGRAM)
datagrams.bind(("127.0.0.2", 0))
local = socket.socket(socket.AF_UNIX)
local.bind("listed.sock")
local.listen(3)
closed = socket.create_server(("127.0.0.1", 0))
closed.close()
names = {f":{s.getsockname()[1]:{form}}": ":" + name for form in ("d", "04X")
         for name, s in {"SERVER": listener, "CLIENT": client, "UDP": datagrams}.items()}
port = listener.getsockname()[1]
inodes = {str(os.fstat(s.fileno()).st_ino) for s in (listener, accepted, datagrams, local)}

def show(title, rows, *columns):
    lines = [re.sub(r":\w+", lambda m: names.get(m[0], m[0]), " ".join(row[i] for i in columns)) for row in rows]
    print(*(f"{title}> {line}".replace(f"pid={os.getpid()},", "") for line in sorted(lines)), sep="\n")

def run(*words):
    lines = subprocess.run(words, capture_output=True, text=True).stdout.splitlines()
    return [line.split() for line in lines]

def own(rows):
    return [row for row in rows if f"pid={os.getpid()}," in row[-1]]

show("ss", own(run("ss", "-Hnlp4")), 0, 1, 2, 3, 4, 5, 6)
show("filter", run("ss", "-Hnat", f"src 127.0.0.1 and sport = :{port}"), 0, 1, 3, 4)
show("udp", own(run("ss", "-Hnapu")), 0, 3, 4, 5)
show("unix", own(run("ss", "-Hnlpx")), 0, 1, 2, 3, 4, 8)
show("lsof", run("lsof", "-Pnl", "-a", "-p", str(os.getpid()), "-iTCP")[1:], 3, 4, -3, -2, -1)
show("lsof-unix", run("lsof", "-Pnl", "-a", "-p", str(os.getpid()), "-U")[1:], 3, 4, -3, -2, -1)
for path in "net/tcp", "self/net/udp":
    show(path, [row for row in map(str.split, open("/proc/" + path)) if row[9] in inodes], 1, 2, 3)
show("net/unix", [row for row in map(str.split, open("/proc/net/unix")) if row[6] in inodes], 3, 4, 5, 7)
"""


class SocketLists(Case):
    def test_the_lists_equal_those_of_linux(self):
        (self.dir / "lists.py").write_text(PROGRAM)
        # Linux also lists the sockets of other programs, and can repeat or omit a line while those change.
        alone = ["unshare", "--net", "--map-current-user", "--keep-caps", "sh", "-c"]
        on_linux = self.execute([*alone, "ip link set lo up && exec /usr/bin/python3 -IS lists.py"]).splitlines()
        self.assertEqual(len(on_linux), 14, on_linux)
        said = self.quorate("run", self.scenario("w: {exit: 0}", members="[]"), "--trace",
                            "--app", "w=cd; /usr/bin/python3 -IS $OLDPWD/lists.py")
        self.assertEqual(re.findall(r"#\d+ +w\.1 +log +(\S+> .*?)(?:  < #.*)?$", said, re.M), on_linux)


if __name__ == "__main__":
    unittest.main()
