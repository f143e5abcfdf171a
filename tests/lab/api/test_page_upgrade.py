"""The web page of this tree after a failover to a node of the previous release."""

import pytest
from page_user import User
from previous_release import PREVIOUS, cluster_of, needs_previous
from test_page import answers, browser  # noqa: F401 (a fixture)

from lab import PREFIX, wait_for

pytestmark = [pytest.mark.full, needs_previous]


@pytest.fixture(scope="module")
def lab():
    with cluster_of(PREVIOUS, old_nodes=2, new_nodes=1) as lab:
        yield lab


@pytest.fixture
def client(lab):
    client = lab.client("laptop", "52:54:00:7a:ff:01")
    client.run("ip", "address", "add", f"{PREFIX}.99/24", "dev", "eth0")
    return client


def test_the_page_lists_and_changes_hosts_through_the_older_node(lab, client, browser):  # noqa: F811
    old, new, user = lab.nodes[0], lab.nodes[2], User(browser)
    old.pxectl("cluster", "set", "api=on")
    for number in (2, 10):
        old.pxectl("host", "add", f"n{number}", "--mac", f"52:54:00:7a:00:{number:02}")
    token = old.pxectl("key", "add", "night", "--role", "operator").stdout.split()[0]
    wait_for("the page on all nodes", lambda: all(answers(client, node) for node in lab.nodes))
    user.sign_in(new, token)
    user.visit("#machines?name=n2")
    assert user.listed() == ["n2"]
    new.kill()
    user.visit("#machines?name=n10")
    user.click("n10")
    user.click("Lock…")
    user.click("Lock n10")
    user.finished("Lock n10")
    assert old.json("host", "show", "n10")["locked"]
    new.start()
    lab.wait_serving()
