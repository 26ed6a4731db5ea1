#!/usr/bin/python3
"""Does the same as differential.py, with gRPC instead of the JSON API. Needs Debian's python3-grpcio.

    differential_grpc.py SERVER [SEED [REQUESTS]]
"""

import json
import os
import queue
import re
import subprocess
import tempfile
import threading

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

import differential

CORE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../core")
PROTOS = ["mvcc", "auth", "rpc", "lock", "election"]
ROUTE = re.compile(r'\{"/(\S+)", &(\w+)__descriptor, "(\w+)"\}')


def _descriptors():
    """Returns the descriptors of all messages and services."""
    pool = descriptor_pool.DescriptorPool()
    with tempfile.NamedTemporaryFile() as file:
        subprocess.run(["protoc-c", "--proto_path", CORE, "--include_imports", "--descriptor_set_out", file.name,
                        *(f"{CORE}/pb/{name}.proto" for name in PROTOS)], check=True)
        files = descriptor_pb2.FileDescriptorSet.FromString(file.read()).file
    services = {}
    for description in files:
        pool.Add(description)
        for service in description.service:
            name = f"{description.package}.{service.name}"
            services[name.lower().replace(".", "__")] = pool.FindServiceByName(name)
    return services


def _methods():
    """Returns {path in the JSON API: descriptor of the method}."""
    services = _descriptors()
    with open(os.path.join(CORE, "server/http/gateway_routes.c"), encoding="utf-8") as file:
        return {path: services[service].methods_by_name[method] for path, service, method in ROUTE.findall(file.read())
                if method != "Downgrade"}  # rpc.proto lacks it


def as_json(message):
    return json_format.MessageToJson(message, preserving_proto_field_name=True, indent=None)


class Caller:
    """A gRPC connection to one server."""

    def __init__(self, port):
        self.channel = grpc.insecure_channel(f"127.0.0.1:{port}")
        self.methods = _methods()

    def call(self, path, body, token, seconds):
        """Starts a call, with one message if the method takes a stream. Returns a function that waits for the first
        answer."""
        name, request, *functions = self._method(path)
        request = json_format.Parse(body, request())
        options = {"timeout": seconds, "metadata": self._metadata(token)}
        if path == "lease/keepalive":
            return self.channel.stream_stream(name, *functions)(iter([request]), **options).__next__
        return self.channel.unary_unary(name, *functions).future(request, **options).result

    def stream(self, path, messages, token):
        """Starts a call that sends the messages. Returns the call, which yields the answers."""
        name, request, *functions = self._method(path)
        requests = (json_format.ParseDict(message, request()) for message in messages)
        return self.channel.stream_stream(name, *functions)(requests, metadata=self._metadata(token))

    def _method(self, path):
        """Returns the name of a method, the class of its requests, and functions that pack a request and unpack an
        answer."""
        method = self.methods[path]
        request, answer = map(message_factory.MessageFactory().GetPrototype, (method.input_type, method.output_type))
        name = f"/{method.containing_service.full_name}/{method.name}"
        return name, request, request.SerializeToString, answer.FromString

    @staticmethod
    def _metadata(token):
        return [("token", token)] if token is not None else None

    @staticmethod
    def wait(answer):
        """Returns the status code and the answer in the form of the JSON API."""
        try:
            return 0, as_json(answer())
        except grpc.RpcError as error:
            return error.code().value[0], json.dumps({"message": error.details()})


class WatchStream:
    """A stream of watches. A thread reads it, because a call has no limit for a single answer."""

    def __init__(self, caller, requests, token):
        self.requests = queue.Queue()  # None: the client sends no more
        for request in requests:
            self.requests.put(request)
        self.answers = queue.Queue()
        self.watch = caller.stream("watch", iter(self.requests.get, None), token)
        threading.Thread(target=self._receive, daemon=True).start()

    def _receive(self):
        try:
            for answer in self.watch:
                self.answers.put(as_json(answer))
        except grpc.RpcError as error:
            self.answers.put(json.dumps({"error": error.details()}))

    def close(self):
        self.requests.put(None)
        self.watch.cancel()

    def read(self, seconds):
        """Returns the watch responses that arrive within `seconds`, as text."""
        try:
            return [self.answers.get(timeout=seconds)]
        except queue.Empty:
            return []


class Side(differential.Side):
    """A member that gets the requests as gRPC calls."""

    def connect(self):
        self.caller = Caller(self.port)

    def send(self, path, body, user):
        body = self.fill(body)
        candidate = path in differential.CANDIDATES and json.loads(body)["lease"] % 2 == 1
        self.asked = self.caller.call(path, body, self.token(user), 1 if candidate else 30)

    def token(self, user):
        return self.tokens.get(user, "none") if user is not None else None

    def watch(self, requests, user):
        return WatchStream(self.caller, requests, self.token(user))

    def receive(self):
        code, text = self.caller.wait(self.asked)
        if "deadline exceeded" in text.lower():  # the client or the server notices it first
            text = '{"message": "context deadline exceeded"}'
        return "HTTP/2 200 " if code == 0 else f"gRPC status {code}", text, []


if __name__ == "__main__":
    differential.main(Side)
