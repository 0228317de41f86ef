"""The routes that the daemon's sources declare, and a valid document for each that takes one."""
import base64
import pathlib
import re

SOURCES = pathlib.Path(__file__).resolve().parents[2] / "Sources"
# Routes that a loop declares: what the loop puts into them.
LOOPS = {"\\(word)": ["pause", "unpause"], "\\(verb)": ["move", "backup", "restore", "start-empty", "adopt", "cancel", "verify", "pin", "unpin", "forget"],
         "\\(action.rawValue)": ["check", "plan", "deploy", "rollback"]}
# These have a listener of their own, and are not part of the API.
OTHER_LISTENERS = {("GET", "/metrics"), ("GET", "EdgeDocuments.challengePath{token}"), ("GET", "EdgeService.certificatesPath"),
                   ("GET", "/targets"), ("GET", "/targets/{id}"), ("GET", "/targets/{id}/{page}")}
Route = tuple[str, str]


def routes_in(text: str) -> list[Route]:
    """The routes that one Swift file declares. A pattern is a sum of string literals and constants."""
    constants = dict(re.findall(r'let (\w+)(?:: String)? = "(/[^"]*)"', text))
    routes = []
    for method, expression in re.findall(r'\.on\(\s*(\.?\w+),\s*([^,]+),\s*access:', text):
        methods = [method[1:]] if method.startswith(".") else ["GET", "HEAD"]
        terms = [term.strip() for term in expression.split("+")]
        pattern = "".join(constants.get(term.removeprefix("Self."), term.strip('"')) for term in terms)
        patterns = [pattern.replace(hole, word) for hole, words in LOOPS.items() if hole in pattern for word in words]
        routes += [(name, each) for name in methods for each in patterns or [pattern]]
    return routes


def check_complete(routes: set[Route]) -> None:
    """Compares the routes with the manual's table, which ReferencePageTests keeps equal to the daemon's router."""
    table = "".join(page.read_text() for page in SOURCES.rglob("reference/rights.md"))
    served = set(re.findall(r"^\| `([A-Z]+) (/\S*)` \|", table, re.MULTILINE))
    if not served or routes != served:
        raise SystemExit("fuzz: the routes that Scripts/fuzz.d/routes.py finds differ from reference/rights.md\n"
                         f"  not found in the sources: {sorted(served - routes)}\n"
                         f"  not on that page: {sorted(routes - served)}")


def declared() -> tuple[list[Route], list[str], list[str]]:
    """Every (METHOD, pattern), and the names that queries and filters are asked for."""
    routes: set[Route] = set()
    queries = {"version", "h", "w", "since", "until"}
    filters: set[str] = set()
    for path in SOURCES.rglob("*.swift"):
        text = path.read_text()
        found = routes_in(text)
        routes.update(found)
        if found or "import EngineHTTP" in text:
            queries |= set(re.findall(r'(?:value|flag)\("([A-Za-z-]+)"\)', text))
            for known in re.findall(r'filters\(\s*\[([^\]]*)\]', text) + re.findall(r'Set<String> = \[([^\]]*)\]', text):
                filters |= set(re.findall(r'"([\w.!-]+)"', known))
    routes -= OTHER_LISTENERS
    check_complete(routes)
    # Sorted, so that moving a file does not change a seed's cases.
    return sorted(routes), sorted(queries), sorted(filters)


