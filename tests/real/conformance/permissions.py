#!/usr/bin/python3
"""Calls every method as every kind of caller while authentication is enabled, with gRPC and with the JSON API, by default
and with --auth-strict=false.

    permissions.py SERVER
"""

import pathlib
import queue
import sys

import grpc
from google.protobuf import json_format, message_factory

import certificates
import cluster
import differential_grpc
import single

# Each caller may do what those before it may. A WRITER may read and write the keys that begin with `k`.
ANYBODY, USER, WRITER, ROOT = range(4)
EMPTY, INVALID, DENIED = REFUSALS = "user name is empty", "invalid auth token", "permission denied"

KEY, ELECTION = {"key": "aw=="}, {"name": "a2U="}
LEADER = {"leader": {"name": "a2U=", "key": "a2UvOQ==", "rev": 1, "lease": 9}}
NOBODY = {"name": "absent"}

# (method, request, least caller with --auth-strict=false, least caller). Lease 1 has keys, lease 9 does not exist.
RULES = [
    ("Range", KEY, WRITER, WRITER), ("Put", KEY, WRITER, WRITER), ("DeleteRange", KEY, WRITER, WRITER),
    ("Txn", {"success": [{"request_put": KEY}]}, WRITER, WRITER),
    ("Watch", {"create_request": KEY}, WRITER, WRITER),
    ("Compact", {"revision": 1}, USER, ROOT),
    ("LeaseGrant", {"TTL": 1000}, USER, USER), ("LeaseRevoke", {"ID": 9}, USER, USER),
    ("LeaseKeepAlive", {"ID": 1}, ANYBODY, WRITER), ("LeaseKeepAlive", {"ID": 9}, ANYBODY, USER),
    ("LeaseTimeToLive", {"ID": 1}, ANYBODY, USER), ("LeaseTimeToLive", {"ID": 9, "keys": True}, USER, USER),
    ("LeaseTimeToLive", {"ID": 1, "keys": True}, WRITER, WRITER),
    ("LeaseLeases", {}, USER, WRITER),
    ("MemberList", {}, ANYBODY, USER),
    ("MemberAdd", {"peerURLs": ["http://127.0.0.1:1"], "isLearner": True}, ROOT, ROOT),
    ("MemberUpdate", {"ID": 9, "peerURLs": ["http://127.0.0.1:2"]}, ROOT, ROOT),
    ("MemberRemove", {"ID": 9}, ROOT, ROOT), ("MemberPromote", {"ID": 9}, ROOT, ROOT),
    ("Status", {}, ANYBODY, ROOT), ("MoveLeader", {"targetID": 9}, USER, ROOT),
    ("Alarm", {"action": "GET"}, ANYBODY, USER),
    ("Alarm", {"action": "ACTIVATE", "memberID": 9, "alarm": "NOSPACE"}, ROOT, ROOT),
    ("Alarm", {"action": "DEACTIVATE", "memberID": 9, "alarm": "NOSPACE"}, USER, ROOT),
    *((name, {}, ROOT, ROOT) for name in ("Defragment", "Hash", "HashKV", "Snapshot", "AuthEnable", "AuthStatus",
                                          "UserList", "RoleList")),
    ("Lock", {"name": "a2w=", "lease": 1}, WRITER, WRITER), ("Unlock", KEY, WRITER, WRITER),
    ("Campaign", {**ELECTION, "lease": 1}, WRITER, WRITER), ("Leader", ELECTION, WRITER, WRITER),
    ("Observe", ELECTION, WRITER, WRITER), ("Proclaim", LEADER, WRITER, WRITER), ("Resign", LEADER, WRITER, WRITER),
    ("Authenticate", {"name": "guest", "password": "p"}, ANYBODY, ANYBODY),
    *((name, NOBODY, ROOT, ROOT) for name in ("UserAdd", "UserGet", "UserChangePassword", "UserRevokeRole", "UserDelete",
                                              "RoleAdd")),
    ("UserGrantRole", {"user": "absent"}, ROOT, ROOT), ("RoleGrantPermission", {**NOBODY, "perm": KEY}, ROOT, ROOT),
    *((name, {"role": "absent"}, ROOT, ROOT) for name in ("RoleGet", "RoleRevokePermission", "RoleDelete")),
    ("LeaseRevoke", {"ID": 1}, WRITER, WRITER),
    ("AuthDisable", {}, ROOT, ROOT),
]

METHODS = {method.name: method for service in differential_grpc._descriptors().values() for method in service.methods}
MESSAGES = message_factory.MessageFactory()
PATHS = {method.name: path for path, method in differential_grpc._methods().items()}


class Caller:
    def __init__(self, member, name, level, refusal=DENIED, token=None, certificate=None):
        self.member, self.name, self.level, self.refusal, self.token = member, name, level, refusal, token
        if certificate:
            self.how = {"port": member.spare_port, "tls": member.tls(certificate)}
            files = (pathlib.Path(member.machine.directory, file).read_bytes()
                     for file in ("ca.crt", certificate + ".key", certificate + ".crt"))
            self.channel = grpc.secure_channel(f"127.0.0.1:{member.spare_port}", grpc.ssl_channel_credentials(*files))
        else:
            self.how = {"token": token}
            self.channel = grpc.insecure_channel(f"127.0.0.1:{member.port}")

    def stream(self, name, requests):
        method = METHODS[name]
        request = MESSAGES.GetPrototype(method.input_type)
        call = self.channel.stream_stream(f"/{method.containing_service.full_name}/{name}", request.SerializeToString)
        return call((json_format.ParseDict(one, request()) for one in requests), timeout=60,
                    metadata=[("token", self.token)] if self.token else None)

    def answers(self, name, request):
        call = self.stream(name, [request])
        yield next_answer(call)
        call.cancel()
        if name in PATHS and "tls" not in self.how:  # certificate_users.py has JSON with certificates
            status, text = self.member.ask("/v3/" + PATHS[name], request, **self.how)
            assert status not in (0, 501), text
            yield text


