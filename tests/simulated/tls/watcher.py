"""Watches its certificate and the directory during a renewal, and prints `as expected` if they behave as on Linux."""
import ctypes
import os
import struct
import time

ALL_EVENTS = 0xfff
NAMES = {0x1: "access", 0x2: "modify", 0x4: "attrib", 0x8: "close-write", 0x10: "close", 0x20: "open", 0x40: "moved-from",
         0x80: "moved-to", 0x100: "create", 0x400: "delete-self", 0x8000: "ignored"}


def events_until(last):
    events = []
    while last not in events:
        data = os.read(inotify, 4096)
        while data:
            watch, mask, _, size = struct.unpack_from("iIII", data)
            events.append(f"{NAMES[mask]} {data[16:16 + size].rstrip(bytes(1)).decode() or watches[watch]}")
            data = data[16 + size:]
    return events


path = os.environ["ETCDCTL_CERT"]
directory = os.path.dirname(path)
assert sorted(os.listdir(directory)) == ["ca.pem", "cert.pem", "key.pem"]
before, directory_before, old = os.stat(path), os.stat(directory), open(path, "rb", 0)
libc = ctypes.CDLL(None)
inotify = libc.inotify_init()
# The testbed's own clients read the same files on real processes.
READING = 0x1 | 0x10 | 0x20
watches = {libc.inotify_add_watch(inotify, name.encode(), ALL_EVENTS & ~READING): title
           for name, title in ((directory, "directory"), (path, "file"))}
print("watching", flush=True)
events = events_until("attrib file")
assert events == ["create cert.pem.new", "modify cert.pem.new", "close-write cert.pem.new", "moved-from cert.pem.new",
                  "moved-to cert.pem", "attrib file"], events
after = os.stat(path)
assert after.st_ino != before.st_ino and before.st_mtime_ns < after.st_mtime_ns <= time.time_ns()
assert os.stat(directory).st_mtime_ns > directory_before.st_mtime_ns
with open(path, "rb") as new:
    assert old.read() != new.read()
old.close()
events = events_until("ignored file")
assert events == ["delete-self file", "ignored file"], events
while True:
    print("as expected", flush=True)
    time.sleep(0.5)
