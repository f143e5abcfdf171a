"""What the modules share: questions to the HTTP API of a cluster, and objects that are to be as a task says."""

from __future__ import annotations

import json
import os
import re
import ssl
import time
import uuid
from http.client import HTTPException
from ipaddress import ip_address, ip_interface, ip_network
from typing import Any
from urllib.error import HTTPError, URLError
from urllib.parse import quote

from ansible.module_utils.basic import AnsibleModule, env_fallback  # type: ignore
from ansible.module_utils.urls import open_url  # type: ignore
from ansible_collections.pxecluster.pxe.plugins.module_utils.form import as_form, spec_of  # type: ignore
from ansible_collections.pxecluster.pxe.plugins.module_utils.values import load  # type: ignore

Object = dict[str, Any]

CONNECTION: Object = {
    "api_url": {"type": "list", "elements": "str", "required": True, "fallback": (env_fallback, ["PXE_API_URL"])},
    "token": {"type": "str", "required": True, "no_log": True, "fallback": (env_fallback, ["PXE_API_TOKEN"])},
    "ca_path": {"type": "path", "fallback": (env_fallback, ["PXE_API_CA"])},
    "timeout": {"type": "int", "default": 30},
}
CONSENT: Object = {"confirm": {"type": "bool", "default": False}}
STATE: Object = {"type": "str", "choices": ["present", "absent"], "default": "present"}
READ_TRIES = 5  # while others change the object, too


class Refused(Exception):
    """By the cluster, in its words."""

    def __init__(self, status: int, answer: Object) -> None:
        super().__init__(answer.get("error", f"HTTP status {status}"))
        self.status = status
        self.details = {name: answer[name] for name in ("code", "flaws", "harms") if name in answer}


class Unreached(Exception):
    """No node answered, or none could."""


class Cluster:
    """Any of its nodes, by the connection that a module was given."""

    def __init__(self, urls: list[str], token: str, ca_path: str | None, timeout: int, confirm: bool = False) -> None:
        self.urls = [url.rstrip("/").removesuffix("/api/v1") + "/api/v1" for url in urls]
        self.token = token.strip()  # one that was read from a file ends with a line break
        self.ca_path = ca_path
        self.timeout = timeout
        self.confirm = confirm  # the harms of changes are accepted
        self.warnings: list[str] = []  # of the changes that were applied

    def ask(self, method: str, path: str, body: Object | None = None, etag: str = "") -> tuple[Object, str]:
        """The answer and its ETag. A change has one id at all nodes and in all tries, so it is made once."""
        if not re.fullmatch(r"[ -~]*", self.token):  # Python's own error would quote the token
            raise Refused(0, {"error": "the token has a line break or another invalid character; give only the line that `pxectl key add` printed"})
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        if method != "GET":
            headers["Idempotency-Key"] = str(uuid.uuid4())
        if self.confirm and method != "GET" and not path.startswith("/parse/"):
            path += "?yes=true"
        if etag:
            headers["If-Match"] = etag
        data = None if body is None else json.dumps(body)
        until = time.monotonic() + self.timeout
        while True:
            why = []
            for url in self.urls:
                try:
                    answer, new_etag = self.ask_node(method, url + path, data, headers)
                except Unreached as error:
                    why.append(f"{url}: {error}")
                    continue
                self.urls.sort(key=lambda other: other != url)  # the next request does not wait for a dead node again
                if method != "GET":
                    self.warnings += answer.get("warnings", [])
                return answer, new_etag
            if time.monotonic() >= until:
                # An earlier attempt may have reached a node, whatever the last ones report.
                raise Unreached("; ".join(why) + ("" if method == "GET" else ". The change may or may not have been applied"))
            time.sleep(1)

    def ask_node(self, method: str, url: str, data: str | None, headers: dict[str, str]) -> tuple[Object, str]:
        try:
            with open_url(url, method=method, data=data, headers=headers, ca_path=self.ca_path, timeout=min(self.timeout, 10),
                          use_netrc=False) as answer:
                return json.loads(answer.read()), answer.headers.get("ETag", "")
        except HTTPError as error:
            refused = Refused(error.code, read_refusal(error))
            if error.code in (503, 504):  # another node may know more
                raise Unreached(str(refused)) from error
            raise refused from error
        except (OSError, HTTPException, ValueError) as error:
            why = error.reason if isinstance(error, URLError) else error
            if isinstance(why, ssl.SSLCertVerificationError):
                raise Refused(0, {"error": f"{url}: {why.verify_message}; set ca_path to the output of `pxectl cluster ca`"}) from error
            if isinstance(why, ssl.SSLError) and why.reason == "NO_CERTIFICATE_OR_CRL_FOUND":
                raise Refused(0, {"error": f"ca_path: {self.ca_path} has no certificate; save the output of `pxectl cluster ca` there"}) from error
            raise Unreached(str(why) + ("" if url.startswith("https://") else " (the URL must begin with https://)")) from error

    def find(self, path: str, key: str, name: str) -> Object | None:
        """One of a list, with all that was changed before."""
        try:
            answer, _ = self.ask("GET", f"{path}?consistent=true&name={quote(name, safe='')}")
        except Refused as error:
            if error.status == 404:
                return None
            raise
        listed = next(value for value in answer.values() if isinstance(value, list))
        return next((found for found in listed if found[key] == name), None)