CONTAINER = {
    "Image": "busybox:latest", "Command": ["sh", "-c"], "Args": ["trap exit TERM; while :; do sleep 1; done"], "Labels": {"a": "b"},
    "Env": ["A=b", "C={{.Task.Slot}}"], "Dir": "/tmp", "User": "0:0", "Groups": ["0"], "Hostname": "h{{.Task.Slot}}", "TTY": False, "OpenStdin": False, "ReadOnly": False,
    "Mounts": [{"Type": "tmpfs", "Target": "/t", "TmpfsOptions": {"SizeBytes": 65536, "Mode": 511}},
               {"Type": "volume", "Source": "fuzzvol", "Target": "/v", "ReadOnly": True, "VolumeOptions": {"NoCopy": True, "Labels": {"a": "b"}, "DriverConfig": {"Name": "local"}}}],
    "StopSignal": "SIGTERM", "StopGracePeriod": 1000000000, "Init": True, "Hosts": ["10.0.0.1 a"],
    "DNSConfig": {"Nameservers": ["127.0.0.1"], "Search": ["x"], "Options": ["ndots:1"]},
    "Healthcheck": {"Test": ["CMD-SHELL", "true"], "Interval": 1000000000, "Timeout": 1000000000, "Retries": 3, "StartPeriod": 1000000000, "StartInterval": 1000000000},
    "Secrets": [{"SecretName": "sec", "SecretID": "{{ID:/secrets/sec}}", "File": {"Name": "s", "UID": "0", "GID": "0", "Mode": 292}}],
    "Configs": [{"ConfigName": "conf", "ConfigID": "{{ID:/configs/conf}}", "File": {"Name": "/c", "UID": "0", "GID": "0", "Mode": 292}}],
    "CapabilityAdd": ["CAP_NET_ADMIN"], "CapabilityDrop": ["CAP_CHOWN"], "Sysctls": {"net.ipv4.ip_forward": "1"},
    "Ulimits": [{"Name": "nofile", "Soft": 100, "Hard": 200}], "Privileges": {"NoNewPrivileges": True, "CredentialSpec": None, "Seccomp": {"Mode": "default"}}, "OomScoreAdj": 10,
}
RESTART = {"Condition": "on-failure", "Delay": 5000000000, "MaxAttempts": 2, "Window": 1000000000}
UPDATE = {"Parallelism": 1, "Delay": 1000000, "FailureAction": "pause", "Monitor": 1000000, "MaxFailureRatio": 0.5, "Order": "start-first"}


def service(name, replicas, pending, port=0):
    return {
        "Name": name, "Labels": {"a": "b"}, "Mode": {"Replicated": {"Replicas": replicas}}, "UpdateConfig": UPDATE, "RollbackConfig": UPDATE,
        "TaskTemplate": {
            "ContainerSpec": CONTAINER, "RestartPolicy": RESTART, "ForceUpdate": 0, "Runtime": "container", "LogDriver": {"Name": "json-file", "Options": {"max-size": "1m"}},
            "Placement": {"Constraints": ["node.labels.absent==1"] if pending else [], "Preferences": [{"Spread": {"SpreadDescriptor": "node.labels.zone"}}],
                          "MaxReplicas": 10, "Platforms": [{"Architecture": name, "OS": "linux"} for name in ("amd64", "arm64")]},
            "Resources": {"Limits": {"NanoCPUs": 500000000, "MemoryBytes": 67108864, "Pids": 50}, "Reservations": {"NanoCPUs": 1000000, "MemoryBytes": 65536,
                          "GenericResources": [{"DiscreteResourceSpec": {"Kind": "x", "Value": 1}}]} if pending else {"MemoryBytes": 65536}},
            "Networks": [{"Target": "net", "Aliases": ["alias"], "DriverOpts": {}}],
        },
        "EndpointSpec": {"Mode": "vip", "Ports": [{"Name": "p", "Protocol": "tcp", "TargetPort": 80, "PublishedPort": port, "PublishMode": "ingress"}] if port else []},
    }


CLUSTER = {
    "Name": "default", "Labels": {}, "Orchestration": {"TaskHistoryRetentionLimit": 5}, "Dispatcher": {"HeartbeatPeriod": 5000000000},
    "Raft": {"SnapshotInterval": 10000, "KeepOldSnapshots": 0, "LogEntriesForSlowFollowers": 500, "ElectionTick": 10, "HeartbeatTick": 1},
    "CAConfig": {"NodeCertExpiry": 7776000000000000, "ForceRotate": 0, "ExternalCAs": [{"Protocol": "cfssl", "URL": "http://127.0.0.1:1", "Options": {}, "CACert": ""}]},
    "EncryptionConfig": {"AutoLockManagers": False}, "TaskDefaults": {"LogDriver": {"Name": "json-file", "Options": {}}},
}
JOIN = {"ListenAddr": "0.0.0.0:2377", "AdvertiseAddr": "198.18.0.11", "DataPathAddr": "198.18.0.11", "RemoteAddrs": ["198.18.0.99:2377"],
        "JoinToken": "SWMTKN-1-3pu6hszjas19xyp7ghgosyx9k8atbfcr8p2is99znpy26u2lkl-1awxwuwd3z9j1z3puu7rcgdbx", "Availability": "active"}
