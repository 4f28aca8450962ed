"""Installs the chart with TLS, and upgrades it to other values of nodes.count. `check` runs it."""

import re
import subprocess

import yaml
from processes import DEPLOY, Container, Host

CHART = DEPLOY / "helm/rotunda"
TOKEN = "a-token-for-this-check"
VALUES = [
    "nodes.shards=5,nodes.memory=128MiB,routers.adminTokens.existingSecret=tokens,placement.repairAfter=20m",
    "tls.nodesSecret=nodes,tls.routersSecret=router-1,tls.clientSecret=client-1",
]


def pod_name(node):
    return f"tickets-rotunda-node-{node}.tickets-rotunda-node.museums.svc.cluster.local"


class Release:
    """Does what Helm and the controllers of Kubernetes do with the rendered resources, in their order."""

    def __init__(self, host):
        self.host, self.resources, self.templates = host, [], {}
        self.secrets = host.folder / "certs"
        host.rotunda("certs", "init", self.secrets, "--cluster=meridian", "--nodes=5", "--routers=1", "--clients=1")
        for name in ("nodes", "tokens"):
            (self.secrets / name).mkdir()
        (self.secrets / "tokens/admin-tokens").write_text(TOKEN)
        (self.secrets / "nodes/ca.pem").symlink_to("../node-1/ca.pem")
        for node in range(1, 6):
            for file in ("cert.pem", "key.pem"):
                (self.secrets / f"nodes/node-{node}.{file}").symlink_to(f"../node-{node}/{file}")

    @staticmethod
    def render(values, chart=CHART, defaults=VALUES):
        command = ["helm", "template", "tickets", chart, "--namespace=museums", *(f"--set={value}" for value in [*defaults, values])]
        return [resource for resource in yaml.safe_load_all(subprocess.check_output(command)) if resource]

    def container(self, name, pod, spec, labels=None):
        """A container of a pod. Like the kubelet, it reads ConfigMaps as they are now, and a missing label as empty."""
        maps = {resource["metadata"]["name"]: resource["data"] for resource in self.resources if resource["kind"] == "ConfigMap"}
        env = {}
        for variable in spec["env"]:
            source = variable.get("valueFrom", {})
            if reference := source.get("configMapKeyRef"):
                value = maps[reference["name"]][reference["key"]]
            elif reference := source.get("fieldRef"):
                value = labels.get(re.fullmatch(r"metadata\.labels\['(.*)'\]", reference["fieldPath"])[1], "")
            else:
                value = re.sub(r"\$\((\w+)\)", lambda name: env[name[1]], variable["value"])
            env[variable["name"]] = value
        secrets = {volume["name"]: volume["secret"]["secretName"] for volume in pod.get("volumes", []) if "secret" in volume}
        mounts = {}
        for mount in spec.get("volumeMounts", []):
            if mount["name"] in secrets:
                mounts[mount["mountPath"]] = self.secrets / secrets[mount["name"]]
            elif mount["name"] == "data":
                mounts[mount["mountPath"]] = self.host.folder / f"volume-{name}"
        return Container(self.host, name, spec["command"] + spec.get("args", []), env, mounts)

    def job(self, resources, is_hook):
        """The containers of the hook or of the other Job, in the order in which they run."""
        jobs = [resource for resource in resources if resource["kind"] == "Job"]
        [job] = [job for job in jobs if ("helm.sh/hook" in job["metadata"]["annotations"]) == is_hook]
        pod = job["spec"]["template"]["spec"]
        return [self.container(spec["name"], pod, spec) for spec in pod.get("initContainers", []) + pod["containers"]]

    def hook(self, values, code=0):
        [container] = self.job(self.render(values), is_hook=True)
        return self.host.run(container, code)

    def apply(self, resources):
        """Starts and stops pods. A pod whose template has changed is replaced, and must get ready before the next."""
        self.resources = resources
        wanted = {}
        for resource in resources:
            if resource["kind"] == "StatefulSet":
                for node in range(resource["spec"]["replicas"], 0, -1):
                    labels = {"apps.kubernetes.io/pod-index": str(node), "topology.kubernetes.io/zone": f"zone-{node}"}
                    wanted[pod_name(node)] = (resource["spec"]["template"], labels)
            elif resource["kind"] == "Deployment":
                wanted["router"] = (resource["spec"]["template"], {})
        for name in set(self.host.servers) - set(wanted):
            self.host.stop(name)
        for name, (template, labels) in wanted.items():
            runs = name in self.host.servers
            if runs and self.templates[name] == template:
                continue
            if runs:
                self.host.stop(name)
            self.templates[name] = template
            self.host.serve(self.container(name, template["spec"], template["spec"]["containers"][0], labels))
            if runs:
                self.host.wait_until_ready()

    def finish(self):
        """Runs the Job, and waits like `--wait`."""
        for container in self.job(self.resources, is_hook=False):
            self.host.run(container)
        self.host.wait_until_ready()
        self.client = container

    def upgrade(self, values):
        self.hook(values)
        self.apply(self.render(values))
        self.finish()


