"""Runs the containers of a deployment as local processes, inside the namespaces that `check` creates.

Each container gets a loopback address and its host name, and folders in place of its mounts. Servers are restarted when
they exit, as Kubernetes and Docker do. Images, users, schedulers and network policies are left out.
"""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time
import urllib.request

DEPLOY = pathlib.Path(__file__).resolve().parent.parent
# Time limit of each step, in seconds: many times what it needs on a busy machine.
PATIENCE = 600


class Container:
    """A command with its variables. `mounts` maps paths in the container to folders. `program` is for a tool of this machine."""

    def __init__(self, host, name, command, env, mounts, program=None):
        self.program = program
        self.host, self.name, self.process, self.exits = host, name, None, []
        self.address = host.address_of(name)
        paths = re.compile("|".join(map(re.escape, ["/usr/bin", *sorted(mounts, key=len, reverse=True)])))
        folders = {"/usr/bin": host.programs, **mounts}

        def local(text):
            return paths.sub(lambda path: str(folders[path[0]]), str(text)).replace("0.0.0.0", self.address)

        self.command = [local(word) for word in command]
        self.env = {variable: local(value) for variable, value in env.items()}
        self.log = host.folder / f"{name}.log"

    def start(self):
        with self.log.open("a") as log:
            self.process = subprocess.Popen(self.command, executable=self.program, env=self.env, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def is_ready(self):
        try:
            with urllib.request.urlopen(f"http://{self.env['ROTUNDA_ADMIN']}/readyz", timeout=5):
                return True
        except OSError:
            return False

    def waits_to_be_added(self):
        """Whether the node has logged that, since it was last started by `Host.serve` or restarted."""
        return b"it is not a member of the cluster" in self.log.read_bytes()[self.log_start :]


class Host:
    """The running containers. Used with `with`, it stops them at the end, and prints their logs after a failure."""

    def __init__(self, title):
        self.title, self.programs = title, pathlib.Path(sys.argv[1])
        self.temporary = tempfile.TemporaryDirectory()
        self.folder = pathlib.Path(self.temporary.name)
        self.servers, self.addresses = {}, {}
        os.umask(0o077)
        os.environ["no_proxy"] = "*"
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        (self.folder / "nsswitch.conf").write_text("hosts: files\n")
        self.publish_names()
        for name in ("hosts", "nsswitch.conf"):
            subprocess.run(["mount", "--bind", self.folder / name, f"/etc/{name}"], check=True)

    def __enter__(self):
        return self

    def __exit__(self, failure, *_):
        for server in self.servers.values():
            server.process.kill()
            server.process.wait()
        for log in sorted(self.folder.glob("*.log")) if failure else []:
            print(f"--- {log.name}", *log.read_text().splitlines()[-15:], sep="\n", file=sys.stderr)
        self.temporary.cleanup()

    def say(self, text):
        print(f"{self.title}: {text}")

    def address_of(self, name):
        return self.addresses.setdefault(name, f"127.0.1.{len(self.addresses) + 1}")

    def publish_names(self):
        """Only running servers have a name."""
        names = "".join(f"{server.address} {name}\n" for name, server in self.servers.items())
        (self.folder / "hosts").write_text(f"127.0.0.1 localhost\n{names}")

    def serve(self, server):
        self.servers[server.name] = server
        self.publish_names()
        self.restart(server)

    def restart(self, server):
        server.log_start = server.log.stat().st_size if server.log.exists() else 0
        server.start()

    def stop(self, name):
        server = self.servers.pop(name)
        server.process.terminate()
        server.process.wait(PATIENCE)
        self.publish_names()

    def wait_until(self, what, condition):
        deadline = time.monotonic() + PATIENCE
        while not condition():
            assert time.monotonic() < deadline, f"timeout: {what}"
            for server in self.servers.values():
                if server.process.poll() is not None:
                    server.exits.append(server.process.returncode)
                    assert server.process.returncode == 0, f"{server.name} exited with {server.exits}"
                    self.restart(server)
            time.sleep(0.2)

    def wait_until_ready(self):
        self.wait_until("all servers are ready", lambda: all(server.is_ready() for server in self.servers.values()))

    def run(self, container, code=0):
        """Runs a container that must end with this exit code, and returns its output."""
        container.log.write_text("")
        container.start()
        try:
            self.wait_until(f"{container.name} ends", lambda: container.process.poll() is not None)
        finally:
            container.process.kill()
        assert container.process.returncode == code, f"{container.name} exited with {container.process.returncode}"
        return container.log.read_text()

    def rotunda(self, *arguments, env=None):
        return self.run(Container(self, "rotunda", ["/usr/bin/rotunda", *arguments], env or {}, {}))

    def placement(self, client):
        """The output of `rotunda placement`, with the certificate and the seeds of a container."""
        return json.loads(self.rotunda("placement", "--output", "json", env=client.env))

    def assert_shared(self, client, count):
        """Nodes 1 to `count` are the members, and have about the same number of replicas."""
        replicas = {node["id"]: node["replicas"] for node in self.placement(client)["nodes"]}
        assert list(replicas) == list(range(1, count + 1)), replicas
        assert min(replicas.values()) > 0 and max(replicas.values()) - min(replicas.values()) <= 2, replicas

    def import_catalogue(self, router, token):
        self.rotunda("import", DEPLOY / "config/meridian.yaml", "--router", f"http://{router.address}:8080", "--token", token)

    def book(self, router):
        """Books at every venue."""
        command = [sys.executable, DEPLOY / "docker/book.py", f"http://{router.address}:8080"]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
