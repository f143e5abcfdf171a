"""`image add` stores exactly the server's file or fails, with nginx and with servers that misbehave."""

import ctypes
import gzip
import hashlib
import os
import random
import re
import socketserver
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from debian_mirror import CLONE_NEWNET
from serving import running
from test_image import files_of

from lab import wait_for

pytestmark = pytest.mark.full

SIZE, CUT = 300_000, 100_001
OLD, NEW = random.Random(1).randbytes(SIZE), random.Random(2).randbytes(SIZE)
GZIP, ZSTD = gzip.compress(OLD), subprocess.run("zstd", input=OLD, capture_output=True, check=True).stdout
PAGE = b"<!DOCTYPE html><title>Sign in</title>"
DATE = "Mon, 01 Jan 2024 10:00:00 GMT"


@pytest.fixture
def node(lab):
    lab.nodes[0].exec("ip", "link", "set", "lo", "up")
    return lab.nodes[0]


@pytest.fixture
def add(node, tmp_path):
    """Adds an image of this test's own. The result has `stored`, the SHA-256 of its file or None."""
    image = "i" + sha256(bytes(tmp_path))[:12]

    def run(url, *words, before=()):
        done = node.exec("env", f"XDG_CACHE_HOME={tmp_path}", "no_proxy=*", *before, node.bin / "ctl" / "pxectl", "--dir", node.conf,
                         "image", "add", image, url, *words, check=False)
        exists = node.pxectl("image", "show", image, check=False).returncode == 0
        done.stored = next(iter(files_of(node, image).values())) if exists else None
        return done
    return run


def sha256(data):
    return hashlib.sha256(data).hexdigest()


# ---- servers that misbehave


def reply(status, body=b"", cut=None, **fields):
    """A field that is None is left out."""
    fields = {"Connection": "close", "Content_Length": len(body), "ETag": '"old"', **fields}
    lines = "".join(f"{name.replace('_', '-')}: {value}\r\n" for name, value in fields.items() if value is not None)
    return f"HTTP/1.1 {status} X\r\n{lines}\r\n".encode() + body[:cut]


def part(first, end=SIZE, data=OLD, **fields):
    return reply(206, data[first:end], **{"Content_Range": f"bytes {first}-{min(end, len(data)) - 1}/{len(data)}", **fields})


def chunked(data, end=b"0\r\n\r\n"):
    return reply(200, b"%x\r\n%b\r\n%b" % (len(data), data, end), Content_Length=None, Transfer_Encoding="chunked")


@pytest.fixture
def serve(node):
    """serve(first, whole, ranged): the first response, later ones without a range, and a function of the range's first byte."""
    class Handler(socketserver.StreamRequestHandler):
        def handle(self):
            head = b"".join(iter(lambda: self.rfile.readline().strip(), b""))
            asked = re.search(rb"Range: bytes=(\d+)-", head)
            first, whole, ranged = server.replies
            server.asked.append(int(asked[1]) if asked else None)
            self.wfile.write(first if len(server.asked) == 1 else ranged(int(asked[1])) if asked else whole or first)

    def listen():  # a socket stays in the namespace of the thread that made it
        with open(f"/run/netns/{node.ns}") as namespace:
            assert ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) == 0
        return socketserver.TCPServer(("127.0.0.1", 0), Handler)
    with ThreadPoolExecutor(1) as thread:
        server = thread.submit(listen).result()
    server.handle_error = lambda *_: None  # the client may close first
    threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()

    def start(first, whole=None, ranged=None, name="initrd"):
        server.replies, server.asked = (first, whole, ranged), start.asked
        return f"http://127.0.0.1:{server.server_address[1]}/{name}"
    start.asked = []
    yield start
    server.shutdown()
    server.server_close()


@pytest.mark.parametrize("ranged", {
    "exact": part,
    "capped": lambda at: part(at, at + 9000),
    "aligned": lambda at: part(at - at % 4096),
    "from the start": lambda at: part(0),
    "no total": lambda at: part(at, Content_Range=f"bytes {at}-{SIZE - 1}/*"),
    "cut without a length": lambda at: part(at, Content_Length=None, cut=150_000),
}.items(), ids=lambda item: item[0])
def test_a_valid_range_continues_the_download(add, serve, ranged):
    done = add(serve(reply(200, OLD, CUT), reply(500), ranged[1]))
    assert (done.returncode, done.stored) == (0, sha256(OLD)), done
    assert serve.asked[:2] == [None, CUT] and None not in serve.asked[1:]


