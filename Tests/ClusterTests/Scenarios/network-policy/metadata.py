"""The refusal of a cloud's metadata service, on the cluster of network-policy.sh.

Nothing is sent to a metadata address. While a daemon is stopped, its sets get two addresses of the cluster's client.
"""

import json
import os
import re
import socket
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

from bed import Place, Task, cluster, ctl, eventually, expect, received, udp_packet

LAN, LAN6, STAND_IN, STAND_IN6 = "198.18.0.200", "fd00:198:18::200", "203.0.113.8", "2001:db8::8"
outside, node2 = (Place(name, f"/run/netns/{os.environ['CLUSTER_NAME']}-{name}") for name in ("client", "node2"))
for address in (STAND_IN, STAND_IN6):
    outside.run("ip", "address", "add", address, "dev", "lo")
    node2.run("ip", "route", "add", address, "via", LAN6 if ":" in address else LAN)
servers = [outside.listen(port) for port in (80, 53)]
clock, datagrams = (outside.listen(port, socket.SOCK_DGRAM) for port in (123, 5353))


def networks(node):
    """The namespaces that have a route out."""
    holder = Path(os.environ["CLUSTER_DIR"], f"n{node}/holder.pid").read_text().strip()
    paths = Path(f"/proc/{holder}/root/run/swarmd/network/networks").iterdir()
    places = (Place(path.name, path) for path in paths)
    return [place for place in places if "swarm_gateway" in place.run("nft", "list tables")]


def granted(node):
    chains = (place.run("nft", "list chain inet swarm_gateway to_metadata") for place in networks(node))
    macs = (mac for chain in chains for mac in re.findall(r"(?<!!= )(?:\w\w:){5}\w\w", chain))
    return {bytes.fromhex(mac.replace(":", "")) for mac in macs}


@contextmanager
def stand_in():
    cluster("stop", 2)
    for place in networks(2):
        assert "169.254.169.254" in place.run("nft", "list set inet swarm_gateway metadata4")
        for name, address in (("metadata4", STAND_IN), ("metadata6", STAND_IN6)):
            place.run("nft", f"add element inet swarm_gateway {name} {{ {address} }}")
    yield
    cluster("start", 2)


def paths(*tasks):
    return [(task, address, 80) for task in tasks for address in (STAND_IN, STAND_IN6)]


print("== only a granted stack and a labelled container reach the metadata service", flush=True)
create = ["service", "create", "--detach", "--no-resolve-image", "--network", "back", "--stop-grace-period", "0s"]
for stack in ("cloud", "plain"):
    labels = ["--label", f"com.docker.stack.namespace={stack}", "--container-label", "com.swarmd.metadata=allow"]
    ctl(*create, *labels, "--constraint", "node.hostname==node2", "--name", f"{stack}_app", "busybox", "sleep", "1000")
for name, labels in (("ordinary", []), ("labelled", ["--label", "com.swarmd.metadata=allow"])):
    cluster("ctl", 2, "run", "-d", "--name", name, "--network", "back", *labels, "busybox", "sleep", "1000")
cloud, plain, ordinary, labelled = (Task(2, name) for name in ("cloud_app", "plain_app", "ordinary", "labelled"))
assert granted(2) == {labelled.mac}
assert "swarmctl policy set --metadata allow cloud" in ctl("explain", "cloud_app")
ctl("policy", "set", "--metadata", "allow", "cloud")
eventually("the grant reaches the running task", lambda: granted(2) == {labelled.mac, cloud.mac})
with stand_in():
    expect(paths(cloud, labelled) + [(plain, STAND_IN, 53), (plain, LAN, 80)], paths(plain, ordinary))
    for _, address, port in paths(plain):
        with plain.open(socket.AF_INET6 if ":" in address else socket.AF_INET) as client:
            assert os.strerror(client.connect_ex((address, port))) == "Connection refused", address
    with plain.open(socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.sendto(b"time", (STAND_IN, 123))
    assert received(clock) == b"time"
    # A cloud's load balancer probes published ports from that address.
    with outside.open(socket.AF_INET) as probe:
        probe.bind((STAND_IN, 0))
        probe.connect(("198.18.0.12", 8080))
    (gateway,) = json.loads(plain.run("ip", "-j", "neigh", "show", "10.77.0.1"))
    router = bytes.fromhex(gateway["lladdr"].replace(":", ""))
    # The last frame has the tag of VLAN 0, which the gateway ignores.
    for task, tag, expected in ((cloud, b"", b"x"), (plain, b"", b""), (plain, b"\x81\0\0\0", b"")):
        with task.frames() as sender:
            sender.send(router + cloud.mac + tag + udp_packet(task.ip, STAND_IN, 5353, b"x"))
        assert received(datagrams) == expected, (task.name, tag)

print("== a build has the grant of its stack", flush=True)
context = Path(os.environ["CLUSTER_DIR"], "metadata-build")
context.mkdir()
(context / "Dockerfile").write_text("FROM busybox\nRUN echo step$((1 + 1)) && sleep 3\n")
for stack, count in (("plain", 0), ("cloud", 1)):
    command = [sys.argv[1], "ctl", "1", "build", "--no-cache", "--stack", stack, "-t", f"{stack}_image", context]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as build:
        assert any("step2" in line for line in build.stdout)
        assert len(granted(1)) == count, stack
        build.stdout.read()
    assert build.returncode == 0

ctl("policy", "rm", "cloud")
eventually("the grant ends with the policy", lambda: granted(2) == {labelled.mac})