def read_refusal(error: HTTPError) -> Object:
    try:
        answer = json.loads(error.read())
    except (OSError, HTTPException, ValueError):
        return {}
    return answer if isinstance(answer, dict) else {}


def run(module: AnsibleModule, work: Any) -> None:
    """End the module with what work(cluster) returns, or with why it was refused."""
    values = module.params
    if values["ca_path"] and not os.path.isfile(values["ca_path"]):
        module.fail_json(msg=f"ca_path: {values['ca_path']} does not exist; save the output of `pxectl cluster ca` there")
    cluster = Cluster(values["api_url"], values["token"], values["ca_path"], values["timeout"], values["confirm"])
    try:
        outcome = work(cluster)
        for warning in cluster.warnings:
            module.warn(warning)
        (module.fail_json if outcome.get("failed") else module.exit_json)(**outcome)
    except Refused as error:
        module.fail_json(msg=str(error), **error.details)
    except Unreached as error:
        module.fail_json(msg=f"no node completed the request within {values['timeout']} s: {error}")


def result(before: Object | None, after: Object | None) -> Object:
    """What a module returns. What is empty is left out: the API tells every field."""
    old, new = ({name: value for name, value in (found or {}).items() if value} for found in (before, after))
    return {"changed": old != new, "object": new, "diff": {"before": old, "after": new}}


# ---- objects


def normal_mac(mac: str) -> str:
    """A malformed address stays as it is, for the API to refuse: regrouping the digits of 52:54:0:1:2:3 would yield another one."""
    groups = re.split(r"[:.-]", mac.lower())
    if not all(re.fullmatch(r"([0-9a-f]{2})+", group) for group in groups):
        return mac
    return ":".join(re.findall("..", "".join(groups)))


def normal_ip(ip: str) -> str:
    try:
        address = ip_interface(ip)
        return ip if "%" in ip else str(address.ip)
    except ValueError:
        return ip  # the API says what is wrong with it


def as_told(name: str, value: Any) -> Any:
    """A value as the API tells it."""
    if name == "mac":
        return [normal_mac(mac) for mac in value]
    if name == "vars":
        return [{"name": key, "value": str(text)} for key, text in sorted(value.items())]
    if name == "ip" and value not in ("", "auto"):
        return normal_ip(value)
    if name == "erases":
        return "ERASES_YES" if value else "ERASES_NO"
    if name == "more_ip":
        return [normal_ip(ip) for ip in value]
    return value


