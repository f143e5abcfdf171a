"""Load for a lab's HTTPS server that costs the client almost nothing. Run it in a client's namespace; it prints one JSON object.

usage: tls_load.py handshakes CONNECTIONS IP...
           Keeps so many handshakes open at each address until its standard input ends. Each waits for the server's signature and leaves.
       tls_load.py download IP PATH CONNECTIONS REQUESTS CIPHER
           Each connection pipelines so many requests. The kernel discards the replies undecrypted. CIPHER: OpenSSL's name of a TLS 1.2 or 1.3 suite.
"""

import contextlib
import json
import selectors
import socket
import ssl
import sys
import time


def new_context():
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


def client_hello():
    context, outgoing = new_context(), ssl.MemoryBIO()
    context.maximum_version = ssl.TLSVersion.TLSv1_2  # the server must sign at once; in TLS 1.3 it could ask for another hello
    with contextlib.suppress(ssl.SSLWantReadError):
        context.wrap_bio(ssl.MemoryBIO(), outgoing).do_handshake()
    return outgoing.read()


def handshakes(connections, ips):
    hello, selector, answered, began = client_hello(), selectors.DefaultSelector(), 0, time.monotonic()

    def start(ip):
        connection = socket.create_connection((ip, 443))
        connection.sendall(hello)
        selector.register(connection, selectors.EVENT_READ, ip)
    for ip in ips * connections:
        start(ip)
    selector.register(sys.stdin, selectors.EVENT_READ)
    print("started", file=sys.stderr, flush=True)
    while True:
        for key, _ in selector.select():
            if key.fileobj is sys.stdin:
                return {"handshakes": answered, "seconds": time.monotonic() - began}
            selector.unregister(key.fileobj)
            with key.fileobj, contextlib.suppress(ConnectionError):
                answered += key.fileobj.recv(65536).startswith(b"\x16")
            start(key.data)


def download(ip, path, connections, requests, cipher):
    context, selector, nowhere, received = new_context(), selectors.DefaultSelector(), bytearray(1 << 20), 0
    if not cipher.startswith("TLS_"):
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        context.set_ciphers(cipher)
    sessions = [context.wrap_socket(socket.create_connection((ip, 443))) for _ in range(connections)]
    request = f"GET {path} HTTP/1.1\r\nHost: {ip}\r\n"
    began = time.monotonic()
    for session in sessions:
        assert session.cipher()[0] == cipher, session.cipher()
        session.sendall((f"{request}\r\n" * (requests - 1) + f"{request}Connection: close\r\n\r\n").encode())
        selector.register(socket.socket(fileno=session.detach()), selectors.EVENT_READ)
    while selector.get_map():
        for key, _ in selector.select():
            got = key.fileobj.recv_into(nowhere, len(nowhere), socket.MSG_TRUNC)
            received += got
            if got == 0:
                selector.unregister(key.fileobj).fileobj.close()
    return {"bytes": received, "seconds": time.monotonic() - began}


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["handshakes", count, *addresses]:
            print(json.dumps(handshakes(int(count), addresses)))
        case ["download", address, target, count, each, suite]:
            print(json.dumps(download(address, target, int(count), int(each), suite)))
        case _:
            sys.exit(__doc__)