@pytest.mark.parametrize("ranged", {
    "gap": lambda at: part(at + 1),
    "no progress": lambda at: part(0, at),
    "If-Range ignored": lambda at: part(at, data=NEW, ETag='"new"'),
    "no validator": lambda at: part(at, data=NEW, ETag=None),
    "other length": lambda at: part(at, data=NEW[:-1]),
    "no Content-Range": lambda at: part(at, Content_Range=None),
    "contradicting length": lambda at: part(at, Content_Length=5),
    "too much": lambda at: part(at, Content_Length=None) + b"more",
    "coded": lambda at: part(at, Content_Encoding="gzip"),
    "part with 200": lambda at: reply(200, OLD[at:], Content_Range=f"bytes {at}-{SIZE - 1}/{SIZE}"),
    "416": lambda at: reply(416, Content_Range=f"bytes */{at}"),
    "whole": lambda at: reply(200, NEW),
    "whole and coded": lambda at: reply(200, gzip.compress(NEW), Content_Encoding="gzip"),
}.items(), ids=lambda item: item[0])
def test_any_other_response_to_a_range_starts_the_download_over(add, serve, ranged):
    done = add(serve(reply(200, OLD, CUT), reply(200, NEW), ranged[1]))
    assert (done.returncode, done.stored) == (0, sha256(NEW)), done


@pytest.mark.parametrize("first", {
    "no validator": reply(200, OLD, CUT, ETag=None),
    "weak ETag": reply(200, OLD, CUT, ETag='W/"old"'),
    "weak date": reply(200, OLD, CUT, ETag=None, Last_Modified=DATE, Date=DATE),
    "coded": reply(200, gzip.compress(OLD), CUT, Content_Encoding="gzip"),
    "no length": reply(200, OLD, CUT, ETag=None, Content_Length=None),
    "cut in the header": reply(200, ETag=None, Content_Length=None)[:-4],
    "busy": reply(429),
}.items(), ids=lambda item: item[0])
def test_a_part_without_a_strong_validator_is_not_continued(add, serve, first):
    done = add(serve(first[1], reply(200, NEW)))
    assert (done.returncode, done.stored, serve.asked) == (0, sha256(NEW), [None, None]), done


@pytest.mark.parametrize("first", {
    "no length": reply(200, OLD, CUT, Content_Length=None),
    "no last chunk": chunked(OLD[:CUT], b""),
    "unrequested range": part(0, CUT),
}.items(), ids=lambda item: item[0])
def test_a_response_that_only_looks_complete_is_continued(add, serve, first):
    done = add(serve(first[1], reply(500), part))
    assert (done.returncode, done.stored) == (0, sha256(OLD)), done


def test_a_body_without_a_length_is_confirmed_by_a_second_request_or_a_checksum(add, serve):
    url = serve(reply(200, OLD, ETag=None, Content_Length=None))
    assert add(url).stored == sha256(OLD) and len(serve.asked) == 2
    assert add(url, "--sha256", sha256(OLD)).returncode == 0 and len(serve.asked) == 3


def test_parts_of_different_redirect_targets_are_not_combined(add, serve):
    def ranged(at):
        return part(at, data=NEW) if len(serve.asked) > 2 else reply(302, Location="/other")
    done = add(serve(reply(200, OLD, CUT), reply(200, NEW), ranged))
    assert (done.returncode, done.stored) == (0, sha256(NEW)), done


@pytest.mark.parametrize("case", {
    **{f"HTTP {status}": reply(status, PAGE) for status in (202, 203, 204, 300, 302, 304, 401)},
    "another part": part(1),
    "without a valid Content-Range": reply(206, OLD),
    "invalid Content-Length": reply(200, OLD, content_length=CUT),
    "Content-Encoding": reply(200, OLD, Content_Encoding="br"),
    "gzip data is truncated": reply(200, gzip.compress(OLD)[:CUT], Content_Encoding="gzip"),
    "zstd data is truncated": reply(200, ZSTD[:-CUT], Content_Encoding="zstd"),
    "not compressed": reply(200, OLD, Content_Encoding="gzip"),
    "cannot be decoded": reply(200, gzip.compress(gzip.compress(OLD)), Content_Encoding="gzip", content_encoding="gzip"),
    "redirects": reply(302, Location="/initrd"),
}.items(), ids=lambda item: item[0])
def test_a_response_that_is_not_the_file_fails_without_a_retry(add, serve, case):
    done = add(serve(case[1]))
    assert done.returncode in (3, 9) and case[0] in done.stderr and done.stored is None, done
    assert len(serve.asked) == (11 if case[0] == "redirects" else 1)


@pytest.mark.parametrize(("name", "sent", "coding", "words", "stored"), [
    ("initrd", OLD, "aws-chunked", (), OLD),
    ("initrd", GZIP, "gzip, aws-chunked", (), OLD),
    ("initrd", GZIP + gzip.compress(NEW), "gzip", (), OLD + NEW),
    ("initrd", ZSTD, "zstd", (), OLD),
    ("initrd.zst", ZSTD, "zstd", (), ZSTD),
    ("initrd", GZIP, "gzip", ("--sha256", sha256(GZIP)), GZIP),
    ("initrd", GZIP, "gzip", ("--sha256", sha256(OLD)), OLD),
], ids=["no coding", "list", "two members", "zstd", "labelled", "checksum as sent", "checksum when decoded"])
def test_only_a_real_content_coding_is_removed(add, serve, name, sent, coding, words, stored):
    done = add(serve(reply(200, sent, Content_Encoding=coding), name=name), *words)
    assert (done.returncode, done.stored) == (0, sha256(stored)), done