STANDALONE = {
    "Image": "busybox:latest", "Cmd": ["sh", "-c", "trap exit TERM; while :; do sleep 1; done"], "Entrypoint": [], "Env": ["A=b"], "Hostname": "h", "Domainname": "d", "User": "0",
    "WorkingDir": "/tmp", "Labels": {"a": "b"}, "Tty": False, "OpenStdin": True, "StdinOnce": True, "AttachStdin": True, "AttachStdout": True, "AttachStderr": True,
    "StopSignal": "SIGTERM", "StopTimeout": 1, "ExposedPorts": {"80/tcp": {}}, "Volumes": {"/anonymous": {}},
    "Healthcheck": {"Test": ["CMD", "true"], "Interval": 1000000000, "Timeout": 1000000000, "Retries": 1, "StartPeriod": 0},
    "HostConfig": {"Binds": ["fuzzvol:/v:ro"], "Mounts": [{"Type": "tmpfs", "Target": "/t"}], "Tmpfs": {"/u": "size=64k"}, "NetworkMode": "bridge",
                   "PortBindings": {"80/tcp": [{"HostIp": "", "HostPort": "31999"}]}, "PublishAllPorts": False, "RestartPolicy": {"Name": "on-failure", "MaximumRetryCount": 1},
                   "AutoRemove": False, "LogConfig": {"Type": "json-file", "Config": {"max-size": "1m"}}, "CapAdd": ["NET_ADMIN"], "CapDrop": ["CHOWN"], "Dns": ["127.0.0.1"],
                   "DnsOptions": ["ndots:1"], "DnsSearch": ["x"], "ExtraHosts": ["a:10.0.0.1"], "GroupAdd": ["0"], "ReadonlyRootfs": False, "SecurityOpt": ["no-new-privileges"],
                   "Sysctls": {"net.ipv4.ip_forward": "1"}, "Ulimits": [{"Name": "nofile", "Hard": 200, "Soft": 100}], "Init": True, "OomScoreAdj": 10, "Memory": 67108864,
                   "NanoCpus": 500000000, "PidsLimit": 50},
    "NetworkingConfig": {"EndpointsConfig": {"bridge": {"Aliases": ["alias"], "IPAMConfig": {"IPv4Address": ""}}}},
}


def standalone(port):
    host = STANDALONE["HostConfig"]
    return {**STANDALONE, "HostConfig": {**host, "PortBindings": {"80/tcp": [{"HostIp": "", "HostPort": str(port)}]} if port else {}}}


FILE = {"Name": "fuzzfile", "Data": "c2VjcmV0", "Labels": {"a": "b"}, "Templating": {"Name": "golang", "Options": {}}}
EXEC = {"AttachStdin": True, "AttachStdout": True, "AttachStderr": True, "Tty": False, "Cmd": ["cat"], "Env": ["A=b"], "User": "0", "WorkingDir": "/tmp", "Privileged": False,
        "ConsoleSize": [24, 80], "DetachKeys": "ctrl-p"}
UPLOAD = {"Files": {"stack.yml": base64.b64encode(b"services: {a: {image: busybox, environment: [A], deploy: {replicas: 0}}}").decode()},
          "Variables": {"A": "b"}, "Build": False, "Prune": False}
