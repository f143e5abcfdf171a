"""`image add` stores exactly the server's file or fails, with nginx and with servers that misbehave."""

import ctypes
import gzip
import hashlib
import os
import random
import re
import socketserver
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import publishers
import pytest
from debian_mirror import CLONE_NEWNET
from serving import running
from test_image import files_of

from lab import wait_for

pytestmark = pytest.mark.full
LAB_NODES = 1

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
            server.times.append(time.monotonic())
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
        server.replies, server.asked, server.times = (first, whole, ranged), start.asked, start.times
        return f"http://127.0.0.1:{server.server_address[1]}/{name}"
    start.asked, start.times = [], []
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


def test_a_download_that_advances_with_each_connection_is_not_given_up(add, serve):
    done = add(serve(reply(200, OLD, 30_000), reply(500), lambda at: part(at, cut=30_000)))
    assert (done.returncode, done.stored, len(serve.asked)) == (0, sha256(OLD), 10), done


def test_a_checksum_lets_each_connection_go_to_another_mirror(add, serve):
    def ranged(at):
        count = len(serve.asked)
        return part(at, cut=CUT, ETag=f'"{count}"') if count % 2 else reply(302, Location=f"/mirror{count}/initrd")
    done = add(serve(reply(200, OLD, CUT, ETag=None), reply(500), ranged), "--checksum", hashlib.sha512(OLD).hexdigest())
    assert (done.returncode, done.stored) == (0, sha256(OLD)) and None not in serve.asked[1:], done


@pytest.mark.parametrize(("wanted", "code"), [(NEW, 0), (PAGE, 9)], ids=["new version", "wrong checksum"])
def test_parts_that_do_not_match_the_checksum_are_downloaded_once_more(add, serve, wanted, code):
    done = add(serve(reply(200, OLD, CUT), reply(200, NEW), lambda at: part(at, data=NEW)), "--checksum", sha256(wanted))
    assert (done.returncode, done.stored, serve.asked) == (code, None if code else sha256(NEW), [None, CUT, None]), done


@pytest.mark.parametrize("busy", [reply(429, Retry_After=2), reply(503, Date=DATE, Retry_After=DATE.replace(":00 ", ":02 "))],
                         ids=["seconds", "date"])
def test_the_next_request_waits_for_retry_after(add, serve, busy):
    done = add(serve(busy, reply(200, OLD)))
    assert done.stored == sha256(OLD) and serve.times[1] - serve.times[0] >= 2, done


