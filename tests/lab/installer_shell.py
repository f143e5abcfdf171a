"""The shell of an installer without the installer: a chroot in a client's network namespace, with made-up disks.

The host's /usr is mounted read-only. Programs that would change a machine are stubs that log their arguments."""

import os
import stat

STUBS = ["coreos-installer", "flatcar-install", "systemctl", "udevadm", "vgchange", "mdadm", "restorecon", "firewall-offline-cmd",
         "localcli", "vim-cmd"]
UNUSED_MAJOR = 60  # reserved for local use (Linux, devices.txt), so the device nodes lead to no disk
ENTER = 'mount --bind -o ro /usr "$0/usr" && mount --bind /dev/null "$0/dev/null" && exec chroot "$0" env -i PATH=/stubs:/usr/bin "$@"'


class InstallerShell:
    def __init__(self, client, root, disks):
        self.client = client
        self.root = root
        for folder in ("usr", "tmp", "root", "sys/block"):
            (root / folder).mkdir(parents=True)
        for link in ("bin", "lib", "lib64"):
            (root / link).symlink_to(f"usr/{link}")
        self.write("/dev/null", "")
        self.write("/calls", "")
        for name in STUBS:
            self.stub(name)
        self.write("/stubs/wget", '#!/bin/sh\nexec busybox wget "$@"\n')
        for minor, disk in enumerate(disks):
            os.mknod(root / "dev" / disk, stat.S_IFBLK, os.makedev(UNUSED_MAJOR, minor))
            for attribute, value in {"size": 100_000_000, "removable": 0, "device/type": 0}.items():
                self.write(f"/sys/block/{disk}/{attribute}", f"{value}\n")

    def path(self, path):
        return self.root / path.lstrip("/")

    def read(self, path):
        return self.path(path).read_text()

    def write(self, path, text):
        self.path(path).parent.mkdir(parents=True, exist_ok=True)
        self.path(path).write_text(text)
        self.path(path).chmod(0o755)

    def stub(self, name, code=0):
        self.write(f"/stubs/{name}", f'#!/bin/sh\necho "{name} $*" >> /calls\nexit {code}\n')

    def calls(self, name):
        """The arguments of each call of that stub."""
        return [line.split()[1:] for line in self.read("/calls").splitlines() if line.split()[0] == name]

    def run(self, *words):
        """Whether the command succeeded."""
        done = self.client.run("sh", "-c", ENTER, self.root, *words, check=False)
        print(done.stdout, done.stderr)
        return done.returncode == 0

    def script(self, text):
        return self.run("sh", "-c", text)
