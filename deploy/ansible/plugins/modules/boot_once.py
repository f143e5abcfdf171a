"""The module pxecluster.pxe.boot_once."""

from __future__ import annotations

import re
import time
from contextlib import suppress
from urllib.parse import quote

from ansible_collections.pxecluster.pxe.plugins.module_utils.cluster import (  # type: ignore
    CONNECTION, CONSENT, STATE, Cluster, Object, Refused, Unreached, result, run)
from ansible_collections.pxecluster.pxe.plugins.module_utils.values import load  # type: ignore

DOCUMENTATION = r"""
module: boot_once
short_description: Manage one-time boots
description:
  - Arms or cancels a one-time boot of a pxecluster host through the HTTP API.
  - The machine is not restarted.
author: pxecluster
extends_documentation_fragment: pxecluster.pxe.api
options:
  host:
    description: Name of the host.
    type: str
    required: true
  profile:
    description: Profile to boot once. Required unless I(state=absent).
    type: str
  serial:
    description:
      - The host boots once per serial number, however often the task runs. A higher number arms a new boot.
      - The first number for a host needs I(serial_is_new).
      - While the boot is armed or running, the task fails if it has the same number with another I(profile) or I(within).
      - Without a serial number, the task changes nothing while the boot is armed, and arms another once it has begun.
    type: int
    default: 0
  serial_is_new:
    description:
      - The first serial that a new, restored or recovered cluster sees for a host may have run already, and is only recorded.
        The task then fails, unless this option decides.
      - C(true) arms the boot, until a day after the serial was recorded.
        Set it for one run only, because it would repeat the boot whenever the cluster is rebuilt or restored.
      - C(false) leaves the machine as it is, and lets the task succeed.
    type: bool
    version_added: 0.5.0
  tries:
    description: Maximum number of tries. 0 selects the cluster's default.
    type: int
    default: 0
  within:
    description:
      - The boot lapses unless the machine starts it within this time, such as C(60d).
      - By default, a boot that may erase a disk has the cluster's C(arming_limit), which is one day.
    type: str
    version_added: 0.9.0
  wait_until:
    description:
      - Waits for the boot, and fails unless it succeeds, also if its result is unknown.
      - To restart the machine first, arm it in an earlier task with the same I(serial).
      - C(booted) also waits for the report of the installed system's first boot. If the task arms the host, it sets up that report,
        and arms nothing if the profile cannot send it. After an earlier task has armed the host, the report needs the variable C(first_boot).
    type: str
    choices: [installed, booted]
    version_added: 0.5.0
  wait_timeout:
    description: Seconds to wait. The boot stays in effect afterwards, and the message has its state and cause.
    type: int
    default: 7200
    version_added: 0.5.0
  state:
    description:
      - C(absent) cancels a boot that has not finished, and takes the host out of a rollout in which it waits.
      - The task then fails if the installer may be erasing a disk nonetheless.
    type: str
    choices: [present, absent]
    default: present
"""

EXAMPLES = r"""
- name: Install n07 at its next boot, and never again by this task. Give the first run -e new_machines=true
  pxecluster.pxe.boot_once:
    host: n07
    profile: install
    serial: 1
    serial_is_new: "{{ new_machines | default(omit) }}"

- name: Wait until the new system has run its script first_boot
  pxecluster.pxe.boot_once:
    host: n07
    profile: install
    serial: 1
    wait_until: booted
"""

RETURN = r"""
object:
  description: The one-time boot after the change (predicted in check mode), without empty fields. Its C(summary) has the state and the cause.
  type: dict
  returned: success
  sample: {host: n07, profile: install, phase: PHASE_ARMED, serial: 1, tries_max: 3}
armed:
  description: Whether the host is armed with the profile, or is booting it.
  type: bool
  returned: success
"""

FIELDS = {
    "host": {"type": "str", "required": True},
    "profile": {"type": "str"},
    "serial": {"type": "int", "default": 0},
    "serial_is_new": {"type": "bool"},
    "tries": {"type": "int", "default": 0},
    "within": {"type": "str"},
    "wait_until": {"type": "str", "choices": ["installed", "booted"]},
    "wait_timeout": {"type": "int", "default": 7200},
    "state": STATE,
}
OPEN = ("PHASE_ARMED", "PHASE_LOADING", "PHASE_RUNNING", "PHASE_ERASING")
FAILED, STALLED, WITHDRAWN = "ONCE_STATUS_FAILED", "ONCE_STATUS_STALLED", "ONCE_STATUS_WITHDRAWN"
UNKNOWN = "PHASE_UNKNOWN"
POLL_S = 2
UNITS_S = {"s": 1, "m": 60, "h": 3600, "d": 86400}


def read(cluster: Cluster, host: str) -> Object:
    """The host's one-time boot; empty if it has none."""
    return cluster.find("/boot-once", "host", host) or {}


