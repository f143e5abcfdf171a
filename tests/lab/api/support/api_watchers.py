#!/usr/bin/env python3
"""Many watchers of the HTTP API at once, each on its own connection.

usage: api_watchers.py IP CA_FILE TOKEN_FILE COUNT MARKER SOURCE...

Prints `watching N refused M` once all have an answer, waits until each that watches was told of MARKER, and prints `told N`."""

import asyncio
import ssl
import sys


async def watch(ip: str, context: ssl.SSLContext, token: str, source: str, marker: bytes, answered: "asyncio.Queue[int]") -> None:
    reader, writer = await asyncio.open_connection(ip, 7443, ssl=context, server_hostname=ip, local_addr=(source, 0))
    writer.write(f"GET /api/v1/events HTTP/1.1\r\nHost: {ip}\r\nAuthorization: Bearer {token}\r\n\r\n".encode())
    status = int((await reader.readline()).split()[1])
    await answered.put(status)
    held = b""
    while status == 200 and marker not in held:
        part = await reader.read(65536)
        if not part:
            sys.exit("a connection ended before its time")
        held = held[-len(marker):] + part
    writer.close()


async def main() -> None:
    ip, ca, token_file, count, marker, *sources = sys.argv[1:]
    context = ssl.create_default_context(cafile=ca)
    with open(token_file, encoding="ascii") as file:
        token = file.read().split()[-1]
    answered: "asyncio.Queue[int]" = asyncio.Queue()
    tasks = []
    for number in range(int(count)):
        tasks.append(asyncio.create_task(watch(ip, context, token, sources[number % len(sources)], marker.encode(), answered)))
        if number % 20 == 19:
            await asyncio.sleep(0.05)  # as they come, not all in one moment
    statuses = [await answered.get() for _ in tasks]
    print(f"watching {statuses.count(200)} refused {statuses.count(503)}", flush=True)
    await asyncio.gather(*tasks)
    print(f"told {statuses.count(200)}", flush=True)


asyncio.run(main())
