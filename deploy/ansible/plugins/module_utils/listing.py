"""Reads all resolved hosts of a cluster, page by page and from whichever node responds."""

from __future__ import annotations

from collections.abc import Callable
from functools import lru_cache
from urllib.parse import urlencode

from ansible_collections.pxecluster.pxe.plugins.module_utils.cluster import READ_TRIES, Cluster, Object, Unreached  # type: ignore

PAGE_HOSTS = 2000


class Listing(Cluster):
    is_stale = False

    def read(self, convert: Callable[[str], str], allow_stale: bool) -> list[Object]:
        """All hosts in the order of names. `vars` is a dict, and hosts share its equal texts, which `convert` has made."""
        shared = lru_cache(maxsize=None)(convert)
        hosts: dict[str, Object] = {}
        revisions = set()

        def request(**query: str | int) -> list[Object]:
            answer, _ = self.ask("GET", "/resolved-hosts?" + urlencode({"consistent": int(not allow_stale), **query}))
            self.is_stale = self.is_stale or answer["stale"]
            revisions.add(answer["revision"])
            return list(answer["hosts"])

        def add_page(after: str) -> str:
            """Returns the last name, or "" at the end of the list."""
            page = request(after=after, limit=PAGE_HOSTS)
            for host in page:
                hosts[host["name"]] = {**host, "vars": {shared(var["name"]): shared(var["value"]) for var in host["vars"]}}
            return page[-1]["name"] if page else ""

        last = add_page("")
        while last:
            last = add_page(last)
        if len(revisions) == 1:
            return list(hosts.values())
        # A host that was renamed between two pages is missing, or listed twice. One response has the names of one moment.
        for _ in range(READ_TRIES):
            names = [host["name"] for host in request(brief=1)]
            for before, name in zip(["", *names], names):
                if name not in hosts:
                    add_page(before)
                if name not in hosts:
                    break
            else:
                return [hosts[name] for name in names]
        raise Unreached("hosts keep being renamed or removed while they are listed")
