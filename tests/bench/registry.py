"""A service for the benchmark of forks. It registers under a lease, and reads its configuration."""
import itertools
import os
import time

import etcd3


def serve(client: etcd3.Etcd3Client) -> None:
    lease = client.lease(10)
    client.put("/workers/a", "up", lease=lease)
    while lease.refresh()[0].TTL > 0:
        client.get("/config/rate")
        time.sleep(3)


for endpoint in itertools.cycle(os.environ["ETCDCTL_ENDPOINTS"].split(",")):
    host, port = endpoint.split("//")[-1].split(":")
    with etcd3.client(host=host, port=int(port), timeout=2) as connected:
        try:
            serve(connected)
        except Exception as error:
            print("retry:", type(error).__name__, flush=True)
            time.sleep(1)
