"""The manual as HTML pages: read from file:// URLs by Chromium, in a namespace without a network."""

import html
import re
from urllib.parse import urljoin

import pytest
from browser import Browser
from conftest import ROOT

from lab import run, wait_for

pytestmark = pytest.mark.full

# What operators type, and the sections that must be among the first four results.
SEARCHES = {
    "ufw": {"requirements.html#ports-and-the-firewall"},
    "firewall": {"requirements.html#ports-and-the-firewall"},
    "static ip": {"addresses.html#reserve-an-address", "host-network.html#the-installed-systems-network"},
    "change ip": {"node-failures.html#change-the-ip-address-of-a-node", "addresses.html#change-or-remove-a-reservation"},
    "start over": {"node-failures.html#start-over-with-a-new-cluster"},
    "not serving": {"node-failures.html#a-node-is-not-serving"},
}


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    made = tmp_path_factory.mktemp("manual")
    run("mkdocs", "build", "-f", ROOT / "deploy/manual/mkdocs.yml", "-d", made, timeout=600)
    return made


def test_every_link_and_anchor_resolves(site):
    pages = {path.name: path.read_text() for path in site.glob("*.html")}
    targets = {path.name for path in site.iterdir()}
    targets.update(f"{name}#{anchor}" for name, text in pages.items() for anchor in re.findall(r' id="(.*?)"', text))
    links = {urljoin(name, link) for name, text in pages.items() for link in re.findall(r'(?:href(?!="(?:https|data):)|src)="(.*?)"', text)}
    assert links <= targets
    assert set(pages) - links <= {"search.html"}


def test_commands_and_tables_are_rendered_as_such(site):
    for source in (ROOT / "deploy/docs").glob("*.md"):
        page, markdown = (site / f"{source.stem}.html").read_text(), source.read_text()
        code = html.unescape("".join(re.findall(r"(?s)<pre>(.*?)</pre>", page)))
        assert [line for line in re.findall(r"(?m)^    +(\w+[$#] .*)", markdown) if line not in code] == [], source.name
        assert page.count("<table>") == len(re.findall(r"(?m)^(\|---|```mermaid)", markdown)), source.name
        assert page.count("<ol>") == len(re.findall(r"(?m)^1\. ", markdown)), source.name


def test_a_reader_navigates_and_searches(site, tmp_path):
    def leave(action):
        """Runs the action, and returns the title of the page to which it leads."""
        with browser.navigation():
            browser.js(action)
        wait_for("the next page", lambda: browser.js("document.readyState == 'complete'"))
        return browser.js("document.querySelector('h1').innerText")

    def click(selector):
        return leave(f"document.querySelector({selector!r}).click()")

    def search(words):
        leave(f"document.forms[0].q.value = {words!r}; document.forms[0].requestSubmit()")
        return browser.js("[...document.querySelectorAll('main a')].map((link) => link.getAttribute('href'))")

    with Browser(lambda *words: ["unshare", "--net", *words], tmp_path) as browser:
        browser.open((site / "index.html").as_uri())
        wait_for("the index", lambda: browser.js("!!document.querySelector('aside')"))
        assert click("nav a[href='layouts.html']") == "Choose a layout"
        assert click("nav a[href='two-servers.html']") == "Two servers"
        assert "troubleshooting.html#causes" in search("pxe-e53")
        assert "pxectl-rollout.html#rollout-resume" in search("--retry-failed")
        assert search("<b>no-such-word (") == []
        for words, sections in SEARCHES.items():
            assert sections <= set(search(words)[:4]), words
        search("replace card")
        assert click("main a") == "Replace a network card or a machine"
        assert browser.complaints == []
