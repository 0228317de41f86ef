"""Egress lists on the cluster of network-policy.sh. Every outside address belongs to the cluster's own client."""

import json
import os
import socket
from pathlib import Path

from bed import (
    Place,
    Task,
    cluster,
    ctl,
    eventually,
    expect,
    forwards_dns,
    ipv6,
    is_reset,
    received,
    refusals,
    udp_packet,
)

LAN, LAN6, PUBLIC, PUBLIC6, LINK_LOCAL = "198.18.0.200", "fd00:198:18::200", "203.0.113.7", "2001:db8::7", "169.254.7.7"
NODE, NODE_PUBLIC = "198.18.0.12", "203.0.113.12"
outside, node1, node2 = (
    Place(name, f"/run/netns/{os.environ['CLUSTER_NAME']}-{name}") for name in ("client", "node1", "node2")
)
for address in (PUBLIC, PUBLIC6, LINK_LOCAL):
    outside.run("ip", "address", "add", address, "dev", "lo")
    node2.run("ip", "route", "add", address, "via", LAN6 if ":" in address else LAN)
node2.run("ip", "address", "add", NODE_PUBLIC, "dev", "lo")
servers = {port: outside.listen(port) for port in (443, 5432, 7005, 9000)}
listeners = [node1.listen(443), node1.listen(444), node2.listen(443)]
upstream, datagrams = outside.listen(53, socket.SOCK_DGRAM), outside.listen(5353, socket.SOCK_DGRAM)
db, web, visitor = Task(2, "shop_db"), Task(2, "shop_web"), Task(3, "visitor")
friend, sealed = Task(1, "shop_friend", ""), Task(3, "shop_sealed", "")
create = ["service", "create", "--detach", "--no-resolve-image", "--network", "back", "--name"]
ctl(*create, "legacy", "--external-addresses", LAN)
(legacy,), (web_vip,) = eventually("legacy resolves", lambda: db.resolve("legacy")), db.resolve("web")
gateway = json.loads(friend.run("ip", "-j", "route", "show", "default"))[0]["gateway"]
published = [(outside, f"198.18.0.1{node}", port) for node in (1, 2, 3) for port in (8080, 8083)]
always = published + [
    (outside, NODE, 8082),
    (outside, "fd00:198:18::11", 8080),
    (db, web_vip, 80),
    (db, ipv6(web.ip), 80),
]
listed = [(db, address, 5432) for address in (LAN, LAN6, legacy)] + [
    (db, LAN, 7005),
    (db, PUBLIC, 443),
    (db, PUBLIC6, 443),
]
unlisted = [(db, address, 443) for address in (LAN, LAN6, legacy, LINK_LOCAL, NODE, NODE_PUBLIC)] + [(db, PUBLIC, 5432)]


def allow(service, rules):
    ctl("service", "update", "--detach", "--allow-to", rules, f"shop_{service}")


def forged_frames():
    """Counts the frames of db that get out with another source address, another MAC or a VLAN tag."""
    router = bytes.fromhex(json.loads(db.run("ip", "-j", "neigh", "show", "10.77.0.1"))[0]["lladdr"].replace(":", ""))
    with db.frames() as sender:
        for head, source in [(db.mac, web.ip), (b"\x02\0\0\0\0\x01", db.ip), (db.mac + b"\x81\0\0\0", db.ip)]:
            sender.send(router + head + udp_packet(source, LAN, 5353, b"x"))
    return len(received(datagrams))


print("== without a list, only a service on internal networks has no egress", flush=True)
earlier = db.open(socket.AF_INET)
earlier.connect((LAN, 9000))
expect(always + listed + unlisted + [(friend, gateway, 444)], [(sealed, LAN, 443), (sealed, NODE, 443)])
assert forged_frames() == 3
eventually("DNS forwarding", lambda: forwards_dns(db, upstream))

print("== a list lets out only what it names, on every network", flush=True)
allow("db", f"198.18.0.128/25:5432,{LAN}:5432,{LAN}:7000-7010,[fd00:198:18::/64]:5432,internet:443")
allow("friend", f"{gateway}:443")
expect(
    always + listed + [(web, LAN, 443), (friend, gateway, 443)], unlisted + [(friend, gateway, 444), (friend, LAN, 443)]
)
assert is_reset(earlier) and forged_frames() == 0 and not forwards_dns(db, upstream)
for _, address, port in unlisted:
    with db.open(socket.AF_INET6 if ":" in address else socket.AF_INET) as client:
        assert os.strerror(client.connect_ex((address, port))) == "Connection refused", address
db.run("ip", "route", "add", LAN, "via", db.others[0].rpartition(".")[0] + ".1")
expect([(db, LAN, 5432)], [(db, LAN, 443)])
db.run("ip", "route", "del", LAN)
rows = eventually("all nodes report their refusals", refusals)
assert "443/tcp" in rows["shop/db", LAN6]["Ports"] and ("shop/sealed", LAN) in rows, rows
assert f"{LINK_LOCAL} 443/tcp" in ctl("explain", "--all", "shop_db")

print("== it is repaired, and holds without the daemon", flush=True)
holder = Path(os.environ["CLUSTER_DIR"], "n2/holder.pid").read_text().strip()
for path in Path(f"/proc/{holder}/root/run/swarmd/network/networks").iterdir():
    Place("a network", path).run("nft", "delete table inet swarm_egress")
expect(listed, unlisted)
cluster("stop", 2)
expect(always + listed, unlisted)
cluster("start", 2)

print("== a stack's policy is the default and the ceiling, from a task's first packet on", flush=True)
ctl("policy", "set", "--allow-to", f"{LAN}:5432", "--allow-from", "./*", "shop")
expect(always + [(db, LAN, 5432), (web, LAN, 5432)], [(db, PUBLIC, 443), (web, LAN, 443), (visitor, web.ip, 80)])
first = cluster("ctl", 1, "service", "run", "shop_web", "nc", LAN, "9000", check=False)
assert first.returncode == 1 and "refused" in first.stderr, first
assert "9000/tcp" in eventually("all nodes report their refusals", refusals)["shop/web", LAN]["Ports"]
ctl("doctor", "--cluster", "--wait", "25s")
context = Path(os.environ["CLUSTER_DIR"], "build")
context.mkdir()
(context / "Dockerfile").write_text(f"FROM busybox\nRUN nc {LAN} 5432 -e true && ! nc {LAN} 443 -e true\n")
ctl("build", "--stack", "shop", "-t", "shop_image", context)
assert ("shop/build", LAN) in eventually("all nodes report their refusals", refusals)
ctl("policy", "rm", "shop")

print("== none forwards no DNS query through the node", flush=True)
allow("web", "none")
expect(always + listed + [(visitor, web.ip, 80)], [(web, LAN, 5432)])
assert "NXDOMAIN" in web.run("dig", "+time=5", "+tries=1", "@127.0.0.11", "outside.test") and web.resolve("db")