def next_answer(call):
    try:
        return repr(next(call))
    except grpc.RpcError as error:
        assert error.code().name not in ("UNAVAILABLE", "UNIMPLEMENTED", "DEADLINE_EXCEEDED"), error
        return error.details()


def refusal_in(text):
    return next((refusal for refusal in REFUSALS if refusal in text), None)


def prepare(machine, strict):
    """Returns a member with users, and the callers, those with the fewest rights first."""
    member = single.Member(machine, f"strict-{strict}")
    member.settings["listen-client-urls"] += f",https://127.0.0.1:{member.spare_port}"
    flags = [] if strict else ["--auth-strict=false"]
    assert member.start(*flags, "--cert-file=root.crt", "--key-file=root.key", "--trusted-ca-file=ca.crt",
                        "--client-cert-auth", "--quota-backend-bytes=100000"), member.log()
    member.add_root()
    for user in ("guest", "writer", "deleted", "holder"):
        member.api("auth/user/add", {"name": user, "password": "p"})
    member.api("auth/role/add", {"name": "k"})
    member.api("auth/role/grant", {"name": "k", "perm": {"permType": "READWRITE", **KEY, "range_end": "bA=="}})
    member.api("auth/user/grant", {"user": "writer", "role": "k"})
    member.api("lease/grant", {"ID": 1, "TTL": 1000})
    member.api("kv/put", {"key": "azE=", "lease": 1})
    member.api("auth/enable", {})
    callers = [Caller(member, "no user", ANYBODY, EMPTY), Caller(member, "false token", ANYBODY, INVALID, "false.1"),
               Caller(member, "deleted user", ANYBODY, INVALID, member.login("deleted")),
               Caller(member, "certificate of no user", ANYBODY, certificate="stranger")]
    for user, level in (("guest", USER), ("writer", WRITER), ("root", ROOT)):
        callers += [Caller(member, "certificate of " + user, level, certificate=user),
                    Caller(member, user, level, token=member.login(user))]
    member.api("auth/user/delete", {"name": "deleted"}, **callers[-1].how)
    return member, callers


def check_side_effects(member, callers):
    """Refused calls raise no alarm, and those that older members would apply do not reach the log."""
    root = callers[-1].how
    large = {**KEY, "value": 200000 * "A"}
    for caller in callers:
        status, _ = member.ask("/config/local/log", {"Level": "INFO"}, method="PUT", **caller.how)
        assert status == (204 if caller.level >= USER else 401), caller.name
        if caller.level < WRITER:
            for name, request in (("Put", large), ("Txn", {"success": [{"request_put": large}]})):
                assert {*map(refusal_in, caller.answers(name, request))} == {caller.refusal}, (caller.name, name)
    before = member.api("maintenance/status", {}, **root)
    assert "errors" not in before, before
    for name, request, usual, _ in RULES:
        if name in ("Compact", "Alarm", "LeaseGrant", "LeaseRevoke") and usual != ANYBODY:
            list(callers[0].answers(name, request))
    assert member.api("maintenance/status", {}, **root)["raftIndex"] == before["raftIndex"]


def check_open_stream(member, root, strict):
    """A stream of renewals ends with its token or its user, unless --auth-strict is false."""
    requests = queue.Queue()
    holder = Caller(member, "holder", USER, token=member.login("holder"))
    call = holder.stream("LeaseKeepAlive", iter(requests.get, None))
    seen = []
    for change in ("get", "changepw", "delete"):
        member.api("auth/user/" + change, {"name": "holder", "password": "q"}, **root.how)
        requests.put({"ID": 9})
        seen.append(refusal_in(next_answer(call)))
    requests.put(None)
    assert seen == ([None, INVALID, INVALID] if strict else [None, None, None]), seen


def main():
    assert {rule[0] for rule in RULES} == set(METHODS), "each method needs a rule"
    wrong = []
    with cluster.Cluster(sys.argv[1], on_disk=False) as machine:
        authority = certificates.Authority(machine.directory, "ca")
        for name in ("stranger", "guest", "writer", "root"):
            authority.issue(name, "IP:127.0.0.1")
        for strict in (False, True):
            member, callers = prepare(machine, strict)
            check_side_effects(member, callers)
            check_open_stream(member, callers[-1], strict)
            for name, request, *least in RULES:
                for caller in callers:
                    want = None if caller.level >= least[strict] else caller.refusal
                    wrong += [f"strict={strict}: {name} {request} by {caller.name}: {text[:200]}; expected {want or 'no refusal'}"
                              for text in caller.answers(name, request) if refusal_in(text) != want]
            member.stop()
    print("\n".join(wrong))
    sys.exit(1 if wrong else 0)


if __name__ == "__main__":
    main()