def test_a_long_retry_after_ends_the_download_and_is_reported(add, serve):
    done = add(serve(reply(503, Retry_After=7200)))
    assert (done.returncode, len(serve.asked)) == (9, 1) and "try again in 2h" in done.stderr, done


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
        location /private/ {{ alias {top}/; auth_basic files; auth_basic_user_file {top}/users; }}
        location /onward/ {{ return 302 http://user:{password}@127.0.0.1:8090/private/missing; }}
        location /soft/ {{ error_page 404 =200 /listing/; return 404; }}
    }}
}}
"""
URL, PASSWORD = "http://127.0.0.1:8090", "hunter2"


@pytest.fixture
def top(node, tmp_path):
    """The directory that nginx serves."""
    top = tmp_path / "nginx"
    top.mkdir()
    (top / "conf").write_text(NGINX.format(top=top, password=PASSWORD))
    (top / "users").write_text(f"user:{{PLAIN}}{PASSWORD}\n")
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


def test_a_checksum_lets_the_next_run_continue_from_another_url(add, top):
    assert add(f"{URL}/plain/initrd", "--checksum", sha256(OLD), before=("prlimit", "--core=0", f"--fsize={CUT}")).stored is None
    done = add(f"{URL}/dated/initrd", "--checksum", sha256(OLD))
    assert (done.returncode, done.stored, last_status(top, 2)) == (0, sha256(OLD), "206"), done


# ---- checksums


@pytest.fixture
def lists(top):
    """Lists for the files initrd and vmlinuz, as the real tools write them."""
    publish(top / "vmlinuz", NEW, 1)
    subprocess.run(["sh", "-ec", "sha512sum -b vmlinuz initrd >SHA512SUMS; sha256sum --tag ./vmlinuz ./initrd >CHECKSUM; md5sum initrd >MD5SUMS; "
                    "openssl dgst -sha256 vmlinuz initrd >OPENSSL; sha256sum <initrd >initrd.sha256; sha256sum vmlinuz conf >OTHERS; "
                    "sed 's/$/\\r/' CHECKSUM >WINDOWS"], cwd=top, check=True)
    return top


def test_a_checksum_is_taken_as_it_is_published(add, node, lists):
    values = [f"sha256:{sha256(OLD).upper()}", hashlib.sha512(OLD).hexdigest(), f"{sha256(OLD)} *saved-as", (lists / "CHECKSUM").read_text(),
              f"{URL}/plain/SHA512SUMS", f"sha256:{URL}/plain/initrd.sha256", lists / "OPENSSL", lists / "WINDOWS"]
    for data, code in ((OLD, 0), (NEW, 9)):
        publish(lists / "initrd", data, 1)
        for value in values:
            done = add(f"{URL}/plain/initrd", "--checksum", value)
            assert (done.returncode, done.stored) == (code, sha256(OLD)), done
            assert node.pxectl("image", "push", "summed", lists / "initrd", "--checksum", value, check=False).returncode == code
            assert files_of(node, "summed") == {"initrd": sha256(OLD)}


def test_one_list_verifies_every_file(add, lists):
    words = (f"{URL}/plain/initrd", f"{URL}/plain/vmlinuz", "--sha256", f"{URL}/plain/CHECKSUM")
    assert add(*words).returncode == 0
    publish(lists / "vmlinuz", OLD, 2)
    assert add(*words).returncode == 9


def test_a_saved_file_may_be_any_entry_of_its_name(node, tmp_path):
    (tmp_path / "SUMS").write_text(f"{sha256(OLD)}  ./netboot/gtk/linux\n{sha256(NEW)}  ./netboot/linux\n{sha256(GZIP)}  ./initrd\n")
    for data, code in ((OLD, 0), (NEW, 0), (GZIP, 2)):
        (tmp_path / "linux").write_bytes(data)
        assert node.pxectl("image", "push", "saved", tmp_path / "linux", "--checksum", tmp_path / "SUMS", check=False).returncode == code


def test_an_unusable_checksum_stores_nothing_and_names_its_cause(add, node, lists):
    for value, code, cause in ((sha256(OLD)[1:], 2, "64 hexadecimal"), ("", 2, "neither"), (f"sha512:{sha256(OLD)}", 2, "neither"),
                               (lists / "MD5SUMS", 2, "another kind"), (lists / "OTHERS", 2, "no SHA-256 or SHA-512 for 'initrd'"),
                               (lists / "initrd", 2, "not text"), (f"{URL}/listing/", 2, "a web page"), (f"{URL}/plain/NONE", 6, "404")):
        done = add(f"{URL}/plain/initrd", "--checksum", value)
        assert (done.returncode, done.stored) == (code, None) and cause in done.stderr, done
    done = node.pxectl("image", "push", "tree", lists, "--checksum", lists / "CHECKSUM", check=False)
    assert done.returncode == 2 and "not a regular file" in done.stderr, done


# ---- passwords and proxies


def test_a_password_is_used_but_neither_shown_nor_stored(add, node, top, tmp_path):
    private = URL.replace("//", f"//user:{PASSWORD}@") + "/private"
    (tmp_path / "site.yaml").write_text(f"images:\n  - {{name: sited, from: '{private}/initrd'}}\n")
    runs = [(add(*words, "-o", "json"), code) for code, *words in (
        (6, f"{private}/missing"), (6, f"{URL}/onward/"), (9, f"{private}/initrd", "--checksum", sha256(NEW)),
        (6, f"{URL}/plain/initrd", "--checksum", f"{private}/missing"), (2, f"{URL}/plain/initrd", "--checksum", f"{private}/conf"),
        (9, private.replace("user", "nobody") + "/initrd"), (2, private.replace("user:", "user:a/b c#") + "/initrd"),
        (2, private.removeprefix("http://")), (2, private.replace("http", "ftp")), (0, f"{private}/initrd"))]
    assert [done.returncode for done, _ in runs] == [code for _, code in runs], runs
    others = [add(f"{private}/initrd", before=("prlimit", "--core=0", f"--fsize={CUT}")),
              *(node.pxectl(*words, check=False) for words in (("image", "push", "pushed", f"{private}/initrd"), ("export",),
                                                               ("validate", tmp_path / "site.yaml"), ("apply", tmp_path / "site.yaml")))]
    for done in [done for done, _ in runs] + others:
        assert PASSWORD not in done.stdout + done.stderr, done
    assert subprocess.run(["grep", "-rlaD", "skip", PASSWORD, node.dir, tmp_path / "pxectl"], check=False).returncode == 1


def test_ps_does_not_show_the_password(add, serve):
    shown = []

    def ranged(at):
        shown.append(subprocess.run(["ps", "-ww", "-o", "args", "-C", "pxectl"], capture_output=True, text=True, check=True).stdout)
        return part(at)
    url = serve(reply(200, OLD, CUT), None, ranged)
    assert add(url.replace("//", f"//user:{PASSWORD}@")).stored == sha256(OLD)
    assert url.replace("//", "//***@") in shown[0] and PASSWORD not in shown[0]


@pytest.fixture
def proxy(node, tmp_path):
    """The URL of a tinyproxy that requires a password, and refuses all hosts but 127.0.0.1 and all tunnels."""
    (tmp_path / "allowed").write_text("^127\\.0\\.0\\.1$\n")
    (tmp_path / "proxy.conf").write_text(f'Port 3128\nListen 127.0.0.1\nBasicAuth user {PASSWORD}\nConnectPort 0\nFilterDefaultDeny Yes\n'
                                         f'Filter "{tmp_path}/allowed"\n')
    with running(node, 3128, "tinyproxy", "-d", "-c", tmp_path / "proxy.conf"):
        yield f"http://user:{PASSWORD}@127.0.0.1:3128"


def test_the_proxy_applies_to_the_outside(add, top, proxy):
    def through(variable, value, url=URL, exempt=""):
        unset = ("http_proxy=", "https_proxy=", "HTTPS_PROXY=", "NO_PROXY=")
        done = add(f"{url}/plain/initrd", before=("env", *unset, f"no_proxy={exempt}", f"{variable}={value}"))
        assert PASSWORD not in done.stderr, done
        return done
    anonymous = "http://127.0.0.1:3128"
    for variable in ("http_proxy", "all_proxy"):
        assert "the proxy requires authentication" in through(variable, anonymous).stderr
        assert through(variable, proxy).returncode == through(variable, anonymous, exempt="127.0.0.1").returncode == 0
    assert "the proxy refused the connection with HTTP 403" in through("https_proxy", proxy, URL.replace("http", "https")).stderr
    assert "is not valid" in through("http_proxy", f"user:{PASSWORD}@127.0.0.1:port").stderr


def with_file(path, in_place_of):
    """The words before a command that is to see another file."""
    return ("unshare", "--mount", "sh", "-c", f'mount --bind "$0" {in_place_of} && exec "$@"', path)


def test_https_goes_through_a_tunnel_of_the_proxy(add, node, tmp_path):
    certificate, log = tmp_path / "certificate.pem", tmp_path / "proxy.log"
    node.exec("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=mirror", "-days", "1",
              "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", certificate, "-out", certificate)
    (tmp_path / "initrd").write_bytes(OLD)
    (tmp_path / "proxy.conf").write_text(f'Port 3129\nListen 127.0.0.1\nBasicAuth user {PASSWORD}\nConnectPort 8443\nLogFile "{log}"\n')
    with running(node, 3129, "tinyproxy", "-d", "-c", tmp_path / "proxy.conf"), \
            running(node, 8443, sys.executable, publishers.__file__, tmp_path, tmp_path / "log", "8443", certificate):
        done = add("https://127.0.0.1:8443/initrd", before=(*with_file(certificate, "/etc/ssl/certs/ca-certificates.crt"),
                                                            "env", "no_proxy=", "NO_PROXY=", f"https_proxy=http://user:{PASSWORD}@127.0.0.1:3129"))
    assert done.stored == sha256(OLD) and "CONNECT 127.0.0.1:8443" in log.read_text(), done


def test_the_proxy_never_applies_to_nodes(add, node, proxy, tmp_path):
    env = {**os.environ, "http_proxy": proxy, "all_proxy": proxy, "no_proxy": "", "NO_PROXY": "", "XDG_CACHE_HOME": str(tmp_path)}
    (tmp_path / "linux").write_bytes(OLD)
    node.pxectl("image", "push", "direct", tmp_path / "linux", env=env)
    node.pxectl("image", "pull", "direct", tmp_path / "pulled", env=env)
    node.pxectl("backup", "create", "--images", tmp_path / "backups", env=env)
    node.pxectl("image", "add", "copied", f"http://{node.ip}/direct/linux", env=env)
    assert (tmp_path / "pulled/linux").read_bytes() == OLD and files_of(node, "copied") == {"linux": sha256(OLD)}
    (tmp_path / "hosts").write_text(f"{node.ip} boot.example.test\n")
    by_name = add("http://boot.example.test/direct/linux",
                  before=(*with_file(tmp_path / "hosts", "/etc/hosts"), "env", "no_proxy=", "NO_PROXY=", f"http_proxy={proxy}"))
    assert by_name.stored == sha256(OLD), by_name


@pytest.mark.parametrize("scheme", ["http:", ""])
def test_a_redirect_to_the_name_of_a_node_avoids_the_proxy(add, node, proxy, serve, tmp_path, scheme):
    (tmp_path / "linux").write_bytes(OLD)
    node.pxectl("image", "push", "direct", tmp_path / "linux")
    (tmp_path / "hosts").write_text(f"{node.ip} boot.example.test\n")
    url = serve(reply(302, Location=f"{scheme}//boot.example.test/direct/linux"))
    done = add(url, before=(*with_file(tmp_path / "hosts", "/etc/hosts"), "env", "no_proxy=", "NO_PROXY=", f"http_proxy={proxy}"))
    assert done.stored == sha256(OLD), done
