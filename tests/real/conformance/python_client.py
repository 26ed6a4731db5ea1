#!/usr/bin/python3
"""Uses a cluster of three members with python3-etcd3 as Debian ships it, in the same way as a program that was written
for etcd. SERVER may also be etcd. With `proxy`, the clients use two `etcd grpc-proxy` in front of the cluster.

    python_client.py SERVER [proxy]
"""

import io
import os
import sys
import threading

import etcd3
import grpc

import cluster


def keys(one, two):
    assert one.get("none") == (None, None)
    one.put("color", "red")
    value, meta = two.get("color")
    assert (value, meta.key, meta.version) == (b"red", b"color", 1)
    assert one.put("color", "blue", prev_kv=True).prev_kv.value == b"red"
    assert one.put_if_not_exists("color", "green") is False
    assert one.replace("color", "blue", "green") is True
    for i in range(20):
        two.put(f"many/{i:02}", str(i))
    values = [value for value, _ in one.get_prefix("many/", sort_order="descend")]
    assert values == [b"%d" % i for i in range(19, -1, -1)]
    assert one.delete_prefix("many/").deleted == 20
    assert one.delete("color") is True and one.delete("color") is False


def transactions(one, two):
    ops = one.transactions
    done, answers = one.transaction(compare=[ops.version("t") == 0],
                                    success=[ops.put("t", "1"), ops.get("t")], failure=[ops.delete("t")])
    assert done is True and answers[1][0][0] == b"1", answers
    done, answers = two.transaction(compare=[ops.value("t") == "1", ops.mod("t") < 2],
                                    success=[ops.delete("t")], failure=[ops.get("t"), ops.put("t", "2")])
    assert done is False and answers[0][0][0] == b"1", answers
    nested = ops.txn(compare=[ops.value("t") == "2"], success=[ops.delete("t")], failure=[])
    done, _ = two.transaction(compare=[], success=[nested], failure=[])
    assert done is True and one.get("t") == (None, None)


def watches(one, two):
    events, cancel = one.watch_prefix("w/")
    for i in range(200):
        two.put(f"w/{i % 7}", str(i))
    two.delete("w/3")
    got = [next(events) for _ in range(201)]
    assert [event.value for event in got[:200]] == [b"%d" % i for i in range(200)]
    assert isinstance(got[200], etcd3.events.DeleteEvent) and got[200].key == b"w/3"
    cancel()
    first = two.get("w/0")[1].create_revision
    events, cancel = two.watch_prefix("w/", start_revision=first, prev_kv=True)
    assert [next(events).value for _ in range(200)] == [b"%d" % i for i in range(200)]
    assert next(events).prev_value == b"199"
    cancel()
    one.compact(first + 10)
    refused = []
    done = threading.Event()
    one.add_watch_callback("w/0", lambda answer: (refused.append(answer), done.set()), start_revision=first)
    assert done.wait(10 + cluster.SLACK)
    assert isinstance(refused[0], etcd3.exceptions.RevisionCompactedError), refused
    assert refused[0].compacted_revision == first + 10


def leases(one, two):
    lease = one.lease(100)
    one.put("held", "1", lease=lease)
    assert lease.granted_ttl == 100 and 90 < lease.remaining_ttl <= 100 and list(lease.keys) == [b"held"]
    assert lease.refresh()[0].TTL == 100
    lease.revoke()
    assert two.get("held") == (None, None)
    events, cancel = two.watch("short")
    one.put("short", "1", lease=one.lease(5))
    assert isinstance(next(events), etcd3.events.PutEvent)
    assert isinstance(next(events), etcd3.events.DeleteEvent)
    cancel()


def try_lock(lock):
    """Asks for a lock once. With the tenacity of Debian 13, python3-etcd3 raises TypeError instead of returning False."""
    try:
        return lock.acquire(timeout=0)
    except TypeError as error:
        if "delay_since_first_attempt" not in str(error):
            raise
        return False


