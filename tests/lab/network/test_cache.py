"""nginx as a cache in front of a node: on port 81 it only follows the headers, and on port 82 it is told to keep everything."""

import re

import pytest

from lab import run, spawn, wait_for

NGINX = """
daemon off; master_process off; user root; pid {dir}/pid; events {{}}
http {{
  access_log off; proxy_cache_path {dir}/cache keys_zone=images:1m; proxy_cache images; proxy_cache_key $server_port$request_uri;
  client_body_temp_path {dir}/t; proxy_temp_path {dir}/t; fastcgi_temp_path {dir}/t; uwsgi_temp_path {dir}/t; scgi_temp_path {dir}/t;
  add_header X-Cache $upstream_cache_status always;
  server {{ listen 81; location / {{ proxy_pass http://{node}; }} }}
  server {{ listen 82; location / {{ proxy_pass http://{node}; proxy_cache_valid any 1d; }} }}
}}
"""


@pytest.fixture(scope="module")
def cache(lab, tmp_path_factory):
    """Its address. The server ends with the lab's namespaces."""
    ip, folder = lab.add_numbered_host("cache", 2), tmp_path_factory.mktemp("nginx")
    inside = ["ip", "netns", "exec", f"{lab.name}-cache"]
    (folder / "conf").write_text(NGINX.format(dir=folder, node=lab.nodes[0].ip))
    spawn([*inside, "nginx", "-e", "stderr", "-c", str(folder / "conf")])
    wait_for("nginx", lambda: run(*inside, "ss", "-Hltn", "sport = 82").stdout)
    return ip


@pytest.mark.full
@pytest.mark.parametrize("port", [81, 82])
def test_a_cache_keeps_versioned_files_and_nothing_else(lab, cache, client, tmp_path, port):
    node, name = lab.nodes[0], f"os{port}"

    def fetch(path):
        done = client.run("curl", "-s", "--noproxy", "*", "-w", " %header{x-cache}", f"http://{cache}:{port}/{path}")
        body, _, status = done.stdout.rpartition(" ")
        return body, status

    def push(text, *files):
        for file in files:
            (tmp_path / file).write_text(text)
        node.pxectl("image", "push", name, tmp_path)

    push("old", "kernel", "answers")
    node.pxectl("profile", "add", name, "--image", name, "--kernel", "kernel", "--template", f"answers={tmp_path}/answers")
    node.pxectl("host", "add", client.name, "--mac", client.mac, "--profile", name)
    assert client.udhcpc()
    script = f"boot/{client.mac}.ipxe"
    versioned = re.search(rf"{name}@\w+/kernel", fetch(script)[0])[0]
    assert [fetch(versioned), fetch(versioned)] == [("old", "MISS"), ("old", "HIT")]
    for path in (f"{name}/kernel", f"t/{client.mac}/answers"):
        assert [fetch(path), fetch(path)] == [("old", "MISS")] * 2
    assert fetch(f"{name}/later")[1] == "MISS"
    push("new", "kernel", "later")
    assert fetch(f"{name}/kernel")[0] == fetch(f"{name}/later")[0] == "new"
    assert versioned not in fetch(script)[0] and fetch(versioned) == ("old", "HIT")
