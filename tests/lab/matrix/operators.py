"""An operator with pxectl, and one who has only the HTTP API. Fields have the names of the site file."""

import json

from lab import PATIENCE, run, url_host, wait_for

from .table import Refused

REFUSALS = {2, 6, 7, 9}  # exit codes


class Pxectl:
    def __init__(self, site):
        self.site = site

    def run(self, *words, **options):
        done = self.site.workplace.pxectl(*words, check=False, **options)
        if done.returncode in REFUSALS:
            raise Refused(done.stderr)
        assert done.returncode == 0, done
        return done.stdout

    def read(self, *words):
        return json.loads(self.run("-o", "json", *words))

    def add(self, kind, name, **fields):
        words = []
        for field, value in fields.items():
            option = {"vars": "--var", "templates": "--template"}.get(field, f"--{field.replace('_', '-')}")
            values = [f"{key}={each}" for key, each in value.items()] if isinstance(value, dict) else value if isinstance(value, list) else [value]
            words += [word for each in values for word in (option, each)]
        self.run(kind, "add", name, *words)

    def push(self, name, path, *flags):
        self.run("image", "push", name, path, *(f"--{flag}" for flag in flags))

    def add_url(self, name, url, sha256):
        self.run("image", "add", name, url, "--sha256", sha256)

    def pull(self, name, directory):
        self.run("image", "pull", name, directory)

    def add_os(self, name, image, variables, secrets=()):
        self.run("profile", "add-os", name, "--image", image, *(f"--var={key}={value}" for key, value in variables.items()),
                 *(f"--secret={secret}" for secret in secrets))

    def set_secret(self, name, host, value):
        self.run("secret", "set", name, "-", "--for", host, input=value)

    def arm(self, host, profile):
        self.run("boot", "once", host, profile)

    def once(self, host):
        return self.read("boot", "show", host)

    def newest_boot(self, mac):
        return next(iter(self.read("boot", "history", mac).get("boots", [])), {})

    def hardware(self, mac):
        return self.read("machine", "show", mac).get("hardware")

    def start_rollout(self, hosts, profile):
        return self.read("boot", "once", *hosts, profile, "--canary", "1", "--detach")["rollout"]["number"]

    def rollout(self, number):
        return self.read("rollout", "show", number)

    def export(self):
        return self.run("export")

    def apply(self, path):
        self.run("apply", "-f", path, "--yes")

    def back_up(self, directory):
        self.run("backup", "create", "--images", directory)


class Api:
    """Sends its requests from a host of its own to the first node that runs."""

    def __init__(self, site, host):
        self.site, self.host, node = site, host, site.lab.nodes[0]
        node.pxectl("cluster", "set", "api=on")
        self.token = node.pxectl("key", "add", "robot", "--role", "admin").stdout.split()[0]
        wait_for("the certificate authority", lambda: node.pxectl("cluster", "ca", check=False).returncode == 0)
        (host.dir / "ca.pem").write_text(node.pxectl("cluster", "ca").stdout)

    def curl(self, url, *options):
        """Repeats the request while no node answers, or while it asks for that."""
        return self.host.run("curl", "-sS", "--noproxy", "*", "--cacert", self.host.dir / "ca.pem", "-H", f"Authorization: Bearer {self.token}",
                             "--retry", PATIENCE, "--retry-delay", "1", "--retry-connrefused", "-w", "%{http_code}", "-o", self.host.dir / "reply",
                             *options, url).stdout

    def call(self, path, body=None, *options):
        node = self.site.lab.living()[0]
        status = self.curl(f"https://{url_host(node.ip)}:7443/api/v1/{path}", *(["-d", json.dumps(body)] if body is not None else []), *options)
        reply = json.loads((self.host.dir / "reply").read_text() or "{}")
        if status.startswith("4"):
            raise Refused(reply["error"])
        assert status.startswith("2"), reply
        return reply

    def task(self, task, **body):
        path = "tasks/" + self.call(f"run/{task}", body)["id"]
        ended = wait_for(f"the task {task}", lambda: (reply := self.call(path))["state"] != "running" and reply)
        if ended["code"] in REFUSALS:
            raise Refused(ended["messages"])
        assert ended["state"] == "done", ended
        return ended["result"]

    def add(self, kind, name, **fields):
        if "templates" in fields:
            fields["templates"] = {key: path.read_text() for key, path in fields["templates"].items()}
        if "disk_image" in fields:
            self.task("profile-add-disk", name=name, **fields)
        else:
            self.call(f"{kind}s/{name}?view=form", fields, "-X", "PUT")

    def push(self, name, path, *flags):
        if path.is_dir():
            run("tar", "-C", path, "-cf", path := path.with_suffix(".tar"), ".")
        upload = self.call("uploads", {"file": path.name, "bytes": path.stat().st_size})["id"]
        self.call(f"uploads/{upload}", None, "-T", path)
        self.task("image-push", name=name, upload=upload, **{flag.replace("-", "_"): True for flag in flags})

    def add_url(self, name, url, sha256):
        self.task("image-add", name=name, url=url, sha256=sha256)

    def pull(self, name, directory):
        [version] = [each for each in self.call("image-versions")["image_versions"] if each["image"] == name]
        for file in version["files"]:
            self.curl(f"http://{self.site.lab.living()[0].ip}/{name}/{file['path']}", "-f")
            (directory / file["path"]).parent.mkdir(parents=True, exist_ok=True)
            (self.host.dir / "reply").rename(directory / file["path"])

    def add_os(self, name, image, variables, secrets=()):
        self.task("profile-add-os", name=name, image=image, vars=variables, **({"secrets": secrets} if secrets else {}))

    def set_secret(self, name, host, value):
        self.call("secrets", {"name": name, "host": host, "value": value})

    def arm(self, host, profile):
        self.call("boot-once", {"host": host, "profile": profile})

    def once(self, host):
        return next(once for once in self.call("boot-once")["once"] if once["host"] == host)

    def newest_boot(self, mac):
        return next(iter(self.call(f"boots/{mac}").get("boots", [])), {})

    def hardware(self, mac):
        return next(machine for machine in self.call("machines")["machines"] if machine["mac"] == mac).get("hardware")

    def start_rollout(self, hosts, profile):
        return self.call("rollouts", {"hosts": hosts, "options": {"profile": profile, "canaries": 1}})["rollout"]["number"]

    def rollout(self, number):
        return self.call(f"rollouts/{number}")

    def export(self):
        return self.call("export")

    def back_up(self, directory):
        self.call("run/backup-create", {})
