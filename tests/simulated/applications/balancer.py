"""A round-robin TCP load balancer without health checks. It prints the number of each endpoint that it picks."""
import itertools
import os
import select
import socket


def address(text):
    host, port = text.split("//")[-1].split(":")
    return host, int(port)


listener = socket.create_server(address(os.environ["QUORATE_LISTEN"]))
backends = itertools.cycle(enumerate(map(address, os.environ["ETCDCTL_ENDPOINTS"].split(",")), 1))
other_end = {}
while True:
    ready = select.select([listener, *other_end], [], [])[0][0]
    if ready is listener:
        client = listener.accept()[0]
        number, backend = next(backends)
        try:
            server = socket.create_connection(backend)
        except OSError:
            client.close()
            continue
        other_end.update({client: server, server: client})
        print("to", number)
        continue
    try:
        data = ready.recv(65536)
        other_end[ready].sendall(data)
    except OSError:
        data = b""
    if not data:
        del other_end[peer := other_end.pop(ready)]
        ready.close()
        peer.close()
