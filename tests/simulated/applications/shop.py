"""An HTTP service that needs etcd: shop.py [HABIT]. It writes a key at its start, and then reads it twice a second.

It responds with 200 while its last read has succeeded. The habits are:

* hasty: it does not repeat a failed write, and so never starts.
* sulky: its first failed read is its last.
* frozen: after a failed read, it accepts connections and never responds.
* drowsy: after a failed read, it waits for 20 s.
* standby: only instance 1 serves.
"""
import os
import socket
import sys
import time

HABIT = sys.argv[-1]
HOST, PORT = os.environ["ETCDCTL_ENDPOINTS"].split(",")[0].removeprefix("http://").split(":")


def read_head(connection):
    head = b""
    while b"\r\n\r\n" not in head and (part := connection.recv(4096)):
        head += part
    return head


def call(method, body):
    try:
        with socket.socket() as member:
            member.settimeout(1)
            member.connect((HOST, int(PORT)))
            member.sendall(f"POST /v3/kv/{method} HTTP/1.1\r\nHost: etcd\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
            return read_head(member).startswith(b"HTTP/1.1 200")
    except OSError:
        return False


def serve(status, seconds):
    until = time.monotonic() + seconds
    while (left := until - time.monotonic()) > 0:
        listener.settimeout(left)
        try:
            user, _ = listener.accept()
        except TimeoutError:
            return
        with user:
            try:
                is_known = read_head(user).startswith(b"GET /items?a=b ")
                user.sendall(f"HTTP/1.1 {status if is_known else 404} X\r\n\r\nno <stock>\n\x1b[31mtoday\n".encode())
            except OSError:
                pass


listener = socket.create_server(("", 8080))
while not call("put", '{"key": "YQ=="}'):
    serve(503, 9999 if HABIT == "hasty" else 1)
if HABIT == "standby" and os.environ["QUORATE_INSTANCE"] != "1":
    serve(503, 9999)
while True:
    if call("range", '{"key": "YQ=="}'):
        serve(200, 0.5)
    elif HABIT == "frozen":
        time.sleep(9999)
    else:
        serve(503, {"sulky": 9999, "drowsy": 20}.get(HABIT, 0.5))
