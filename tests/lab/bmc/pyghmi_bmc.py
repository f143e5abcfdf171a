"""An IPMI controller on pyghmi's server, with the commands that VirtualBMC implements: it has no power cycle. Like a machine of libvirt, the
system takes its boot device when it is switched on. Each action is a line of the file `log`.

usage: pyghmi_bmc.py ADDRESS"""

import sys

from pyghmi.ipmi import bmc


class Controller(bmc.Bmc):
    is_on, device = False, "hd"

    def act(self, line, is_on):
        self.is_on = is_on
        with open("log", "a") as log:
            print(line, file=log)

    def get_power_state(self):
        return int(self.is_on)

    def power_on(self):
        self.act(f"on from {self.device}", True)

    def power_off(self):
        self.act("off", False)

    def power_reset(self):
        self.act("reset", self.is_on)

    def get_boot_device(self):
        return self.device

    def set_boot_device(self, bootdevice):
        self.device = bootdevice


if __name__ == "__main__":
    Controller({"admin": "s3cret"}, port=623, address=sys.argv[1]).listen()