def test_a_transfer_encoding_of_identity_is_accepted_with_a_length(add, serve):
    assert add(serve(reply(200, OLD, Transfer_Encoding="identity"))).stored == sha256(OLD)


# ---- nginx

NGINX = """
daemon off; master_process off; user root; pid {top}/pid;
events {{}}
http {{
    client_body_temp_path {top}; proxy_temp_path {top}; fastcgi_temp_path {top}; uwsgi_temp_path {top}; scgi_temp_path {top};
    log_format short '$status'; access_log {top}/log short;
    server {{
        listen 127.0.0.1:8090;
        location /plain/ {{ alias {top}/; }}
        location /dated/ {{ alias {top}/; etag off; }}
        location /whole/ {{ alias {top}/; max_ranges 0; }}
        location /gzip/ {{ alias {top}/; gzip on; gzip_types *; }}
        location /moved/ {{ return 302 /plain/initrd?signature=$request_id; }}
        location /always/ {{ alias {top}/; gzip_static always; }}
        location /labelled/ {{ alias {top}/; add_header Content-Encoding gzip; }}
        location /listing/ {{ alias {top}/; autoindex on; }}
        location /soft/ {{ error_page 404 =200 /listing/; return 404; }}
    }}
}}
"""
URL = "http://127.0.0.1:8090"


@pytest.fixture
def top(node, tmp_path):
    """The directory that nginx serves."""
    top = tmp_path / "nginx"
    top.mkdir()
    (top / "conf").write_text(NGINX.format(top=top))
    publish(top / "initrd", OLD, 1)
    with running(node, 8090, "nginx", "-e", top / "errors", "-c", top / "conf"):
        yield top


def publish(path, data, day):
    path.write_bytes(data)
    os.utime(path, (day * 86400, day * 86400))


def last_status(top, count):
    """nginx logs a request after its response."""
    def statuses():
        return [line for line in (top / "log").read_text().split() if line != "302"]
    wait_for("the access log", lambda: len(statuses()) >= count)
    return statuses()[-1]


@pytest.mark.parametrize(("place", "is_changed", "status"), [
    ("plain", False, "206"), ("dated", False, "206"), ("gzip", False, "206"), ("moved", False, "206"), ("whole", False, "200"),
    ("plain", True, "200"), ("dated", True, "200")])
def test_the_next_run_resumes_from_nginx_only_the_same_file(add, top, place, is_changed, status):
    done = add(f"{URL}/{place}/initrd", before=("prlimit", "--core=0", f"--fsize={CUT}"))
    assert done.returncode != 0 and done.stored is None, done
    if is_changed:
        publish(top / "initrd", NEW, 2)
    done = add(f"{URL}/{place}/initrd")
    assert (done.returncode, done.stored, last_status(top, 2)) == (0, sha256(NEW if is_changed else OLD), status), done


@pytest.mark.parametrize(("data", "status"), [(OLD, "206"), (NEW, "200")], ids=["same", "changed"])
def test_a_complete_file_in_the_cache_is_validated_by_nginx(add, top, data, status):
    assert add(f"{URL}/plain/initrd", "--disk", before=("env", "TMPDIR=/nonexistent")).returncode == 9
    if data != OLD:
        publish(top / "initrd", data, 2)
    done = add(f"{URL}/plain/initrd")
    assert (done.returncode, done.stored, last_status(top, 2)) == (0, sha256(data), status), done


def test_a_content_coding_is_removed_and_a_gz_file_stays_compressed(add, top):
    packed = gzip.compress(OLD)
    publish(top / "initrd.gz", packed, 1)
    publish(top / "initrd.gz.gz", gzip.compress(packed), 1)
    for path, data in (("always/initrd", OLD), ("labelled/initrd.gz", packed), ("always/initrd.gz", packed)):
        done = add(f"{URL}/{path}")
        assert (done.returncode, done.stored) == (0, sha256(data)), (path, done)


def test_a_page_or_an_empty_file_from_nginx_needs_a_confirmation(add, top):
    assert add(f"{URL}/plain/initrd").returncode == 0
    publish(top / "initrd", b"", 2)
    for path, what in (("soft/initrd", "a web page"), ("listing/", "a web page"), ("plain/initrd", "empty")):
        done = add(f"{URL}/{path}")
        assert (done.returncode, done.stored) == (2, sha256(OLD)) and f"is {what}" in done.stderr, done
    assert add(f"{URL}/plain/initrd", "--yes").stored == sha256(b"")


def test_a_checksum_confirms_a_page(add, top):
    assert add(f"{URL}/plain/initrd").returncode == 0
    publish(top / "initrd", PAGE, 2)
    assert add(f"{URL}/plain/initrd", "--sha256", sha256(PAGE)).stored == sha256(PAGE)
