"""The checks of network-policy.sh. The argument is the path of Scripts/cluster."""

import os
import socket
import subprocess
import time
from pathlib import Path

from bed import (
    Place,
    Task,
    cluster,
    connected,
    ctl,
    eventually,
    expect,
    forwards_dns,
    ipv6,
    ipv6_packet,
    is_reset,
    received,
    refusals,
    udp_packet,
)

RULES = "web:5432,web:5353/udp,web:7000-7010,monitoring/*:9187,*:6000"
NODES = (1, 2, 3)
START = time.monotonic()

db, visitor = Task(2, "shop_db"), Task(3, "visitor")
web = {node: Task(node, "shop_web") for node in NODES}
other = {node: Task(node, "shop_other") for node in NODES}
lone, friend = Task(1, "shop_lone", ""), Task(1, "shop_friend", "")
outside = Place("a client outside", f"/run/netns/{os.environ['CLUSTER_NAME']}-client")
servers = {port: db.listen(port) for port in (5432, 5433, 6000, 7005, 7011, 9187)}
listeners = [outside.listen(9000), lone.listen(81)]
datagrams, upstream = db.listen(5353, socket.SOCK_DGRAM), outside.listen(53, socket.SOCK_DGRAM)
(vip,) = eventually("db resolves", lambda: web[1].resolve("db"))
db_addresses = [db.ip, vip, ipv6(db.ip), ipv6(vip)]
published = [(outside, f"198.18.0.1{node}", 8080) for node in NODES] + [
    (outside, "198.18.0.12", 8082),
    (outside, "fd00:198:18::11", 8080),
    (outside, "fd00:198:18::12", 8080),
    (other[1], "198.18.0.11", 8080),
    (other[2], "198.18.0.12", 8080),
]


def step(title):
    print(f"== {title} (at {time.monotonic() - START:.0f} s)", flush=True)


def to_db(tasks, port=5432):
    return [(task, address, port) for task in tasks for address in db_addresses]


def allow(rules):
    ctl("service", "update", "--detach", "--allow-from", rules, "shop_db")


def consistent():
    return ctl("doctor", "--cluster", "--wait", "25s")


def empty_backlog(port):
    """Forgets the connections that earlier checks have left at a port of db."""
    servers[port].close()
    servers[port] = db.listen(port)


def accept(port):
    server = servers[port].accept()[0]
    server.settimeout(30)
    return server


def establish(task, address, port):
    """Returns both ends of a new connection to db."""
    empty_backlog(port)
    client = task.open(socket.AF_INET6 if ":" in address else socket.AF_INET)
    client.connect((address, port))
    return client, accept(port)


def send_forgeries():
    """Sends frames that no list allows from `other` to db. Returns their names."""
    names = set()
    for node in (1, 2):
        own, stolen = other[node], web[node]
        head = db.mac + own.mac

        def udp(source, destination=db.ip):
            return lambda text: udp_packet(source, destination, 5353, text)

        frames = {
            "address": (head, udp(stolen.ip)),
            "IPv6 address": (head, udp(ipv6(stolen.ip), ipv6(db.ip))),
            "VLAN tag": (head + b"\x81\x00\x00\x00", udp(own.ip)),
            "address on another network": (head, udp(own.ip, db.others[0])),
            "MAC": (db.mac + b"\x02\x00\x00\x00\x00\x01", lambda text, own=own: udp_packet(own.ip, db.ip, 1, text)),
        }
        # VXLAN carries neither broadcasts nor address resolution.
        if node == 2:
            claim = own.mac + socket.inet_aton("10.77.0.200") + db.mac + socket.inet_aton(db.ip)
            advert = b"\x88\x00\x00\x00\x20\x00\x00\x00" + socket.inet_pton(socket.AF_INET6, "fd00:77::c8")
            frames["broadcast"] = (b"\xff" * 6 + own.mac, udp(own.ip, "10.77.0.255"))
            frames["ARP"] = (head, lambda text, claim=claim: bytes.fromhex("08060001080006040002") + claim + text)
            frames["advertisement"] = (
                head,
                lambda text, own=own, advert=advert: ipv6_packet(ipv6(own.ip), ipv6(db.ip), 58, advert + text),
            )
        with own.frames() as sender:
            for kind, (header, build) in frames.items():
                name = f"<{kind} from node {node}>".encode()
                sender.send(header + build(name))
                names.add(name)
    return names


def forgeries():
    """Returns the names of the forged frames that were sent, and of those that reached db."""
    with db.frames() as capture:
        names = send_forgeries()
        data = received(capture)
    return names, {name for name in names if name in data}


step("without a list, everything arrives, except over ingress")
expect(to_db(other.values()) + published, refused=[(other[1], db.others[0], 5432)])
eventually("all forged frames arrive", lambda: (lambda sent, arrived: sent == arrived)(*forgeries()))
earlier = [establish(other[node], address, 5432) for node in (1, 2) for address in db_addresses]
kept = establish(web[1], vip, 5432)

step("a list admits only what it names")
allow(RULES)
strangers = [*other.values(), visitor]
allowed = to_db(web.values()) + to_db(web.values(), 7005) + to_db(strangers, 6000) + published
allowed += [(db, other[1].ip, 80), (db, ipv6(other[2].ip), 80), (db, "198.18.0.200", 9000), (other[1], web[2].ip, 80)]
refused = to_db(strangers) + to_db(web.values(), 5433) + to_db(web.values(), 7011) + to_db(web.values(), 9187)
refused += [(task, db.others[0], 5432) for task in other.values()] + [(db, vip, 5432)]
expect(allowed + [(friend, lone.ip, 80)], refused + [(friend, lone.ip, 81)])
assert "policy" in consistent()
assert all(is_reset(pair[index % 2]) for index, pair in enumerate(earlier))
kept[0].send(b"kept")
assert kept[1].recv(4) == b"kept"
received(datagrams)
for task in (other[1], other[2], web[1]):
    task.open(socket.AF_INET, socket.SOCK_DGRAM).sendto(task.name.encode(), (vip, 5353))
