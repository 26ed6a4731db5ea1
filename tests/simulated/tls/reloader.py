"""A client that opens a connection for each call. With `once` it loads its files at the start, and with `changed` again
whenever their mtime changes: reloader.py once|changed."""
import os
import ssl
import sys
import time
import urllib.request

ca, certificate, key = (os.environ["ETCDCTL_" + name] for name in ("CACERT", "CERT", "KEY"))
loaded = None
while True:
    times = [os.stat(path).st_mtime_ns for path in (ca, certificate)]
    if loaded is None or (sys.argv[1] == "changed" and times != loaded):
        loaded, tls = times, ssl.create_default_context(cafile=ca)
        tls.load_cert_chain(certificate, key)
    try:
        urllib.request.urlopen(os.environ["ETCDCTL_ENDPOINTS"] + "/v3/kv/range", b'{"key": "YQ=="}', 5, context=tls).read()
        print("served", flush=True)
    except OSError:
        print("failed", flush=True)
    time.sleep(0.5)
