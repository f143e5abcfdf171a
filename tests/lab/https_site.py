"""What the tests of booting by HTTPS share."""

import subprocess

from lab import wait_for


def enable(lab):
    """Turn HTTPS on, and wait until each node knows that all serve it."""
    lab.nodes[0].pxectl("cluster", "set", "https=on")
    wait_ready(lab)


def authority(lab, *options):
    """A file with the machine authority's certificate: PEM, or with "--esl" as firmware stores it."""
    node = lab.living()[0]
    path = lab.dir / f"machines{''.join(options)}"
    with path.open("wb") as file:
        subprocess.run(["ip", "netns", "exec", node.ns, node.bin / "ctl" / "pxectl", "--dir", node.conf, "cluster", "ca", "--machines", *options],
                       stdout=file, check=True)
    return path


def wait_ready(lab):
    """Until each node serves a first script, verified by the current authority, that names all nodes."""
    wait_for("the machine authority", lambda: lab.nodes[0].pxectl("cluster", "ca", "--machines", check=False).returncode == 0)
    pem = authority(lab)

    def is_ready(node):
        path = "/boot/02-00-00-00-00-01.ipxe"
        first = node.exec("curl", "-s", "--noproxy", "*", f"http://{node.ip}{path}?tls=try", check=False).stdout
        return (all(f"https://{other.ip}/" in first for other in lab.nodes) and
                node.exec("curl", "-sf", "--noproxy", "*", "--cacert", pem, f"https://{node.ip}{path}", check=False).returncode == 0)
    for node in lab.nodes:
        wait_for(f"{node.name} to send machines to HTTPS", lambda n=node: is_ready(n))


def transports(node, host):
    """By which transports the host's newest boot loaded each stage: {"kernel": {"HTTPS"}, ...}."""
    found = {}
    for step in node.json("boot", "history", host)["boots"][0]["steps"]:
        if step["kind"] in ("EVENT_TFTP_DONE", "EVENT_HTTP_DONE", "EVENT_SCRIPT"):
            transport = "TFTP" if "TFTP" in step["kind"] else "HTTPS" if step["text"].endswith(" by HTTPS") else "HTTP"
            found.setdefault(step["stage"].removeprefix("STAGE_").lower(), set()).add(transport)
    return found
