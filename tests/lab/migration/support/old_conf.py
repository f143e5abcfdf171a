"""Copies the configuration of dnsmasq, ISC dhcpd or Kea, such that the server runs here with it and answers as it did where it came from.

Only what concerns the process is changed: its user, files, logs, scripts, databases and partners. Files that it includes are copied, too;
they are looked for beside it first: /etc/dnsmasq.d/a.conf may lie there as etc/dnsmasq.d/a.conf, dnsmasq.d/a.conf or a.conf.
"""

import json
import re
from pathlib import Path

HOOKS = Path("/usr/lib/x86_64-linux-gnu/kea/hooks")
ANSWERING_HOOKS = {"libdhcp_flex_option.so", "libdhcp_bootp.so"}
# Lines of dnsmasq that are about its process, or about DNS and would stop it here.
DNSMASQ_PROCESS = {"user", "group", "pid-file", "log-facility", "log-async", "dhcp-leasefile", "leasefile-ro", "dhcp-script", "dhcp-scriptuser",
                   "dhcp-luascript", "conf-script", "listen-address", "no-daemon", "keep-in-foreground", "enable-dbus", "enable-ubus", "dnssec",
                   "dumpfile", "resolv-file", "servers-file", "conntrack"}
DNSMASQ_FILES = {"conf-file", "conf-dir", "dhcp-hostsfile", "dhcp-hostsdir", "dhcp-optsfile", "dhcp-optsdir", "addn-hosts", "hostsdir"}


