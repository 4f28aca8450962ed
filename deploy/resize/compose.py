"""Starts the services of compose.yaml with the profile `five`, shrinks the cluster, and grows it again. `check` runs it."""

import json
import re

import yaml
from processes import DEPLOY, Container, Host

TOKEN = "a-token-for-this-check"
SERVICES = yaml.safe_load((DEPLOY / "compose/compose.yaml").read_text())["services"]


def service(host, name):
    """The container of a service. Variables of the form ${NAME:-default} get their default."""
    settings = SERVICES[name]
    env = {"ROTUNDA_DATA": "/var/lib/rotunda/data"}
    for variable, value in settings.get("environment", {}).items():
        if value is not None:
            env[variable] = re.sub(r"\$\{\w+:(.)(.*)\}", lambda found: found[2] if found[1] == "-" else TOKEN, value)
    # The service `certs` sees its volumes as one tree, so they are stored that way.
    folders = dict(volume.split(":") for volume in SERVICES["certs"]["volumes"])
    mounts = {"/certs": host.folder / "certs"}
    for volume, path, *_ in (volume.split(":") for volume in settings["volumes"]):
        mounts[path] = host.folder / folders.get(volume, volume).lstrip("/")
        mounts[path].mkdir(parents=True, exist_ok=True)
    return Container(host, name, settings["command"], env, mounts)


def main(host):
    for name in ("certs", "certs", "contacts"):
        host.run(service(host, name))
    for name in ("node-1", "node-2", "node-3", "router-1"):
        host.serve(service(host, name))
    router = host.servers["router-1"]
    host.wait_until("router-1 is healthy", router.is_ready)
    added = ("node-4", "node-5")

    def grow():
        for name in added:
            host.serve(service(host, name))
        host.run(service(host, "grow"))
        host.wait_until_ready()
        host.assert_shared(service(host, "grow"), 5)

    grow()
    host.import_catalogue(router, TOKEN)
    host.book(router)
    host.say("grew to five nodes right after the founding")

    shrink = service(host, "shrink")
    shrink.command.append("--output=json")
    assert json.loads(host.run(shrink))["removed"] == [4, 5]
    for name in added:
        host.stop(name)
    host.assert_shared(service(host, "shrink"), 3)
    host.book(router)
    host.say("shrank to three nodes")

    grow()
    host.book(router)
    host.say("grew again with the same volumes")


with Host("compose") as running:
    main(running)