IMAGE_POLICY = {"Allow": ["docker.io/library"], "RequireDigest": False, "Keys": []}
SCANNER = {"URL": "http://127.0.0.1:1/check", "Token": "token", "Timeout": 1000000000}
DOCKERFILE = b'ARG A=b\nFROM scratch AS app\nENV A="${A:-c}"\nCOPY --chmod=644 Dockerfile /file\nCMD ["/file"]\n'
# Services for the routes of jobs, autoscaling and placement: the mode and the options of each. No node suits their tasks.
PENDING_SERVICES = {
    "job": ({"ReplicatedJob": {}}, {"cron.schedule": "@yearly", "cron.suspend": "true", "cron.alerts": "true"}),
    "scaled": ({"Replicated": {"Replicas": 1}}, {"autoscale.max": "2", "autoscale.memory": "1g"}),
    "sticky": ({"Replicated": {"Replicas": 1}}, {"placement.sticky": "true"}),
}
# Valid parameters and headers, without which a request would not get past the first check of its route.
PARAMETERS = {
    "/build": {"t": "fuzz:built", "dockerfile": "Dockerfile", "target": "app", "buildargs": '{"A":"b"}', "labels": '{"a":"b"}', "networkmode": "none",
               "extrahosts": "a:127.0.0.1", "memory": "0", "shmsize": "0", "platform": "", "swarmd-stack": ""},
    "/images/search": {"term": "127.0.0.1:1/x", "limit": "5"},
    "/swarmd/audit": {"tail": "5", "since": "0", "actor": "user", "action": "create", "result": "ok"},
    "/swarmd/certificate-roles": {"name": "fuzz1"},
    "/swarmd/containers/{id}/port-forward": {"port": "80"},
    "/swarmd/containers/{id}/resize": {"h": "24", "w": "80"},
    "/swarmd/doctor/cluster": {"wait": "0s"},
    "/swarmd/jobs": {"runs": "2"},
    "/swarmd/pulls": {"stack": "fuzz"},
    "/swarmd/quarantines/{id}": {"reason": "fuzz"},
    "/swarmd/schedule": {"schedule": "*/15 9-17 * * mon-fri", "timezone": "Europe/Berlin", "after": "2030-01-31T12:00:00Z", "count": "3"},
    "/swarmd/services/{id}/cancel": {"all": "1"},
    "/swarmd/services/{id}/reassign": {"slot": "1", "node": ""},
    "/swarmd/services/{id}/retry": {"run": "1"},
    "/swarmd/services/{id}/rollback": {"to": "1"},
    "/swarmd/stacks/{name}/baseline": {"mark": "0" * 32},
    "/swarmd/stacks/{name}/diff": {"from": "1", "to": "1"},
    "/swarmd/usage": {"service": "web"},
    "/swarmd/usage/history": {"service": "web"},
}
PASSPHRASE = ["X-Swarmd-Passphrase: ZnV6eg=="]
WEBSOCKET = ["Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13", "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ=="]
HEADERS = {"/swarmd/backup": PASSPHRASE, "/swarmd/restore": PASSPHRASE, "/containers/{id}/attach/ws": WEBSOCKET, "/swarmd/exec/{id}/ws": WEBSOCKET}


def in_stack() -> dict[str, object]:
    """A service to which the policies of the stack `shop` apply."""
    return {**service("shop_web", 1, True), "Labels": {"com.docker.stack.namespace": "shop"}}


