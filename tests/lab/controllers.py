"""Management controllers for the lab: the Redfish mock of redfish_bmc.py, OpenIPMI's ipmi_sim, and pyghmi's server."""

import json
import os
import subprocess

from lab import PATIENCE, run, url_host, wait_for

PROGRAMS = os.path.join(os.path.dirname(__file__), "bmc")
SYSTEM = "437XR1138R2"


class Controller:
    """A management controller in a namespace of its own."""

    def __init__(self, lab, name, number):
        self.ip, self.ns = lab.add_numbered_host(name, number), f"{lab.name}-{name}"
        self.dir = lab.dir / name
        self.dir.mkdir()
        self.process = None

    def run(self, *words):
        with open(self.dir / "out", "ab") as out:
            self.process = subprocess.Popen(["ip", "netns", "exec", self.ns, *words], cwd=self.dir, stdin=subprocess.DEVNULL, stdout=out, stderr=out)

    def stop(self):
        self.process.terminate()
        self.process.wait(timeout=PATIENCE)


class Redfish(Controller):
    def __init__(self, lab, name, number, **moods):
        super().__init__(lab, name, number)
        self.url = f"redfish://{url_host(self.ip)}"
        self.make_certificate()
        self.moods(**moods)
        self.start()

    def make_certificate(self):
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "30", "-subj", "/CN=bmc",
            "-keyout", self.dir / "key.pem", "-out", self.dir / "cert.pem")

    def start(self):
        self.run("/usr/bin/python3", f"{PROGRAMS}/redfish_bmc.py", self.dir, self.ip)
        wait_for("the controller to listen", lambda: ":443" in run("ip", "netns", "exec", self.ns, "ss", "-Hltn").stdout)

    def state(self):
        return json.loads((self.dir / "state.json").read_text())

    def moods(self, **moods):
        state = self.state() if (self.dir / "state.json").exists() else first_state()
        (self.dir / "state.json").write_text(json.dumps({**state, **moods}))

    def system(self):
        return self.state()["systems"][SYSTEM]

    def asked(self):
        """What it was asked since the last time."""
        lines = [json.loads(line) for line in (self.dir / "log").read_text().splitlines()]
        (self.dir / "log").write_text("")
        return lines


def first_state():
    program = "import sys, json; sys.argv = ['', '.', '']; import redfish_bmc; print(json.dumps(redfish_bmc.first_state()))"
    return json.loads(run("/usr/bin/python3", "-B", "-c", program, cwd=PROGRAMS).stdout)


LAN = """name "bmc"
set_working_mc 0x20
startlan 1
  addr {ip} 623
  priv_limit admin
  allowed_auths_admin none md2 md5 straight
  guid a123456789abcdefa123456789abcdef
endlan
chassis_control "{dir}/chassis 0x20"
user 2 true "admin" "s3cret" admin 10 none md2 md5 straight
user 3 true "oper" "s3cret" operator 10 none md2 md5 straight
"""
EMULATED = """mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02 persist_sdr
mc_enable 0x20
"""
# Asked "ADDRESS get power boot ..." or "ADDRESS set power 1 ...".
CHASSIS = """#!/bin/sh
cd {dir}
shift
op=$1
shift
echo "$op $*" >> log
[ "$*" = "power 0" ] && [ -e slow ] && sleep 8
while [ "$op $1" = "set boot" ] && [ -e holds-boot ]; do sleep 0.05; done
[ "$op $1" = "set boot" ] && [ -e refuses-boot ] && exit 1
[ "$op $1" = "set boot" ] && [ -e ignores-boot ] && exit 0
while [ $# -gt 0 ]; do
  if [ "$op" = get ]; then
    echo "$1:$(cat "is-$1" 2>/dev/null || echo 0)"
    shift
  else
    echo "$2" > "is-$1"
    shift 2
  fi
done
"""


class Ipmi(Controller):
    def __init__(self, lab, name, number):
        super().__init__(lab, name, number)
        self.url, self.switch = f"ipmi://{url_host(self.ip)}", lab.switch
        (self.dir / "state").mkdir()
        for file, text in {"lan.conf": LAN, "bmc.emu": EMULATED, "chassis": CHASSIS}.items():
            (self.dir / file).write_text(text.format(ip=self.ip, dir=self.dir) if file != "bmc.emu" else text)
        (self.dir / "chassis").chmod(0o755)
        self.start()

    def start(self):
        self.run("ipmi_sim", "-c", "lan.conf", "-f", "bmc.emu", "-s", "state", "-n")
        wait_for("the controller to listen", lambda: ":623" in run("ip", "netns", "exec", self.ns, "ss", "-Hlun").stdout)

    def attach(self):
        """Restarts it with a system interface, and returns the arguments that give this interface to a machine of QEMU."""
        self.stop()
        (self.dir / "lan").write_text(f'#!/bin/sh\nshift 2\nfor name; do [ "$name" != ip_addr ] || echo ip_addr:{self.ip}; done\n')
        (self.dir / "lan").chmod(0o755)
        conf = LAN.format(ip="127.0.0.1", dir=self.dir).replace("endlan", f'  lan_config_program "{self.dir}/lan eth0"\nendlan')
        (self.dir / "lan.conf").write_text(conf + "serial 15 127.0.0.1 9002 codec VM\n")
        self.ns = self.switch  # where QEMU runs
        self.start()
        return ["-chardev", "socket,id=bmc,host=127.0.0.1,port=9002,reconnect=1", "-device", "ipmi-bmc-extern,id=bmc0,chardev=bmc",
                "-device", "isa-ipmi-kcs,bmc=bmc0"]

    def has(self, name):
        return (self.dir / f"is-{name}").read_text().strip()


class Pyghmi(Controller):
    def __init__(self, lab, name, number):
        super().__init__(lab, name, number)
        self.url = f"ipmi://{url_host(self.ip)}"
        self.run("/usr/bin/python3", "-B", f"{PROGRAMS}/pyghmi_bmc.py", self.ip)
        wait_for("the controller to listen", lambda: ":623" in run("ip", "netns", "exec", self.ns, "ss", "-Hlun").stdout)

    def actions(self):
        return (self.dir / "log").read_text().splitlines()