def main(host):
    release = Release(host)
    node = lambda number: host.servers[pod_name(number)]
    first_processes = lambda: [host.servers[name].process.pid for name in ["router", *map(pod_name, (1, 2, 3))]]

    # Argo CD runs the hook before the first installation, too.
    release.upgrade("nodes.count=3")
    host.import_catalogue(host.servers["router"], TOKEN)
    host.book(host.servers["router"])
    placement = host.placement(release.client)
    assert [member["zone"] for member in placement["nodes"]] == ["zone-1", "zone-2", "zone-3"], placement
    assert placement["settings"]["repair_after_seconds"] == 1200, placement
    host.say("three nodes are founded, with their zones and the values `placement`")

    without_client = "tls.clientSecret=,placement.repairAfter="
    release.hook(f"nodes.count=3,{without_client}")
    assert "tls.clientSecret" in release.hook(f"nodes.count=5,{without_client}", code=1)
    host.say("without a client's certificate, only an upgrade that changes the count is stopped")

    before = first_processes()
    release.hook("nodes.count=5")
    release.apply(release.render("nodes.count=5"))
    host.wait_until("the new nodes wait", lambda: node(4).waits_to_be_added() and node(5).waits_to_be_added())
    release.finish()
    host.assert_shared(release.client, 5)
    release.upgrade("nodes.count=5")
    assert first_processes() == before, "growing restarted a pod"
    host.book(host.servers["router"])
    host.say("grew to five nodes without a restart, and the Jobs can be repeated")

    # This also restarts the founders with five peers. Three nodes now have room for 12 of the 15 replicas.
    release.upgrade("nodes.count=5,nodes.maxShards=4")
    assert "shard" in release.hook("nodes.count=3,nodes.maxShards=4", code=1)
    assert not any(member["leaving"] for member in host.placement(release.client)["nodes"])
    release.upgrade("nodes.count=5")
    host.say("an impossible leave stops the upgrade, and changes nothing")

    before = first_processes()
    release.hook("nodes.count=3")
    host.wait_until("the nodes that have left wait", lambda: node(4).waits_to_be_added() and node(5).waits_to_be_added())
    assert node(4).exits == node(5).exits == [0], "a node that has left must exit once"
    release.upgrade("nodes.count=3")
    host.assert_shared(release.client, 3)
    host.book(host.servers["router"])
    host.say("shrank to three nodes")

    release.upgrade("nodes.count=5")
    host.assert_shared(release.client, 5)
    assert first_processes() == before, "shrinking or growing restarted a pod"
    host.book(host.servers["router"])
    host.say("grew again with the same volumes")

    host.rotunda("certs", "init", host.folder / "other", "--cluster=meridian", "--clients=1")
    (release.secrets / "stranger").symlink_to("../other/client-1")
    assert "certificate" in release.hook("nodes.count=5,tls.clientSecret=stranger")
    host.say("the hook says so if nodes refuse its certificate")

    # The balancer's round waits for a silent node.
    host.stop(pod_name(4))
    host.rotunda("balance", "--once", "--wait=0", env=release.client.env)
    resize, _ = release.job(release.resources, is_hook=False)
    resize.command = [re.sub("--wait=.*", "--wait=1", word) for word in resize.command]
    assert "waiting for the balancer" in host.run(resize, code=1)
    host.say("a repeated Job waits for the balancing that has begun")

    for number in (1, 2, 3):
        host.stop(pod_name(number))
    assert "node 5 may be running" in release.hook("nodes.count=3", code=3)
    release.hook("nodes.count=5")
    host.say("without a majority, only an upgrade that lowers the count is stopped")


if __name__ == "__main__":
    with Host("chart") as running:
        main(running)