def document(rng, method, pattern):
    """A valid body; a new route gets one of another's until it has its own here."""
    known = {
        "/services/create": lambda: service(f"fuzz{rng.randrange(500)}", rng.choice([0, 1, 1, 3]), rng.random() < 0.75, rng.choice([0, rng.randrange(20000, 32000)])),
        "/services/{id}/update": lambda: service("target", rng.choice([0, 1, 2]), True),
        "/swarm/init": lambda: {**JOIN, "DefaultAddrPool": ["10.0.0.0/8"], "SubnetSize": 24, "DataPathPort": 4789, "Spec": CLUSTER},
        "/swarm/join": lambda: JOIN, "/swarm/update": lambda: CLUSTER, "/swarm/unlock": lambda: {"UnlockKey": "SWMKEY-1-7c37Cc8654o6p38HnroywCi19pllOnGtbdZEgtKxZu8"},
        "/swarm/leave": lambda: {}, "/nodes/{id}/update": lambda: {"Name": "", "Labels": {"zone": "a"}, "Role": "manager", "Availability": "active"},
        "/containers/create": lambda: standalone(rng.choice([0, rng.randrange(20000, 32000)])), "/containers/{id}/exec": lambda: EXEC, "/exec/{id}/start": lambda: {"Detach": rng.random() < 0.3, "Tty": False, "ConsoleSize": [24, 80]},
        "/containers/{id}/update": lambda: {"RestartPolicy": {"Name": "on-failure", "MaximumRetryCount": 2}, "Memory": 0},
        "/networks/create": lambda: {"Name": f"fuzznet{rng.randrange(9)}", "Driver": rng.choice(["overlay", "bridge"]), "Internal": False, "Attachable": True, "Ingress": False,
                                     "EnableIPv6": False, "Options": {"a": "b"}, "Labels": {"a": "b"}, "CheckDuplicate": True,
                                     "IPAM": {"Driver": "default", "Options": {}, "Config": [{"Subnet": f"10.{rng.randrange(90, 99)}.0.0/24", "IPRange": "", "Gateway": ""}]}},
        "/networks/{id}/connect": lambda: {"Container": "solo", "EndpointConfig": {"Aliases": ["x"], "IPAMConfig": {"IPv4Address": ""}}},
        "/networks/{id}/disconnect": lambda: {"Container": "solo", "Force": True},
        "/secrets/create": lambda: {**FILE, "Name": f"fuzzfile{rng.randrange(50)}"}, "/secrets/{id}/update": lambda: {**FILE, "Name": "sec"}, "/secrets/{id}/matches": lambda: FILE, "/configs/create": lambda: {**FILE, "Name": f"fuzzfile{rng.randrange(50)}"},
        "/configs/{id}/update": lambda: {**FILE, "Name": "conf"},
        "/volumes/create": lambda: {"Name": f"fuzzvol{rng.randrange(9)}", "Driver": "local", "DriverOpts": {"type": "tmpfs", "device": "tmpfs", "o": "size=64k"}, "Labels": {"a": "b"}},
        "/auth": lambda: {"username": "a", "password": "b", "serveraddress": "127.0.0.1:1"},
        "/swarmd/tokens": lambda: {"Name": f"fuzz{rng.randrange(9)}", "Role": "deployer", "Stacks": ["shop"], "Expires": "24h"},
        "/swarmd/certificate-roles": lambda: {"Name": "fuzz1", "Role": "viewer", "Stacks": ["shop"]},
        "/swarmd/policies/{name}": lambda: {"Level": "baseline", "Mode": "warn", "Allowed": ["host-port"], "Shared": ["network:net"], "NanoCPUs": 10**9, "MemoryBytes": 2**30,
                                            "AllowTo": "10.0.0.0/8:80,[fd00::1]:53/udp", "AllowFrom": "./*", "Weight": 2, "MaxPriority": 5},
        "/swarmd/services/{id}/run": lambda: {"Args": ["true"], "Entrypoint": "", "Env": ["A=b"], "User": "1", "Dir": "/", "Terminal": False, "OpenStdin": True},
        "/swarmd/admission/review": lambda: {"Networks": [document(rng, method, "/networks/create")], "Secrets": [FILE], "Configs": [FILE], "Services": [in_stack()]},
        "/swarmd/image-policies": lambda: IMAGE_POLICY, "/swarmd/image-policies/{stack}": lambda: {**IMAGE_POLICY, "Scanner": SCANNER},
        "/swarmd/image-review": in_stack,
        "/swarmd/secrets/{id}/rotate": lambda: FILE, "/swarmd/configs/{id}/rotate": lambda: {"Data": FILE["Data"]},
        "/swarmd/stacks/{name}/check": lambda: UPLOAD, "/swarmd/stacks/{name}/plan": lambda: UPLOAD, "/swarmd/stacks/{name}/deploy": lambda: UPLOAD,
        "/swarmd/stacks/{name}/rollback": lambda: {"Revision": 1},
        "/swarmd/services/{id}/alert": lambda: {"alerts": [{"status": "firing", "labels": {"alertname": "fuzz"}, "startsAt": "2030-01-31T12:00:00Z"}]},
        # A backup target has none: restic would write to, or connect to, whatever its address is mutated into.
        "/swarmd/mounts/review": lambda: {"Services": [in_stack()], "Removed": ["absent"]},
        "/swarmd/rehearsal": lambda: {"Steps": [{"secret": {"spec": FILE}}, {"service": {"spec": in_stack()}}, {"wait": {}}, {"remove": {"kind": "service", "name": "absent"}}]},
        "/swarmd/volume-comparison": lambda: {"Volumes": [{"Name": "absent", "Driver": "local", "Options": {"o": "ro"}, "Labels": {}}]},
        "/swarmd/volumes/{name}/verify": lambda: {"Target": "absent", "Command": "true", "Timeout": "5s"},
        "/swarmd/volume-stacks/{name}/restore": lambda: {"Target": "absent", "At": "12h"},
        "/swarmd/volume-settings": lambda: {"OnLoss": "wait"},
        "/swarmd/volumes/{name}/move": lambda: {"Node": "node1"}, "/swarmd/volumes/{name}/adopt": lambda: {"Node": "node1"},
        "/swarmd/volumes/{name}/start-empty": lambda: {"Node": "node1"}, "/swarmd/volumes/{name}/cancel": lambda: {},
        "/swarmd/volumes/{name}/backup": lambda: {"Target": "absent", "Mode": "pause"},
        "/swarmd/volumes/{name}/restore": lambda: {"Copy": "0123456789ab", "Node": "node1", "As": "fuzzvol2"},
        "/swarmd/identity": lambda: {"Issuer": "https://id.example.com"},
    "/swarmd/peers/{id}/token": lambda: {"Expires": "1h", "Gateways": ["127.0.0.1:2378"]},
        "/swarmd/peers/{id}": lambda: {"Token": "SWMPEER-1-" + base64.b64encode(rng.randbytes(60)).decode(), "Gateways": ["127.0.0.1:2378"]},
    }
    if method not in ("POST", "PUT"):
        return {"a": "b"}
    return known.get(pattern, lambda: rng.choice([FILE, EXEC, CLUSTER, STANDALONE]))()