def is_armed(once: Object, values: Object) -> bool:
    return once.get("phase") in OPEN and once["profile"] == values["profile"]


def is_in_doubt(once: Object) -> bool:
    """Was the serial recorded without arming?"""
    return once.get("serial_use") == "SERIAL_RECORDED" or (once["phase"] == "PHASE_NOT_ARMED" and once.get("stop") == "ONCE_STOP_RECOVERY")


def is_set(once: Object, values: Object) -> bool:
    """Is there nothing to send?"""
    if values["serial"] == 0:
        return (is_armed(once, values) and once["phase"] == "PHASE_ARMED" and values["tries"] in (0, once["tries_max"])
                and (values["wait_until"] != "booted" or bool(once.get("awaits_system")))
                and values["within_s"] in (0, once.get("within_s")))
    if once.get("serial") == values["serial"]:
        return not (values["serial_is_new"] and is_in_doubt(once))
    return once.get("serial", 0) > values["serial"]


def is_edited(once: Object, values: Object) -> bool:
    """Has the serial armed a different boot that is still open? A harmless one from before an upgrade may be an operator's."""
    return (once.get("phase") in OPEN and once.get("serial_use") == "SERIAL_ARMED" and once["serial"] == values["serial"]
            and (once["serial_source"], once["erases"]) != ("*", "ERASES_NO")
            and (once["profile"] != values["profile"] or values["within_s"] not in (0, once["within_s"])))


def refusal(once: Object, values: Object) -> str:
    can_vouch = is_in_doubt(once) and once["serial"] == values["serial"]
    return (f"serial {values['serial']} has armed nothing on host {values['host']} ({once['text'] or 'it has another one-time boot'}). "
            f"To boot {values['profile']}, set {'serial_is_new: true (only for a day), or ' if can_vouch else ''}serial: {once['serial'] + 1}. "
            "To leave the machine as it is, set serial_is_new: false")


def is_waiting(cluster: Cluster, host: str) -> bool:
    """A host that waits for its first one-time boot has no record of one, so this reads the host."""
    try:
        answer, _ = cluster.ask("GET", f"/hosts?consistent=true&next_boots=true&name={quote(host, safe='')}")
    except Refused as error:
        if error.status == 404:  # no such host
            return False
        raise
    return any(boot["host"] == host and boot["waits_in_rollout"] for boot in answer.get("next_boots", []))


def cancel(cluster: Cluster, host: str, before: Object, check: bool) -> Object:
    """Returns the task's result."""
    is_open, after = before.get("phase") in OPEN, before
    is_needed = is_open or is_waiting(cluster, host)
    late = {}
    if (is_needed or before.get("phase") == UNKNOWN) and not check:
        try:
            cluster.ask("POST", "/boot-cancel", {"host": host})
        except Refused as error:
            if error.status == 409:
                late = {"failed": True, "changed": True, "msg": f"host {host} is disarmed, but not stopped: {error}"}
            elif is_needed or error.status != 404:  # an installer without a result is taken to have ended after its time limit
                raise
        after = read(cluster, host)
    elif is_open:
        after = {**before, "state": "ONCE_FAILED", "phase": "PHASE_CANCELLED", "summary": None} if before["serial"] or before["tries"] else {}
    return {**result(before, after), "changed": is_needed, "armed": False, **late}


def arm(cluster: Cluster, before: Object, values: Object, check: bool) -> tuple[Object, bool]:
    """The boot afterwards, and whether the cluster has declined to arm it."""
    is_done = is_set(before, values)
    # A restored cluster has to see a serial again before a higher one arms.
    if is_done and (check or not values["serial"] or before["serial"] != values["serial"] or before.get("serial_source")):
        return before, False
    is_first = values["serial"] and not values["serial_is_new"] and before.get("serial_source") not in ("(api)", "*")
    if check and is_first:
        return {"host": values["host"], "profile": values["profile"], "state": "ONCE_FAILED", "phase": "PHASE_NOT_ARMED", "serial": values["serial"],
                "serial_use": "SERIAL_RECORDED", "text": "a first serial is only recorded"}, True
    if check:
        return {"host": values["host"], "profile": values["profile"], "state": "ONCE_ARMED", "phase": "PHASE_ARMED",
                "serial": values["serial"] or before.get("serial"), "tries_max": values["tries"]}, False
    names = ["host", "profile", "serial", "tries"] + [name for name in ("serial_is_new", "within_s") if values[name]]
    request = {name: values[name] for name in names}
    if is_done:
        with suppress(Refused):  # the profile may be gone
            cluster.ask("POST", "/boot-once", request)
        return before, False
    report = {"until_booted": True} if values["wait_until"] == "booted" else {}
    answer, _ = cluster.ask("POST", "/boot-once", {**request, **report})
    return read(cluster, values["host"]), any(warning["kind"] == "serial" for warning in answer.get("warning_details", []))


