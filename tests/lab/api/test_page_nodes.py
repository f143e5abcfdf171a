"""What the web page says about nodes and service addresses while they move and fail."""

from types import SimpleNamespace

import pytest
from page_user import User
from test_page import answers, browser, tokens  # noqa: F401 (fixtures)

from lab import wait_for

pytestmark = pytest.mark.full

SERVICE = ["10.77.0.51", "10.77.0.52", "10.77.0.53"]


def admit_only(client, *addresses):
    """The browser reaches the page only there."""
    rule = f"ip daddr != {{ {', '.join(addresses)} }} tcp dport 7443 reject with tcp reset"
    client.run("nft", f"flush ruleset; table ip page {{ chain out {{ type filter hook output priority 0; {rule}; }}; }}")


def test_the_page_follows_a_drain_a_lost_address_and_the_death_of_two_nodes(healthy, client, tokens, browser):  # noqa: F811
    first, user, address = healthy.nodes[0], User(browser), SimpleNamespace(ip=SERVICE[0])
    nodes = {node.name: node for node in healthy.nodes}
    first.pxectl("cluster", "set", f"service={','.join(SERVICE)}")
    token = first.pxectl("key", "add", "chief", "--role", "admin").stdout.split()[0]
    healthy.wait_equal()
    wait_for("an address on each node", lambda: {one["holder"] for one in first.status()["service"] if one["taken"]} == set(nodes))
    wait_for("the page at the service address", lambda: answers(client, address))
    admit_only(client, address.ip)
    user.sign_in(address, token)
    user.sees("lab is healthy. All 3 nodes are serving.")

    owner = browser.js("talk.name")
    first.pxectl("node", "drain", owner)
    text = user.sees("lab is healthy. 2 of 3 nodes are serving.", f"The address {address.ip} moved from {owner} to ")
    assert "stopped responding" not in text and "was lost" not in text

    # The service address stays out of reach, so only the page itself can find another node.
    admit_only(client, *(node.ip for node in healthy.nodes))
    user.sees(f"The connection to {address.ip} was lost")
    survivor = nodes[browser.js("talk.name")]
    assert browser.js("talk.base") == f"https://{survivor.ip}:7443"
    user.click(owner)
    user.click("Undrain…")
    user.click("Undrain")
    user.finished(f"{owner} is no longer drained")
    user.click("Close")
    user.sees("All 3 nodes are serving.")
    wait_for("an address on each node", lambda: {one["holder"] for one in first.status()["service"] if one["taken"]} == set(nodes))

    user.click("#subnets")
    dead = [node for node in healthy.nodes if node is not survivor]
    for node in dead:
        node.kill()
    user.sees("lab has no quorum", *(f"node {node.name} is down" for node in dead), *(f"{ip} on {survivor.name}" for ip in SERVICE))
    user.picture("dead-nodes")
    user.click("Open the overview")
    text = user.sees("no leader", *(f"{ip} on {survivor.name}" for ip in SERVICE))
    assert not [ip for ip in SERVICE for node in dead if f"{ip} on {node.name}" in text]
    user.picture("no-quorum")