# Objects that a route may name. What must live on (the sentinel, its node and image) is never among what is removed.
NAMED = {"services": ["target", "web", "fuzz1", "fuzz2"], "tasks": ["web.1", "web.2"], "nodes": ["node1"], "networks": ["net", "lan", "bridge", "ingress", "fuzznet1"],
         "secrets": ["sec", "fuzzfile1"], "configs": ["conf", "fuzzfile1"], "volumes": ["vol", "fuzzvol1"], "containers": ["solo", "quick", "fuzzbox"],
         "images": ["busybox:latest", "fuzz:tag", "fuzz:loaded"], "distribution": ["busybox", "198.18.0.11:5000/x"], "exec": ["{{EXEC}}"],
         "tokens": ["kept", "fuzz1"], "policies": ["shop", "blog"], "image-policies": ["shop", "blog"], "stacks": ["shop"], "peers": ["east", "west"],
         "quarantines": ["target", "web.2"], "explain": ["web", "web.1", "node1", *PENDING_SERVICES]}
# By the last segment of a route that needs a certain kind of service.
SUITED = {"alert": ["job", "web"], "runs": ["job", "web"], "trigger": ["job", "web"], "retry": ["job", "web"], "autoscaling": ["scaled", "web"], "reassign": ["sticky", "web"]}
REMOVABLE = {"services": ["target", "fuzz1", "fuzz2", "fuzz3"], "nodes": ["absent"], "images": ["fuzz:tag", "fuzz:loaded"], "containers": ["quick", "fuzzbox"]}


def names(method: str, pattern: str) -> list[str]:
    """The objects that a request to the route may name, the most suitable one first."""
    segments = pattern.removeprefix("/swarmd").split("/")
    removes = method == "DELETE" or segments[-1] in ("stop", "kill")
    return (REMOVABLE if removes else {}).get(segments[1]) or SUITED.get(segments[-1]) or NAMED.get(segments[1], ["absent"])
