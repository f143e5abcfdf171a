"""The shell of an installer without the installer: a chroot in a client's network namespace, with made-up disks.

The host's /usr is mounted read-only. Programs that would change a machine are stubs that log their arguments."""

from installer_root import set_disks

STUBS = ["coreos-installer", "flatcar-install", "systemctl", "udevadm", "blockdev", "dmsetup", "mdadm", "restorecon", "firewall-offline-cmd",
         "localcli", "vim-cmd", "systemd-run"]
DATA = b"old data" * (1 << 17)
ENTER = ('mount --bind -o ro /usr "$0/usr" && mount --bind /dev/null "$0/dev/null" && mount --bind /dev/zero "$0/dev/zero" && '
         'exec chroot "$0" env -i PATH=/stubs:/usr/bin "$@"')


class InstallerShell:
    def __init__(self, client, root, disks):
        self.client = client
        self.root = root
        for folder in ("usr", "tmp", "root"):
            (root / folder).mkdir(parents=True)
        for link in ("bin", "lib", "lib64"):
            (root / link).symlink_to(f"usr/{link}")
        self.write("/calls", "")
        for name in STUBS:
            self.stub(name)
        self.write("/stubs/wget", '#!/bin/sh\nexec busybox wget "$@"\n')
        self.disks = disks
        set_disks(root, {disk: {"size": len(DATA) // 512} for disk in disks})
        self.write("/dev/zero", "")
        for disk in disks:
            self.path(f"/dev/{disk}").write_bytes(DATA)

    def changed_disks(self):
        return [f"/dev/{disk}" for disk in self.disks if self.path(f"/dev/{disk}").read_bytes() != DATA]

    def add_holder(self, disk, name, kind):
        """An active array (kind `md`) or volume (`dm`) on the disk. No stub stops it."""
        self.write(f"/sys/block/{name}/{kind}/name", name)
        self.path(f"/sys/block/{disk}/holders").mkdir(exist_ok=True)
        self.path(f"/sys/block/{disk}/holders/{name}").symlink_to(f"/sys/block/{name}")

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