def merged(old: Any, new: Any) -> Any:
    """As the API takes a change: an object changes the object that is there, all else replaces it."""
    if isinstance(old, dict) and isinstance(new, dict):
        return {**old, **{name: merged(old.get(name), value) for name, value in new.items()}}
    return new


def has_automatic_ip(cluster: Cluster, host: Object, value: str) -> bool:
    """Is `value` auto or auto:SUBNET, and does the host have such an address already?"""
    word, _, name = value.partition(":")
    if word != "auto" or not host.get("ip"):
        return False
    if not name:
        return True
    subnet = cluster.find("/subnets", "name", name)
    return subnet is not None and any(
        ip_address(ip) in ip_network((subnet["network_ip"], subnet["prefix_len"])) for ip in [host["ip"], *host["more_ip"]])


def changes(cluster: Cluster, old: Object, wanted: Object) -> Object:
    """Fields that are not as they are to be."""
    different = {}
    for name, value in wanted.items():
        there = sorted(old["vars"], key=lambda var: var["name"]) if name == "vars" else old.get(name)
        is_chosen = name == "ip" and has_automatic_ip(cluster, old, str(value))
        if merged(there, value) != there and not is_chosen:
            different[name] = value
    return different


class Kind:
    """Objects of one path of the API, such as /hosts."""

    def __init__(self, cluster: Cluster, path: str) -> None:
        self.cluster = cluster
        self.path = path

    def read(self, name: str) -> tuple[Object | None, str]:
        """The object with all that was changed before, and its ETag."""
        for _ in range(READ_TRIES):
            newest = self.cluster.find(self.path, "name", name)
            if newest is None:
                return None, ""
            try:
                found, etag = self.cluster.ask("GET", f"{self.path}/{quote(name, safe='')}")
            except Refused as error:
                if error.status != 404:
                    raise
                continue
            if found == newest:
                return found, etag
        raise Unreached(f"{name} keeps being changed concurrently")

    def change(self, name: str, wanted: Object | None, check: bool) -> Object:
        """Make it as wanted, None: remove it."""
        before, etag = self.read(name)
        there = f"{self.path}/{quote(name, safe='')}"
        if wanted is None:
            if before is not None and not check:
                self.cluster.ask("DELETE", there, etag=etag)
            return result(before, None)
        different = wanted if before is None else changes(self.cluster, before, wanted)
        if before is not None and not different:
            return result(before, before)
        if check:
            return result(before, merged(before or {"name": name}, different))
        if before is None:
            self.cluster.ask("POST", self.path, {"name": name, **different})
        else:
            self.cluster.ask("PATCH", there, different, etag)
        return result(before, self.read(name)[0])


def parse_form(cluster: Cluster, path: str, fields: Object, values: Object) -> Object:
    """The options among `fields` that are given, as members of a response."""
    given = {name: field for name, field in fields.items() if values[name] is not None}
    if not given:
        return {}
    form = {field["key"]: as_form(values[name]) or None for name, field in given.items()}  # null clears a field
    parsed, _ = cluster.ask("POST", "/parse" + path.removesuffix("s"), form)
    return {field["member"]: parsed.get(field["member"]) for field in given.values()}


def run_object(path: str, fields: Object, form_fields: Object | None = None) -> None:
    """A module for one kind of objects. Its options are `fields` of the object and `form_fields` (form.py); those not given stay as they are."""
    form = form_fields or {}
    module = load({"name": {"type": "str", "required": True}, "state": STATE, "more": {"type": "dict", "default": {}}, **fields, **CONSENT,
                   **{name: spec_of(field) for name, field in form.items()}}, CONNECTION)
    values = module.params
    wanted = {**values["more"], **{name: as_told(name, values[name]) for name in fields if values[name] is not None}}

    def work(cluster: Cluster) -> Object:
        whole = {**wanted, **parse_form(cluster, path, form, values)} if values["state"] == "present" else None
        return Kind(cluster, path).change(values["name"], whole, module.check_mode)

    run(module, work)