def locks(one, two):
    """Several clients increase a number that only the holder of a lock may change. Debian's python3-etcd3 cannot wait
    for a lock, because it does not fit Debian's python3-tenacity; so the test waits for changes of the lock's key."""
    one.put("number", "0")
    done = []

    def work(client):
        for _ in range(5):
            lock = client.lock("numbers", ttl=60)
            while not try_lock(lock):
                try:
                    client.watch_once(lock.key, timeout=0.1)
                except etcd3.exceptions.WatchTimedOut:
                    pass
            assert lock.is_acquired()
            number = int(client.get("number")[0])
            client.put("number", str(number + 1))
            assert lock.release()
        done.append(client)
    threads = [threading.Thread(target=work, args=(client,)) for client in (one, two, one, two)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert len(done) == 4 and one.get("number")[0] == b"20", one.get("number")[0]
    with one.lock("numbers"):
        assert try_lock(two.lock("numbers")) is False


def maintenance(machine, one, two):
    members = sorted(one.members, key=lambda member: member.name)
    assert [member.name for member in members] == ["m0", "m1", "m2"]
    assert one.status().leader.id in [member.id for member in members]
    old = list(members[2].peer_urls)
    members[2].update([old[0].replace("127.0.0.1", "localhost")])
    assert [list(member.peer_urls) for member in one.members if member.name == "m2"][0] != old
    assert list(one.list_alarms()) == []
    one.defragment()
    before = one.hash()
    one.put("hashed", "1")
    two.get("hashed")  # waits until this member has the key, too
    assert before != one.hash() == two.hash()
    file = io.BytesIO()
    one.snapshot(file)
    with open(os.path.join(machine.directory, "python.db"), "wb") as copy:
        copy.write(file.getvalue())
    out, err, status, _ = machine.shell("etcdctl snapshot restore python.db --data-dir restored")
    assert status == 0, (out, err)


def users(one):
    """Enables authentication. The client's own login needs TLS, so the token is sent as gRPC metadata."""
    rpc = etcd3.etcdrpc
    stub = rpc.AuthStub(one.channel)
    stub.UserAdd(rpc.AuthUserAddRequest(name="root", password="secret"))
    stub.UserGrantRole(rpc.AuthUserGrantRoleRequest(user="root", role="root"))
    stub.AuthEnable(rpc.AuthEnableRequest())
    try:
        one.put("who", "any")
    except grpc.RpcError as error:
        assert error.details() == "etcdserver: user name is empty", error
    else:
        raise AssertionError("a client without a login may write")
    one.metadata = (("token", stub.Authenticate(rpc.AuthenticateRequest(name="root", password="secret")).token),)
    one.put("who", "root")
    assert one.get("who")[0] == b"root"


def through_proxies():
    """The proxies fail to pass on a single renewal of a lease, so there are no tests of leases here."""
    with cluster.Cluster(sys.argv[1], version=None) as machine, cluster.Cluster("etcd") as proxies:
        members = ",".join(f"127.0.0.1:{port}" for port in machine.start_three(cluster.STABLE_LEADER))
        clients = []
        for port in cluster.free_ports(2):
            proxies.start(f"proxy{port}", ["grpc-proxy", "start", "--endpoints", members, "--listen-addr", f"127.0.0.1:{port}"])
            proxies.healthy(port)
            clients.append(etcd3.client(port=port, timeout=20 + cluster.SLACK))
        for part in (keys, transactions, watches, locks):
            part(*clients)
            print(part.__name__, "as with etcd")


def main():
    with cluster.Cluster(sys.argv[1], version=None) as machine:
        one, two = (etcd3.client(port=port, timeout=20 + cluster.SLACK) for port in machine.start_three(cluster.STABLE_LEADER)[:2])
        try:
            for part in (keys, transactions, watches, leases, locks):
                part(one, two)
                print(part.__name__, "as with etcd")
            maintenance(machine, one, two)
            users(one)
        except BaseException:
            print(machine.logs())
            raise
        one.close()
        two.close()
    print("all as with etcd")


if __name__ == "__main__":
    if sys.argv[2:] == ["proxy"]:
        through_proxies()
    else:
        main()
    # The client's threads still run, and Python can crash if one of them wakes up while the interpreter shuts down.
    sys.stdout.flush()
    os._exit(0)
