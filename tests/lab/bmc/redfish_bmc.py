#!/usr/bin/python3
"""A management controller that speaks Redfish, as the DMTF's schema has it: ServiceRoot, SessionService, ComputerSystem (DSP0266, DSP8010).

  redfish_bmc.py DIR ADDRESS     HTTPS at port 443, with DIR/cert.pem and DIR/key.pem

DIR/state.json has its systems and moods, and is read again for each request; DIR/log what it was asked for, a JSON list on each line.
Its list "quirks" selects behaviours of real controllers, as sushy, bmclib and their bug reports describe them: see QUIRKS.
"""

import base64
import contextlib
import json
import secrets
import socket
import ssl
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

DIR = Path(sys.argv[1])
LOCK = threading.Lock()
ROOT = "/redfish/v1/"
SESSIONS = ROOT + "SessionService/Sessions"
ALL_TYPES = ["On", "ForceOff", "GracefulShutdown", "GracefulRestart", "ForceRestart", "Nmi", "ForceOn", "PushPowerButton", "PowerCycle"]
AFTER = {"On": "On", "ForceOn": "On", "ForceRestart": "On", "PowerCycle": "On", "ForceOff": "Off"}
TASK, MONITOR = ROOT + "TaskService/Tasks/1", ROOT + "TaskService/TaskMonitors/1"
QUIRKS = {
    "basic-only": "no sessions; everything but the root requires HTTP Basic (sushy-tools)",
    "slash": "redirects each path to the one with a trailing slash (older Supermicro)",
    "foreign-redirect": "redirects the login to another port",
    "pages": "the collection of systems starts with an empty page",
    "bad-bytes": "the serial number is not UTF-8, and the asset tag is padded with NUL",
    "settings": "Boot is writable only at the settings object (iDRAC 10, AMI)",
    "weak-etag": "sends a weak ETag, and accepts only its strong form",
    "empty-etag": "sends an empty ETag, and refuses any If-Match",
    "body-etag": "has its ETag only in the body, and requires it",
    "in-post": "refuses the override while the system is on (iLO)",
    "ignores-boot": "answers the PATCH with 200 and an error, and applies nothing",
    "no-restart": "refuses PowerCycle and ForceRestart with 409",
    "hangs-up": "carries out a reset, and closes the connection without a response",
    "task": "a reset is a task, which takes effect when its monitor is read",
    "failing-task": "a reset is a task that fails, while its monitor returns 204 (OpenBMC)",
}
sessions: dict[str, str] = {}


def first_state(**more: object) -> dict:
    """What a test writes to state.json; `more` are moods."""
    return {"user": "admin", "password": "s3cret", "slow_s": 0, "slow_reset_s": 0, "needs_etag": False, "fixed_mode": False, "action_info": False,
            "quirks": [], "booted": [],
            "systems": {"437XR1138R2": {"power": "Off", "types": ALL_TYPES, "boot": "None", "once": "Disabled"}}, **more}


def error(code: str, text: str) -> dict:
    return {"error": {"code": f"Base.1.8.{code}", "message": "A general error has occurred. See ExtendedInfo for more information.",
                      "@Message.ExtendedInfo": [{"@odata.type": "#Message.v1_1_1.Message", "MessageId": f"Base.1.8.{code}", "Message": text,
                                                 "Severity": "Critical", "Resolution": "None"}]}}


def collection(path: str, kind: str, members: list[str]) -> dict:
    return {"@odata.type": f"#{kind}Collection.{kind}Collection", "@odata.id": path, "Name": f"{kind} Collection",
            "Members@odata.count": len(members), "Members": [{"@odata.id": f"{path}/{name}"} for name in members]}


def service_root() -> dict:
    return {"@odata.type": "#ServiceRoot.v1_15_0.ServiceRoot", "@odata.id": ROOT, "Id": "RootService", "Name": "Root Service",
            "RedfishVersion": "1.15.0", "Systems": {"@odata.id": ROOT + "Systems"}, "SessionService": {"@odata.id": ROOT + "SessionService"},
            "Links": {"Sessions": {"@odata.id": SESSIONS}}}


def computer_system(name: str, system: dict, action_info: bool) -> dict:
    path = f"{ROOT}Systems/{name}"
    reset = {"target": f"{path}/Actions/ComputerSystem.Reset"}
    if action_info:
        reset["@Redfish.ActionInfo"] = f"{path}/ResetActionInfo"
    else:
        reset["ResetType@Redfish.AllowableValues"] = system["types"]
    return {"@odata.type": "#ComputerSystem.v1_22_0.ComputerSystem", "@odata.id": path, "Id": name, "Name": name, "SystemType": "Physical",
            "PowerState": system["power"], "Actions": {"#ComputerSystem.Reset": reset},
            "Boot": {"BootSourceOverrideEnabled": system["once"], "BootSourceOverrideTarget": system["boot"], "BootSourceOverrideMode": "UEFI",
                     "BootSourceOverrideTarget@Redfish.AllowableValues": ["None", "Pxe", "Cd", "Usb", "Hdd", "BiosSetup"]}}


