"""Starts and reads rollouts through the HTTP API."""

import json
from typing import Any

from lab import Lab, wait_for


class Rollouts:
    def __init__(self, lab: Lab) -> None:
        self.lab, self.node = lab, lab.nodes[0]
        self.node.pxectl("cluster", "set", "api=on")
        (lab.dir / "ca.pem").write_text(self.node.pxectl("cluster", "ca").stdout)
        self.token = self.node.pxectl("key", "add", "rollouts", "--role", "operator").stdout.split()[0]
        wait_for("the API", lambda: self.call(""))

    def call(self, path: str, *options: str) -> Any:
        """None if the node does not answer."""
        node = self.lab.living()[0]
        text = node.exec("curl", "-s", "--noproxy", "*", "--cacert", self.lab.dir / "ca.pem", "-H", f"Authorization: Bearer {self.token}", *options,
                         f"https://{node.ip}:7443/api/v1/rollouts{path}", check=False).stdout
        return json.loads(text) if text else None

    def request(self, hosts: list[str], profile: str, **options: Any) -> Any:
        return self.call("", "-d", json.dumps({"hosts": hosts, "options": {"profile": profile, **options}}))

    def start(self, hosts: list[str], profile: str, **options: Any) -> int:
        """Returns its number once the first host is armed."""
        reply = self.request(hosts, profile, **options)
        assert "rollout" in reply, reply
        number = int(reply["rollout"]["number"])
        wait_for("the first batch", lambda: self.states(number)[0] != "WAITING")
        self.lab.wait_equal()
        return number

    def show(self, number: int) -> Any:
        return wait_for("the rollout's table", lambda: "hosts" in (reply := self.call(f"/{number}?consistent=true") or {}) and reply)

    def states(self, number: int) -> list[str]:
        return [host["state"].removeprefix("ROLLOUT_HOST_") for host in self.show(number)["hosts"]]
