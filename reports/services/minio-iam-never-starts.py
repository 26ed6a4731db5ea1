"""A TCP proxy from port 2379 to etcd on port 2479. With the argument `lose`, it drops the first Put of MinIO's IAM
format, and closes that connection. It passes on everything else."""

import asyncio
import sys

# The protobuf encoding of the Put's key, and the tag of its value. A Range of that key has no field with this tag.
PUT = b"\x0a\x16config/iam/format.json\x12"
losing = sys.argv[1:] == ["lose"]


async def forward(source: asyncio.StreamReader, target: asyncio.StreamWriter, is_request: bool) -> None:
    global losing
    recent = b""
    try:
        while data := await source.read(65536):
            recent = recent[-len(PUT):] + data
            if losing and is_request and PUT in recent:
                losing = False
                print("dropped the Put", flush=True)
                return
            target.write(data)
            await target.drain()
    finally:
        target.close()


async def serve(from_client: asyncio.StreamReader, to_client: asyncio.StreamWriter) -> None:
    from_etcd, to_etcd = await asyncio.open_connection("127.0.0.1", 2479)
    await asyncio.gather(forward(from_client, to_etcd, True), forward(from_etcd, to_client, False),
                         return_exceptions=True)


async def main() -> None:
    server = await asyncio.start_server(serve, "127.0.0.1", 2379)
    print("listening", flush=True)
    await server.serve_forever()


asyncio.run(main())
