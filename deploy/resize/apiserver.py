"""Installs, resizes and rolls back the chart with Helm, in a Kubernetes that has no machines. `check` runs it.

The API server and the controllers of StatefulSets, Deployments, Jobs and disruption budgets are real. `Kubernetes` stands
in for the kubelet: it runs each pod as a local process, and reports its status. Nothing schedules pods, binds volumes or
enforces network policies.
"""

import datetime
import json
import secrets
import shutil
import ssl
import subprocess
import urllib.error
import urllib.request

from chart import CHART, TOKEN, VALUES, Release, pod_name
from processes import Container, Host

SERVER = "https://127.0.0.1:6443"
NAMESPACE = "/api/v1/namespaces/museums"
CONTROLLERS = "statefulset,deployment,replicaset,job,disruption,garbagecollector,serviceaccount"
WAIT = ["--wait", "--wait-for-jobs", "--timeout=5m"]


class Kubernetes(Host):
    def __init__(self):
        super().__init__("apiserver")
        # For each running pod, by uid: its containers that have not ended yet.
        self.pods, self.control_plane, self.runs_pods = {}, [], False
        # The container of the last hook.
        self.hook = None
        self.release, self.token = Release(self), secrets.token_hex()

    def __exit__(self, *failure):
        for container in [*(containers[0] for containers in self.pods.values()), *reversed(self.control_plane)]:
            container.process.kill()
            container.process.wait()
        super().__exit__(*failure)

    def tool(self, name, *arguments):
        env = {"KUBECONFIG": self.folder / "kubeconfig", "HOME": self.folder}
        return Container(self, name, [name, *arguments], env, {}, program=shutil.which(name))

    def start(self):
        key, tokens, config, ca = (self.folder / name for name in ("key.pem", "tokens.csv", "kubeconfig", "apiserver.crt"))
        subprocess.run(["openssl", "genrsa", "-out", key], check=True, capture_output=True)
        tokens.write_text(f"{self.token},check,check,system:masters\n")
        config.write_text(json.dumps({
            "clusters": [{"name": "check", "cluster": {"server": SERVER, "certificate-authority": str(ca)}}],
            "users": [{"name": "check", "user": {"token": self.token}}],
            "contexts": [{"name": "check", "context": {"cluster": "check", "user": "check", "namespace": "museums"}}],
            "current-context": "check",
        }))

        def start(*command):
            self.control_plane.append(self.tool(*command))
            self.control_plane[-1].start()

        def answers():
            assert all(part.process.poll() is None for part in self.control_plane), "the control plane does not start"
            try:
                return self.api("/api/v1/namespaces/default")
            except OSError:
                return False

        start("etcd", f"--data-dir={self.folder}/etcd")
        start(
            "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.1/24", f"--cert-dir={self.folder}",
            f"--token-auth-file={tokens}", "--authorization-mode=RBAC", f"--service-account-issuer={SERVER}",
            f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}",
        )
        self.wait_until("the API server answers", answers)
        start("kube-controller-manager", f"--kubeconfig={config}", f"--controllers={CONTROLLERS}", "--leader-elect=false", "--secure-port=0")
        self.api("/api/v1/namespaces", {"metadata": {"name": "museums", "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})
        self.runs_pods = True

    def api(self, path, body=None, method=None):
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": kind}
        request = urllib.request.Request(SERVER + path, body and json.dumps(body).encode(), headers, method=method)
        with urllib.request.urlopen(request, context=ssl.create_default_context(cafile=self.folder / "apiserver.crt"), timeout=60) as reply:
            return json.load(reply)

    def wait_until(self, what, condition):
        super().wait_until(what, lambda: self.run_pods() or condition())

    def run_pods(self):
        """Starts the processes of new pods, stops those of deleted ones, and reports changes."""
        if not self.runs_pods:
            return
        pods = {pod["metadata"]["uid"]: pod for pod in self.api(f"{NAMESPACE}/pods")["items"]}
        for uid in [uid for uid in self.pods if uid not in pods or "deletionTimestamp" in pods[uid]["metadata"]]:
            container = self.pods.pop(uid)[0]
            if container.name in self.servers:
                self.stop(container.name)
            container.process.kill()
            container.process.wait()
        for uid, pod in pods.items():
            if pod["status"]["phase"] in ("Succeeded", "Failed") or "deletionTimestamp" in pod["metadata"]:
                continue
            if uid not in self.pods:
                self.pods[uid] = self.start_pod(pod)
            phase, is_ready = self.state(uid)
            was_ready = any((condition["type"], condition["status"]) == ("Ready", "True") for condition in pod["status"].get("conditions", []))
            if (phase, is_ready) != (pod["status"]["phase"], was_ready):
                now = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
                status = {"phase": phase, "conditions": [{"type": "Ready", "status": str(is_ready), "lastTransitionTime": now}]}
                try:
                    self.api(f"{NAMESPACE}/pods/{pod['metadata']['name']}/status", {"status": status}, "PATCH")
                except urllib.error.HTTPError as error:
                    assert error.code == 404, error.read()

    def start_pod(self, pod):
        self.release.resources = [{**settings, "kind": "ConfigMap"} for settings in self.api(f"{NAMESPACE}/configmaps")["items"]]
        spec, labels = pod["spec"], pod["metadata"]["labels"]
        # A pod of a StatefulSet gets its name from the headless Service.
        name = f"{spec['hostname']}.{spec['subdomain']}.museums.svc.cluster.local" if "subdomain" in spec else pod["metadata"]["name"]
        containers = [self.release.container(name, spec, container, labels) for container in spec.get("initContainers", []) + spec["containers"]]
        if spec["restartPolicy"] == "Always":
            self.serve(containers[0])
        else:
            if "--prepare" in containers[0].command:
                self.hook = containers[0]
            else:
                self.release.client = containers[0]
            containers[0].start()
        return containers

    def state(self, uid):
        """A pod's phase, and whether it is ready. A Job's next container starts when the previous one has succeeded."""
        container, *later = self.pods[uid]
        if container.name in self.servers:
            return "Running", container.is_ready()
        code = container.process.poll()
        if code == 0 and later:
            self.pods[uid] = later
            later[0].start()
        elif code is not None:
            del self.pods[uid]
            return "Failed" if code else "Succeeded", False
        return "Running", False

    def upgrade(self, values, *flags):
        sets = [f"--set={value}" for value in [*VALUES, "nodes.minReadySeconds=0,routers.replicas=1", values]]
        return self.tool("helm", "upgrade", "--install", "tickets", CHART, *sets, *WAIT, *flags)

    def rollback(self, revision, code=0):
        return self.run(self.tool("helm", "rollback", "tickets", str(revision), *WAIT), code)

    def assert_members(self, count):
        """Nodes 1 to `count` are the members and the only pods, and one of them may be evicted."""
        budget = "/apis/policy/v1/namespaces/museums/poddisruptionbudgets/tickets-rotunda-node"
        wanted = {"expectedPods": count, "currentHealthy": count, "disruptionsAllowed": 1}
        self.wait_until(f"{count} nodes are ready", lambda: wanted.items() <= self.api(budget)["status"].items())
        self.assert_shared(self.release.client, count)


def main(host):
    host.start()
    for values in sorted(CHART.glob("ci/*-values.yaml")):
        # PodMonitor and ScaledObject are not part of Kubernetes.
        without = "--set=podMonitor.enabled=false,autoscaling.keda.enabled=false"
        manifest = host.folder / "manifest.yaml"
        manifest.write_bytes(subprocess.check_output(["helm", "template", "tickets", CHART, "--namespace=museums", "--values", values, without]))
        host.run(host.tool("kubectl", "apply", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "--filename", manifest))
    host.say("the API server accepts the resources of all values in rotunda/ci, without a warning")

    host.run(host.upgrade("nodes.count=3"))
    host.assert_members(3)
    first = dict(host.servers)
    [router] = [server for name, server in first.items() if "router" in name]
    host.import_catalogue(router, TOKEN)
    host.run(host.upgrade("nodes.count=5"))
    host.assert_members(5)
    host.say("Helm installed three nodes, and grew them to five")

    host.run(host.upgrade("nodes.count=3,tls.clientSecret=,placement.repairAfter="), code=1)
    assert "tls.clientSecret" in host.hook.log.read_text()
    host.assert_members(5)
    host.say("a failed hook stops the upgrade before a pod is deleted")

    added = [host.servers[pod_name(node)] for node in (4, 5)]
    host.run(host.upgrade("nodes.count=3"))
    host.assert_members(3)
    assert all(node.exits == [0] for node in added), "a pod was deleted before its node had left"
    assert len(host.api(f"{NAMESPACE}/persistentvolumeclaims")["items"]) == 5
    host.rollback(2)
    host.assert_members(5)
    host.say("shrank to three nodes, and a rollback grew to five with the same volumes")

    # Helm dies while its hook runs. The nodes leave nevertheless, and their pods stay.
    added = [host.servers[pod_name(node)] for node in (4, 5)]
    helm, host.hook = host.upgrade("nodes.count=3"), None
    helm.start()
    try:
        host.wait_until("the hook runs", lambda: host.hook)
    finally:
        helm.process.kill()
        helm.process.wait()
    host.wait_until("the nodes have left", lambda: all(node.exits and node.waits_to_be_added() for node in added))
    # Helm 3 refuses resources that exist and that the interrupted revision lacks. docs/deploy.md says to repeat.
    if host.run(host.tool("helm", "version", "--short")).startswith("v3."):
        assert "no Job with the name" in host.rollback(5, code=1)
    host.rollback(5)
    host.wait_until("the balancer has ended", lambda: not host.placement(host.release.client)["balancing_once"])
    host.assert_members(5)
    host.say("the rollback of an interrupted upgrade adds the nodes that have left")

    host.rollback(1)
    host.assert_members(3)
    assert host.servers == first and not any(server.exits for server in first.values()), "another pod was restarted"
    host.book(router)
    host.say("a rollback shrank to three nodes, and nothing restarted the first pods")


if __name__ == "__main__":
    with Kubernetes() as running:
        main(running)