def describe(once: Object) -> str:
    """The state, the cause and the next step, in the node's words."""
    summary = once["summary"]
    state = ": ".join(filter(None, [summary["word"], summary["reason"]]))
    return f"{state}; next step: {summary['advice']}" if summary.get("advice") else state


def is_overdue(once: Object) -> bool:
    return bool(once["summary"].get("cause") == "BOOT_CAUSE_FIRST_BOOT_MISSING")


def is_unsuccessful(once: Object) -> bool:
    """A rollout's time limit for the installed system is not that of this task."""
    return once["summary"]["status"] in (FAILED, WITHDRAWN) and not is_overdue(once)


def is_awaited(once: Object, goal: str) -> bool:
    report = once.get("first_boot") or {}
    return once["phase"] in OPEN or (goal == "booted" and report.get("state") == "FIRST_BOOT_PENDING")


def failure_of(once: Object, goal: str) -> str:
    """Why a boot that is no longer awaited has missed the goal; empty if it has reached it."""
    report = once.get("first_boot") or {}
    if once["phase"] == UNKNOWN:
        return f"has no result ({describe(once)})"
    if is_unsuccessful(once):
        return f"did not succeed ({describe(once)})\n{report.get('output', '')}".strip()
    if goal == "booted" and not report:
        return "has succeeded, but its system does not report its first boot. Set the variable first_boot, or use wait_until: installed"
    return ""


def wait(cluster: Cluster, once: Object, values: Object) -> tuple[Object, str]:
    """The boot at the end of the wait, and what went wrong."""
    deadline = time.monotonic() + values["wait_timeout"]
    armed_ms = once.get("armed_ms")
    while once and once["armed_ms"] == armed_ms and once["profile"] == values["profile"]:
        if not is_awaited(once, values["wait_until"]):
            return once, failure_of(once, values["wait_until"])
        if time.monotonic() >= deadline:
            return once, f"is not {values['wait_until']} after {values['wait_timeout']} s; it stays in effect ({describe(once)})"
        time.sleep(POLL_S)
        with suppress(Unreached):  # an installation outlasts an outage of the cluster
            once = read(cluster, values["host"])
    return once, "was cancelled or replaced by another one"


def change(cluster: Cluster, values: Object, check: bool) -> Object:
    before = read(cluster, values["host"])
    if values["state"] == "absent":
        return cancel(cluster, values["host"], before, check)
    if is_edited(before, values):
        return {**result(before, before), "armed": is_armed(before, values), "failed": True,
                "msg": f"host {values['host']} is still armed with {before['profile']} by serial {before['serial']}. "
                       f"To change its profile or within, set serial: {before['serial'] + 1}"}
    after, is_declined = arm(cluster, before, values, check)
    outcome = {**result(before, after), "armed": is_armed(after, values)}
    rollout = after.get("summary", {}).get("waits_in_rollout")
    if rollout:
        cluster.warnings.append(f"host {values['host']} waits in rollout {rollout}, which will arm it again")
    if values["wait_until"] and not check and not is_declined:
        after, problem = wait(cluster, after, values)
        outcome.update(object=result(None, after)["object"], armed=is_armed(after, values))
        if not problem and is_overdue(after):
            cluster.warnings.append(f"the rollout of host {values['host']} counts it as {describe(after)}")
        return {**outcome, "failed": True, "msg": f"the one-time boot of host {values['host']} {problem}"} if problem else outcome
    if after.get("summary", {}).get("status") == STALLED:
        cluster.warnings.append(f"the one-time boot of host {values['host']} is {describe(after)}")
    if outcome["armed"] or not after or values["serial"] == 0:
        return outcome
    if (is_declined or is_in_doubt(after)) and values["serial_is_new"] is not False:
        return {**outcome, "failed": True, "msg": refusal(after, values)}
    # A replaced network card looks like a new machine, and must not fail every later run of the playbook.
    if after.get("summary") and (is_unsuccessful(after) or after["phase"] == UNKNOWN) and after["profile"] == values["profile"]:
        cluster.warnings.append(f"serial {values['serial']} arms nothing, and host {values['host']} has no successful boot for it "
                                f"({describe(after)}). To boot {values['profile']} again, set serial: {after['serial'] + 1}")
    return outcome


def main() -> None:
    module = load({**FIELDS, **CONSENT}, CONNECTION, required_if=[("state", "present", ["profile"])])
    within = module.params["within"] or ""
    if not re.fullmatch(r"([1-9]\d*[smhd])*", within):
        module.fail_json(msg=f"within '{within}': write a time such as 12h or 60d")
    values = {**module.params, "within_s": sum(int(number) * UNITS_S[unit] for number, unit in re.findall(r"(\d+)(.)", within))}
    run(module, lambda cluster: change(cluster, values, module.check_mode))


if __name__ == "__main__":
    main()