def reset_info(name: str, system: dict) -> dict:
    return {"@odata.type": "#ActionInfo.v1_4_0.ActionInfo", "@odata.id": f"{ROOT}Systems/{name}/ResetActionInfo", "Id": "ResetActionInfo",
            "Name": "Reset Action Info", "Parameters": [{"Name": "ResetType", "Required": True, "DataType": "String",
                                                         "AllowableValues": system["types"]}]}


class Controller(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    state: dict = {}
    body: dict = {}

    def has(self, quirk: str) -> bool:
        assert quirk in QUIRKS
        return quirk in self.state["quirks"]

    def answer(self, status: int, body: dict | None = None, **headers: str) -> None:
        data = json.dumps(body).encode() if body is not None else b""
        data = data.replace(b"UNWRITTEN", b"\xff\xff")
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("OData-Version", "4.0")
        self.send_header("Content-Length", str(len(data)))
        for name, value in headers.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(data)

    def handle_request(self) -> None:
        """Requests for different systems would overwrite each other's state."""
        with LOCK if len(json.loads((DIR / "state.json").read_text())["systems"]) > 1 else contextlib.nullcontext():
            self.serve()

    def serve(self) -> None:
        self.state = json.loads((DIR / "state.json").read_text())
        length = int(self.headers.get("Content-Length") or 0)
        self.body = json.loads(self.rfile.read(length)) if length else {}
        told = {key: value for key, value in self.body.items() if key != "Password"}
        with open(DIR / "log", "a", encoding="utf-8") as log:
            log.write(json.dumps([self.command, self.path, told]) + "\n")
        time.sleep(self.state["slow_s"])
        path = self.path.rstrip("/")
        if self.has("slash") and path == self.path:
            self.answer(308, Location=f"https://{self.headers['Host']}{path}/")
        elif path + "/" == ROOT and self.command == "GET":
            self.answer(200, service_root())
        elif path == SESSIONS and self.has("foreign-redirect"):
            self.answer(307, Location=f"https://{sys.argv[2]}:8443{path}")
        elif path == SESSIONS and self.command == "POST" and not self.has("basic-only"):
            self.log_in()
        elif not self.is_authorized():
            self.answer(401, error("NoValidSession", "There is no valid session established with the implementation."))
        elif path.startswith(SESSIONS + "/") and self.command == "DELETE":
            sessions.pop(str(self.headers["X-Auth-Token"]))
            self.answer(204)
        elif path in (TASK, MONITOR):
            self.task(path)
        elif path == ROOT + "Systems" and self.has("pages"):
            self.answer(200, {"Members": [], "Members@odata.nextLink": path + "?$skiptoken=2"})
        else:
            self.systems(path.partition("?")[0].removeprefix(ROOT).split("/"))

    do_GET = do_POST = do_PATCH = do_DELETE = handle_request

    def is_authorized(self) -> bool:
        basic = base64.b64encode(f"{self.state['user']}:{self.state['password']}".encode()).decode()
        if self.has("basic-only"):
            return self.headers.get("Authorization") == f"Basic {basic}"
        return self.headers.get("X-Auth-Token") in sessions

    def log_in(self) -> None:
        if (self.body.get("UserName"), self.body.get("Password")) != (self.state["user"], self.state["password"]):
            self.answer(401, error("InsufficientPrivilege", "There are insufficient privileges for the account or credentials."))
            return
        token, number = secrets.token_hex(16), str(len(sessions) + 1)
        sessions[token] = number
        session = {"@odata.type": "#Session.v1_5_0.Session", "@odata.id": f"{SESSIONS}/{number}", "Id": number, "Name": "User Session",
                   "UserName": self.state["user"], "Password": None}
        self.answer(201, session, X_Auth_Token=token, Location=f"{SESSIONS}/{number}")

    def systems(self, parts: list[str]) -> None:
        systems = self.state["systems"]
        system = systems.get(parts[1]) if len(parts) > 1 else None
        if parts == ["Systems"] and self.command == "GET":
            self.answer(200, collection(ROOT + "Systems", "ComputerSystem", list(systems)))
        elif parts[0] != "Systems" or system is None:
            self.answer(404, error("ResourceMissingAtURI", f"The resource at the URI {self.path} was not found."))
        elif parts[2:] in ([], ["Settings"]) and self.command == "GET":
            self.show(parts[1], system)
        elif parts[2:] == (["Settings"] if self.has("settings") else []) and self.command == "PATCH":
            self.set_boot(system)
        elif parts[2:] == ["ResetActionInfo"] and self.command == "GET":
            self.answer(200, reset_info(parts[1], system))
        elif parts[2:] == ["Actions", "ComputerSystem.Reset"] and self.command == "POST":
            self.reset(parts[1], system)
        else:
            self.answer(405, error("ActionNotSupported", f"{self.command} is not supported by the resource."))

    def save(self) -> None:
        (DIR / "state.new").write_text(json.dumps(self.state))
        (DIR / "state.new").rename(DIR / "state.json")

    def show(self, name: str, system: dict) -> None:
        body = computer_system(name, system, self.state["action_info"])
        if self.has("settings"):
            body["@Redfish.Settings"] = {"SettingsObject": {"@odata.id": f"{ROOT}Systems/{name}/Settings"}}
        if self.has("bad-bytes"):
            body.update(SerialNumber="UNWRITTEN", AssetTag="r7\0\0")
        if self.has("body-etag"):
            self.answer(200, {**body, "@odata.etag": '"12345"'})
        else:
            self.answer(200, body, ETag='""' if self.has("empty-etag") else 'W/"12345"')

    def set_boot(self, system: dict) -> None:
        boot, etag = self.body.get("Boot", {}), self.headers.get("If-Match")
        if self.state["needs_etag"] and etag != 'W/"12345"':
            self.answer(428, error("PreconditionRequired", "A precondition header is required."))
        elif ((self.has("weak-etag") or self.has("body-etag")) and etag != '"12345"') or (self.has("empty-etag") and etag is not None):
            self.answer(412, error("PreconditionFailed", "The ETag supplied did not match."))
        elif self.has("in-post") and system["power"] == "On":
            self.answer(400, {"error": {"@Message.ExtendedInfo": [{"MessageId": "iLO.2.37.UnableToModifyDuringSystemPOST"}]}})
        elif self.has("ignores-boot"):
            self.answer(200, error("PropertyNotWritable", "The boot override is locked."))
        elif self.state["fixed_mode"] and "BootSourceOverrideMode" in boot:
            self.answer(400, error("PropertyNotWritable", "The property BootSourceOverrideMode is a read only property."))
        else:
            system["boot"], system["once"] = boot["BootSourceOverrideTarget"], boot["BootSourceOverrideEnabled"]
            self.save()
            self.answer(204)

    def reset(self, name: str, system: dict) -> None:
        kind = str(self.body.get("ResetType"))
        if kind not in system["types"]:
            self.answer(400, error("ActionParameterNotSupported", f"The parameter ResetType with the value {kind} is not supported."))
        elif self.has("no-restart") and kind in ("PowerCycle", "ForceRestart"):
            self.answer(409, error("ResourceInUse", "The system cannot be restarted in its present state."))
        elif self.has("task") or self.has("failing-task"):
            self.state["queued"] = [name, kind]
            self.save()
            self.answer(202, {"@odata.id": TASK, "TaskState": "Running"}, Location=MONITOR)
        else:
            self.switch(system, kind)
            time.sleep(self.state["slow_reset_s"])
            self.close_connection = self.has("hangs-up")
            if not self.close_connection:
                self.answer(204)

    def switch(self, system: dict, kind: str) -> None:
        system["power"] = AFTER[kind]
        if system["power"] == "On":
            self.state["booted"].append(system["boot"])
        self.save()

    def task(self, path: str) -> None:
        if path == MONITOR:
            name, kind = self.state["queued"]
            if self.has("task"):
                self.switch(self.state["systems"][name], kind)
            self.answer(204)
        elif self.has("task"):
            self.answer(200, {"TaskState": "Completed", "TaskStatus": "OK"})
        else:
            self.answer(200, {"TaskState": "Exception", "Messages": [{"Message": "The power supply did not respond.", "Severity": "Critical"}]})

    def log_message(self, format: str, *args: object) -> None:  # pylint: disable=redefined-builtin
        pass


if __name__ == "__main__":
    ThreadingHTTPServer.address_family = socket.AF_INET6 if ":" in sys.argv[2] else socket.AF_INET
    ThreadingHTTPServer.request_queue_size = 256
    server = ThreadingHTTPServer((sys.argv[2], 443), Controller)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(DIR / "cert.pem", DIR / "key.pem")
    server.socket = context.wrap_socket(server.socket, server_side=True)
    server.serve_forever()