datagrams.settimeout(30)
assert datagrams.recv(100) + received(datagrams) == web[1].name.encode()
assert not forgeries()[1], forgeries()[1]
assert web[3].resolve("tasks.db") == [db.ip]

step("refusals are counted by pair")
rows = eventually("all nodes report their refusals", refusals)
assert rows["shop/other", "shop/db"]["Packets"] >= 12 and "5432/tcp" in rows["shop/other", "shop/db"]["Ports"], rows
assert ("container visitor", "shop/db") in rows and ("shop/friend", "shop/lone") in rows, rows
metrics = cluster("run", 1, "curl", "-sf", "127.0.0.1:9323/metrics").stdout
assert 'swarmd_policy_refused_packets_total{destination="shop/db",source="shop/other"}' in metrics

step("new tasks: a source connects at once, and a destination is never open")
empty_backlog(9187)
create = ["service", "create", "-q", "--no-resolve-image", "--network", "back", "--init", "--stop-grace-period", "1s"]
ctl(
    *(*create, "--name", "monitoring_probe", "--label", "com.docker.stack.namespace=monitoring"),
    *("--constraint", "node.hostname==node3", "--allow-from", "none", "--restart-condition", "none"),
    *("--detach", "busybox:latest", "sh", "-c", f"echo first | nc {db.ip} 9187; exec httpd -f"),
)
first = accept(9187)
assert first.recv(5) == b"first"
first.close()
probe = Task(3, "monitoring_probe")
listeners.append(probe.listen(81))
assert not any(connected([(task, probe.ip, 81) for task in (web[3], db)], 0.3).values())
ctl("service", "rm", "monitoring_probe")
unenforceable = cluster("ctl", 1, *create[:4], "--network", "host", "--allow-from", "none", "busybox", check=False)
assert "does not filter the traffic of the host network" in unenforceable.stderr, unenforceable.stderr

step("deleted rules come back")
holder = Path(os.environ["CLUSTER_DIR"], "n2/holder.pid").read_text().strip()
network = ctl("network", "inspect", "-f", "{{.Id}}", "back").strip()
namespace = f"--net=/proc/{holder}/root/run/swarmd/network/networks/{network}"
subprocess.run(
    ["nsenter", namespace, "nft", "delete table inet swarm_policy; delete table bridge swarm_ports"], check=True
)
# Connections meanwhile would fill the backlog of db, which accepts none.
listing = f"nsenter {namespace} nft list tables"
eventually("the tables are back", lambda: subprocess.getoutput(listing).count("swarm_p") == 2)
expect(to_db([web[2]]), to_db([other[2]]))

step("the destination's node enforces a revocation, also while the daemons are down")
revoked = [establish(web[node], address, 7005) for node in (2, 3) for address in db_addresses]
cluster("stop", 3)
allow("web:5432")
expect(to_db(web.values()), to_db(web.values(), 7005))
cluster("stop", 2)
assert all(is_reset(pair[index % 2]) for index, pair in enumerate(revoked))
expect(to_db(web.values()) + published, to_db(strangers) + to_db(web.values(), 7005))
assert not forgeries()[1]
for node in (2, 3):
    cluster("start", node)
consistent()

step("a quarantine cuts a task off in both directions")
everything = to_db(web.values()) + published + [(db, "198.18.0.200", 9000), (db, web[2].ip, 80), (db, web[1].ip, 80)]
eventually("DNS forwarding", lambda: forwards_dns(db, upstream))
client, server = establish(web[2], db.ip, 5432)
result = cluster("ctl", 1, "quarantine", "--reason", "odd traffic", "shop_db.1")
if "WARNING" in result.stderr:
    consistent()
assert not any(connected(everything, 0.3).values())
client.send(b"in")
server.send(b"out")
assert received(server) + received(client) == b""
eventually("no DNS forwarding", lambda: not forwards_dns(db, upstream))
eventually("out of DNS", lambda: web[1].resolve("tasks.db") == [])
assert ctl("quarantine", "--format", "{{.Kind}} {{.Name}} {{.Reason}}") == "task shop_db.1 odd traffic\n"
cluster("stop", 2)
cluster("start", 2)
consistent()
assert not any(connected(everything, 0.3).values())

step("releases, and a quarantined service")
ctl("quarantine", "--release", "shop_db.1")
ctl("quarantine", "shop_other", "shop_friend")
expect(
    [path for path in everything if path[0] not in other.values()],
    [(web[2], task.ip, 80) for task in other.values()] + [(friend, lone.ip, 80)],
)
assert Task(2, "shop_db").pid == db.pid
ctl("quarantine", "--release", "shop_other", "shop_friend")
ctl("service", "update", "--detach", "--label-rm", "com.swarmd.allow.from", "shop_db")
expect(to_db(strangers) + [(friend, lone.ip, 80)])
eventually("no rules are left", lambda: "swarm_p" not in subprocess.getoutput(f"nsenter {namespace} nft list tables"))
assert ctl("quarantine", "-q") == ""
step("done")
