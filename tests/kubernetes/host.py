"""A host that runs pods: containerd, kubelet, the proxy for Services, and DNS."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import image
from cluster import ADDRESS, PODS, Cluster, output, within

NAME = "host"
DOMAIN = "cluster.local"
# The parent cgroup of all pods. scripts/kubernetes creates and deletes it.
CGROUP = "guardian-kubernetes"
PAUSE = "localhost/pause:1"
# The command for the images and containers of pods.
CONTAINERS = ["ctr", "--namespace", "k8s.io"]
CONTAINERD = """version = 2
root = "{work}/containerd"
state = "{work}/run"
[grpc]
address = "{work}/containerd.sock"
[plugins.'io.containerd.internal.v1.opt']
path = "{work}/opt"
[plugins.'io.containerd.grpc.v1.cri']
sandbox_image = "{pause}"
disable_apparmor = true
restrict_oom_score_adj = true
[plugins.'io.containerd.grpc.v1.cri'.cni]
bin_dir = "/usr/lib/cni"
conf_dir = "{work}/cni"
[plugins.'io.containerd.grpc.v1.cri'.containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
[plugins.'io.containerd.grpc.v1.cri'.containerd.runtimes.runc.options]
SystemdCgroup = false
"""
# Every pod has its own route, so requests from one pod to another through a Service pass the rules of the host.
NETWORK = {"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "ptp", "ipam": {
    "type": "host-local", "subnet": PODS, "routes": [{"dst": "0.0.0.0/0"}]}}]}
KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
    "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
    "authorization": {"mode": "AlwaysAllow"},
    "cgroupDriver": "cgroupfs", "cgroupRoot": f"/{CGROUP}", "enforceNodeAllocatable": [], "failCgroupV1": False,
    "clusterDNS": [ADDRESS], "clusterDomain": DOMAIN, "resolvConf": "", "failSwapOn": False,
    "evictionHard": {"nodefs.available": "1%", "memory.available": "50Mi"},
    # On a disk that is 85 % full, the kubelet would delete images, and there is no registry to fetch them again.
    "imageGCHighThresholdPercent": 100,
}
PROXY = {
    "apiVersion": "kubeproxy.config.k8s.io/v1alpha1", "kind": "KubeProxyConfiguration", "mode": "nftables",
    "hostnameOverride": NAME, "clusterCIDR": PODS, "conntrack": {"maxPerCore": 0},
}
# The CoreDNS settings are like those of kubeadm, without a cache for the names of pods.
DNS = """. {{
    bind {address}
    errors
    kubernetes {domain} {{
        kubeconfig {access}
        ttl 30
    }}
}}
"""


class Host(Cluster):
    """A control plane with one host, whose pods run images that this process makes."""

    def start(self):
        work, socket = self.work, f"{self.work}/containerd.sock"
        # An overlay keeps writes to /var off the real machine. Unlike the tmpfs for /run, it has room for large files.
        for folder in ("upper", "temporary", "cni"):
            os.mkdir(f"{work}/{folder}")
        layers = f"lowerdir=/var,upperdir={work}/upper,workdir={work}/temporary"
        subprocess.run(["mount", "-t", "overlay", "overlay", "-o", layers, "/var"], check=True)
        super().start()
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1", encoding="ascii")
        os.environ["CONTAINERD_ADDRESS"] = socket
        self.write(f"{work}/cni/pods.conflist", json.dumps(NETWORK))
        settings = self.write(f"{work}/containerd.toml", CONTAINERD.format(work=work, pause=PAUSE))
        self.run("containerd", "containerd", f"--config={settings}")
        settings = self.write(f"{work}/dns", DNS.format(address=ADDRESS, domain=DOMAIN, access=self.access("admin")))
        self.run("dns", "coredns", f"-conf={settings}")
        settings = self.settings("proxy", PROXY | {"clientConnection": {"kubeconfig": self.access("proxy")}})
        self.run("proxy", "kube-proxy", f"--config={settings}")
        within(30, "containerd responds", lambda: output("ctr", "version"))
        self.add_image("/bin/sleep", [PAUSE], ["infinity"])
        settings = self.settings("kubelet", KUBELET | {"containerRuntimeEndpoint": f"unix://{socket}"})
        self.run("kubelet", "kubelet", f"--config={settings}", f"--kubeconfig={self.access('host')}",
                 f"--root-dir={work}/kubelet", f"--hostname-override={NAME}", f"--node-ip={ADDRESS}")
        within(60, "the host is ready", lambda: "True" in output(
            "kubectl", "get", "node", NAME, "-o", "jsonpath={.status.conditions[?(@.type=='Ready')].status}"))

    def add_database(self):
        """Starts PostgreSQL on the host, outside the pods. Returns its address."""
        folder, programs = f"{self.work}/postgres", max(Path("/usr/lib/postgresql").glob("*/bin"))
        os.chmod(self.work, 0o711)
        os.mkdir(folder, 0o700)
        shutil.chown(folder, "postgres")
        as_user = ["runuser", "-u", "postgres", "--"]
        output(*as_user, f"{programs}/initdb", f"--pgdata={folder}", "--username=guardian", "--auth=trust")
        with open(f"{folder}/pg_hba.conf", "a", encoding="ascii") as rules:
            rules.write(f"host all all {PODS} trust\n")
        self.run("postgres", *as_user, f"{programs}/postgres", "-D", folder, "-c", f"listen_addresses={ADDRESS}",
                 "-c", "unix_socket_directories=")
        return f"postgres://guardian@{ADDRESS}/postgres?sslmode=disable"

    def settings(self, name, values):
        return self.write(f"{self.work}/{name}.json", json.dumps(values))

    def add_image(self, program, names, arguments=(), tools=()):
        """Makes an image of a program, under one or more names."""
        archive = f"{self.work}/image.tar"
        image.write(archive, program, names, arguments, tools)
        output(*CONTAINERS, "images", "import", archive)
        os.remove(archive)

    @staticmethod
    def running(pod):
        """The ids of the running containers of Guardian in the pods with this name, including deleted pods."""
        named = f'labels."io.kubernetes.pod.name"=={pod},labels."io.kubernetes.container.name"==guardian'
        running = output(*CONTAINERS, "tasks", "list").splitlines()
        return {one for one in output(*CONTAINERS, "containers", "list", "--quiet", named).split()
                if any(line.split()[0] == one and "RUNNING" in line for line in running)}

    def add_volumes(self, number):
        """Creates empty volumes of the default storage class."""
        call = self.call
        call("POST", "/apis/storage.k8s.io/v1/storageclasses", {
            "metadata": {"name": "disks", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
            "provisioner": "kubernetes.io/no-provisioner", "volumeBindingMode": "WaitForFirstConsumer"})
        here = {"key": "kubernetes.io/hostname", "operator": "In", "values": [NAME]}
        for name, mode in [(f"disk-{at}", "ReadWriteOnce") for at in range(number)] + [("shared", "ReadWriteMany")]:
            os.makedirs(f"{self.work}/volumes/{name}")
            call("POST", "/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": {
                "capacity": {"storage": "10Gi"}, "accessModes": [mode], "storageClassName": "disks",
                "local": {"path": f"{self.work}/volumes/{name}"},
                "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [here]}]}}}})

    def last_words(self):
        super().last_words()
        for command in ("get pods,pvc -A -o wide", "get events -n guardian --sort-by=.lastTimestamp",
                        "logs -n guardian -l app.kubernetes.io/name=guardian --tail=15 --all-containers --prefix "
                        "--ignore-errors"):
            done = subprocess.run(["kubectl", *command.split()], capture_output=True, text=True, check=False)
            print("\n".join((done.stdout + done.stderr).splitlines()[-40:]), file=sys.stderr)