class Copy:
    """The copies are in `folder`. Afterwards: `interfaces` that the configuration names, `not_here` (those that it excludes), and
    `notes`, a line for each thing that was left out and might matter."""

    def __init__(self, server, path, folder):
        self.server, self.base, self.folder = server, Path(path).resolve().parent, Path(folder)
        self.interfaces: list[str] = []
        self.not_here: list[str] = []
        self.notes: list[str] = []
        self.count = 0
        self.folder.mkdir(parents=True, exist_ok=True)
        self.path = self.copied(Path(path))
        if server == "dhcpd":  # nobody is there whom it could find by probes
            self.path.write_text("ping-check false; " + self.path.read_text(errors="surrogateescape"), errors="surrogateescape")

    def copied(self, path, into=None):
        """Where the edited copy is."""
        self.count += 1
        text = path.read_text(encoding="utf-8-sig", errors="surrogateescape")
        target = (into or self.folder) / (path.name if into else f"{self.count}-{path.name}")
        edit = {"dnsmasq": self.dnsmasq, "dhcpd": self.dhcpd, "kea": self.kea}[self.server]
        target.write_text(edit(text, path), encoding="utf-8", errors="surrogateescape")
        return target

    def find(self, name, at):
        """What an include names, or None and a note."""
        parts = Path(name).parts[1 if name.startswith("/") else 0:]
        for here in [self.base.joinpath(*parts[begin:]) for begin in range(len(parts))] + [Path(name)]:
            if here.exists():
                return here.resolve()
        self.notes.append(f"{at}: {name} is neither here nor beside the file: left out")
        return None

    def names(self, *names):
        for name in names:
            name = re.split("[:/]", name.strip())[0].replace("*", "0")
            if name not in ("", "0", "lo", *self.interfaces):
                self.interfaces.append(name)

    # ---- dnsmasq: a line each

    def dnsmasq(self, text, path):
        return "\n".join(self.dnsmasq_line(line, f"{path}:{number}") for number, line in enumerate(text.split("\n"), 1))

    def dnsmasq_line(self, line, at):
        match = re.match(r"\s*(?:--)?([a-z0-9-]+)\s*(?:=\s*([^#\s][^#]*?)\s*(?:#.*)?)?$", line)
        key, value = (match[1], match[2] or "") if match else ("", "")
        if key == "interface":
            self.names(*value.split(","))
        elif key in ("except-interface", "no-dhcp-interface"):
            self.not_here += value.split(",")
        elif key == "tftp-root":
            return f"tftp-root={self.folder}"
        elif key in DNSMASQ_FILES and value:
            name, comma, rules = value.partition(",")
            found = self.find(name, at)
            return f"{key}={self.dnsmasq_file(key, found)}{comma}{rules}" if found else ""
        return "" if key in DNSMASQ_PROCESS else line

    def dnsmasq_file(self, key, found):
        if key == "conf-file":
            return self.copied(found)
        if key == "conf-dir":
            self.count += 1
            folder = self.folder / f"{self.count}-{found.name}"
            folder.mkdir()
            for each in found.iterdir():
                if each.is_file():
                    self.copied(each, folder)
            return folder
        return found

    # ---- dhcpd: what has a meaning here, between comments and texts that stay

    def dhcpd(self, text, path):
        def replaced(match):
            if match["include"]:
                found = self.find(match["include"], f"{path}:{text.count(chr(10), 0, match.start()) + 1}")
                return f'include "{self.copied(found)}";' if found else ""
            if match["interface"]:
                self.names(match["interface"])
            return "\n" * match[0].count("\n") if match["process"] else match[0]
        pattern = (r'#[^\n]*|\binclude\s+"(?P<include>[^"]*)"\s*;|\binterface\s+"(?P<interface>[^"]*)"'
                   r'|(?P<process>\bfailover\s+peer\s+"[^"]*"\s*(?:\{[^}]*\}|;)|\b(?:omapi-port|local-address)\s[^;]*;)|"(?:\\.|[^"\\])*"')
        return re.sub(pattern, replaced, text)

    # ---- Kea: JSON with comments

    def plain_json(self, text, path):
        """As Python reads it: without comments and commas before an end, 0.5 for .5, and with the files that it includes."""
        def replaced(match):
            if match["include"]:
                found = self.find(match["include"], path)
                return self.plain_json(found.read_text(encoding="utf-8-sig"), found) if found else "null"
            return match[0] if match[0].startswith('"') else " "
        text = re.sub(r'"(?:\\.|[^"\\])*"|<\?include\s+"(?P<include>[^"]*)"\s*\?>|#[^\n]*|//[^\n]*|/\*.*?\*/', replaced, text, flags=re.DOTALL)
        return re.sub(r'("(?:\\.|[^"\\])*")|,(?=\s*[}\]])|(?<=[:\s])(?=\.\d)', lambda match: match[1] or ("0" if match[0] == "" else ""), text)

    def kea(self, text, path):
        try:
            conf = json.loads(self.plain_json(text, path))["Dhcp4"]
        except (json.JSONDecodeError, KeyError) as error:
            raise ValueError(f"{path} is no configuration of Kea's DHCPv4 server: {error!r}") from None
        for key in ("control-socket", "control-sockets", "hosts-database", "hosts-databases", "config-control", "loggers"):
            conf.pop(key, None)
        cards = conf.setdefault("interfaces-config", {})
        cards["interfaces"] = [name.partition("/")[0] for name in cards.get("interfaces", [])] or ["*"]
        self.names(*cards["interfaces"])
        self.subnet_interfaces(conf)
        conf["lease-database"] = {"type": "memfile", "persist": False}
        hooks = conf.pop("hooks-libraries", [])
        conf["hooks-libraries"] = [{**hook, "library": str(HOOKS / Path(hook["library"]).name)} for hook in hooks
                                   if Path(hook["library"]).name in ANSWERING_HOOKS]
        self.notes += [f"{path}: hook {hook['library']}: left out" for hook in hooks if Path(hook["library"]).name not in ANSWERING_HOOKS]
        # Its partner is gone: it answers all machines, not its share of them.
        text = json.dumps({"Dhcp4": conf}, indent=1)
        has_partner = any(Path(hook["library"]).name == "libdhcp_ha.so" for hook in hooks)
        return re.sub(r"""\bHA_[^'"]+(?=['"])""", "ALL", text) if has_partner else text

    def subnet_interfaces(self, conf):
        for network in conf.get("shared-networks", []) + [conf]:
            for subnet in [network, *network.get("subnet4", [])]:
                self.names(subnet.get("interface", ""))
