"""How fast changes spread and tasks start, and how many writes are agreed on, beside rivals in the same run."""
import contextlib, ctypes, http.client, json, os, shutil, statistics, subprocess, time
import deaths
from ground import HERE, Ground, Probe, now, stamp, wait_for
from report import at_rank


TASKS_MAX = 4       # of the service whose change is watched
TURNS = 5           # of each side in a round of writes


def spread_of_change(report, ground, options):
    """A scale by one, up and down: until the names and the VIP's balancer on every node have it.

    A balancer takes its tasks in turn: as many new connections in a row as there are tasks show all that it knows. So
    its figures are too long by up to four questions' distance, 40 ms, and never too short."""
    deaths.prepare(ground)
    docker = ground.engine == "docker"
    ground.create("web", replicas=TASKS_MAX - 1, mode="dnsrr" if docker else "vip", delay=0)
    tasks = ground.run_all(60, web=TASKS_MAX - 1)
    questions = (["tasks.web"], []) if docker else (["tasks.web", "web"], ["web:80"])
    watchers = [Probe(ground, i, *questions, every=0.005, vip_every=0.01, tells_all=True) for i in ground.nodes]

    def names_changed(watcher):
        """When a node's names first had as many addresses as there are tasks, after `since`."""
        return next((e["at"] for e in list(watcher.events) if e["name"] == "tasks.web" and e["at"] >= since
                     and len(e["answer"] or []) == len(tasks)), None)

    def balancer_changed(watcher):
        """When a node's balancer had first led a row of connections to all tasks and to nobody else, after `since`."""
        wanted = {t["ID"] for t in tasks}
        # Answers may overtake each other.
        calls = sorted((e["at"], (e["who"] or "").rpartition(".")[2]) for e in list(watcher.events)
                       if e["kind"] == "vip" and e["at"] >= since)
        return next((calls[last][0] for last in range(TASKS_MAX - 1, len(calls))
                     if {task for _, task in calls[last + 1 - TASKS_MAX:last + 1]} == wanted), None)

    places = {"names": names_changed} | ({} if docker else {"balancer": balancer_changed})

    def everywhere():
        return all(changed(watcher) for changed in places.values() for watcher in watchers)

    since = 0
    wait_for(20, "the probes", everywhere)
    offset = time.time() - now()
    for number in range(1, options.count + 1):
        report.round(number, options.count)
        for way, size in (("up", TASKS_MAX), ("down", TASKS_MAX - 1)):
            since = now()
            scale(ground, "web", size)
            tasks = ground.run_all(60, web=size)
            wait_for(60, f"{size} tasks everywhere", everywhere)
            # For answers that are under way, and for the machine's rest before the next change.
            time.sleep(0.5)
            newest = max(stamp(t["Status"]["Timestamp"]) for t in tasks) - offset
            label, start = ("up: running", newest) if way == "up" else ("down: request", since)
            for place, changed in places.items():
                times = [changed(watcher) for watcher in watchers]
                report.value(f"{label} to the last node's {place}", max(0, max(times) - start) * 1000, 250, "ms",
                             of_median=True)
                report.value(f"{way}: first node's {place} to the last's", (max(times) - min(times)) * 1000, 250, "ms")
    for watcher in watchers:
        watcher.stop()
    if not docker:
        failures = [e for w in watchers for e in w.failures()]
        report.value("requests to the VIP that failed meanwhile", len(failures), 0, "requests")
        report.note(f"{sum(w.summary.get('vip_asked', 0) for w in watchers)} requests; failures {failures[:3]}")


def scale(ground, name, replicas):
    def change(api):
        found = api.get(f"/services/{name}")
        found["Spec"]["Mode"]["Replicated"]["Replicas"] = replicas
        api.post(f"/services/{name}/update?version={found['Version']['Index']}", found["Spec"])
    ground.ask(change, 30)


def start_100(report, ground, options):
    """100 tasks, created to all running; and the same on as many Docker Engines, which wait in turn."""
    with contextlib.ExitStack() as stack:
        sides = [ground] if ground.engine == "docker" else [ground, stack.enter_context(rival(ground))]
        figures = {side.engine: [] for side in sides}
        for side in sides[1:]:
            report.note(side.versions())
        for side in sides:
            side.network()
            side.create("warm", replicas=3, mode="dnsrr", command=["sleep", "1000000"])
            side.run_all(60, warm=3)
        for number in range(1, options.count + 1):
            # By turns, since a borrowed machine is faster now and slower then.
            for side in sides:
                since = time.time()
                side.create(f"hundred{number}", replicas=100, mode="dnsrr", command=["sleep", "1000000"], delay=0)
                tasks = wait_for(300, "100 tasks", lambda: all_running(side, f"hundred{number}", 100), 0.2)
                took = max(stamp(t["Status"]["Timestamp"]) for t in tasks) - since
                figures[side.engine].append(took)
                report.value(f"100 tasks on {side.size} nodes, {side.engine}", took)
                side.remove(f"hundred{number}", seconds=180)
    if ground.engine == "ours":
        ratio = statistics.median(figures["docker"]) / statistics.median(figures["ours"])
        report.value("ratio of the medians", ratio, 3, "times", at_least=True)


def rival(ground):
    other = Ground("docker", ground.size, len(ground.managers))
    other.environment["CLUSTER_NAME"] = ground.name + "-rival"
    other.environment["CLUSTER_DIR"] = other.folder = ground.folder + "-rival"
    return other


def all_running(ground, name, count):
    tasks = [t for t in ground.tasks(name, timeout=10) if t["Status"]["State"] == "running"]
    return tasks if len(tasks) == count else None


# Writes, by the same client on both sides: a kept connection for each of its clients, one request after the other.

def build_client(ground):
    """In C, since a client that costs as much as the servers would be measured in their place."""
    compiler = next((c for c in ("cc", "clang", "gcc", "/opt/swift/usr/bin/clang") if shutil.which(c)), None)
    if not compiler:
        raise OSError("no C compiler is here for the client that writes: apt-get install gcc")
    program = f"{ground.folder}-etcd/client"
    subprocess.run([compiler, "-O2", "-o", program, os.path.join(HERE, "writes.c")], check=True)
    return program


def writes(program, kind, place, clients, seconds, name):
    """What the client has seen: its rate, latencies in seconds, errors and its own CPU time."""
    done = subprocess.run([program, kind, place, str(clients), str(seconds), name], text=True, timeout=seconds + 60,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    if done.returncode != 0:
        raise OSError(done.stderr.strip())
    return json.loads(done.stdout)


def cpu_of(pids):
    """Seconds of CPU that processes have used so far, with all their threads and in the kernel for them."""
    def ticks(pid):
        with open(f"/proc/{pid}/stat") as file:
            return sum(map(int, file.read().rsplit(")", 1)[1].split()[11:13]))
    return sum(map(ticks, pids)) / os.sysconf("SC_CLK_TCK")


def etcd(report, ground, options):
    folder = ground.folder + "-etcd"
    shutil.rmtree(folder, ignore_errors=True)
    os.makedirs(folder)
    members, names = [], ",".join(f"m{i}=http://{ground.addresses[i]}:2380" for i in ground.nodes)
    try:
        for i in ground.nodes:
            at = f"http://{ground.addresses[i]}"
            members.append(subprocess.Popen(
                [ground.script, "run", str(i), "etcd", "--name", f"m{i}", "--data-dir", f"{folder}/m{i}",
                 "--listen-peer-urls", at + ":2380", "--initial-advertise-peer-urls", at + ":2380",
                 # The last one is a socket in its directory: Docker's API is asked at one, too.
                 "--listen-client-urls", f"{at}:2379,http://127.0.0.1:2379,unix://m{i}:2379",
                 "--advertise-client-urls", at + ":2379",
                 "--initial-cluster", names, "--initial-cluster-state", "new", "--log-level", "error"],
                env=ground.environment, cwd=folder, stdin=subprocess.DEVNULL, stdout=open(f"{folder}/m{i}.log", "w"),
                stderr=subprocess.STDOUT))
        with in_client(ground):
            compare_writes(report, ground, options, [member.pid for member in members])
    finally:
        for member in members:
            member.terminate()
        for member in members:
            member.wait(10)
        shutil.rmtree(folder, ignore_errors=True)


def compare_writes(report, ground, options, members):
    program = build_client(ground)
    def socket_of(member):
        return f"{ground.folder}-etcd/m{member}:2379"
    def started():
        return writes(program, "etcd", socket_of(1), 1, 0.1, "first")["rate"] > 0
    wait_for(30, "etcd to elect", started)
    leaders = {"etcd": find_etcd_leader(ground), "ours": ground.settled()}
    # Like is compared with like, HTTP and JSON; etcd's own protocol, which we have none beside, is shown.
    sides = {"etcd": ("etcd", socket_of(leaders["etcd"]), members),
             "etcd by gRPC": ("grpc", socket_of(leaders["etcd"]), members),
             "ours": ("configs", ground.socket_of(leaders["ours"]), [ground.pid_of(i) for i in ground.nodes])}
    for number in range(1, options.count + 1):
        report.round(number, options.count)
        for clients in (1, 64):
            rates, label = {}, f"{clients} client{'s' if clients > 1 else ''}"
            seen, used = {who: [] for who in sides}, dict.fromkeys(sides, 0)
            # By turns, since a borrowed machine is faster now and slower then.
            for turn in range(TURNS):
                for who in list(sides) if (number + turn) % 2 else reversed(sides):
                    kind, place, servers = sides[who]
                    before = cpu_of(servers)
                    seen[who].append(writes(program, kind, place, clients, (options.seconds or 10) / TURNS,
                                            f"written{number}-{clients}-{turn}"))
                    used[who] += cpu_of(servers) - before
            for who, turns in seen.items():
                rates[who] = statistics.mean(turn["rate"] for turn in turns)
                report.value(f"{label}: {who}", rates[who], unit="writes/s")
                for share in (50, 99):
                    latency = statistics.median(turn[f"p{share}"] for turn in turns)
                    report.value(f"{label}: {who}, latency p{share}", latency * 1000, unit="ms")
                # What a busy machine does not change much.
                report.value(f"{label}: {who}, CPU of all members",
                             used[who] / sum(turn["count"] for turn in turns) * 1e6, unit="us/write")
                for turn in turns:
                    if turn["errors"]:
                        report.note(f"{who}: {turn['errors']} errors, first: {turn['error']}")
            report.value(f"{label}: ours to etcd", rates["ours"] / rates["etcd"], 1 if clients == 1 else 1.5, "times",
                         at_least=True, of_median=True)
            report.value(f"{label}: ours to etcd by gRPC", rates["ours"] / rates["etcd by gRPC"], unit="times")


@contextlib.contextmanager
def in_client(ground):
    """This process goes to the client's place on the LAN, where it reaches etcd; unix sockets know no namespaces."""
    library = ctypes.CDLL(None, use_errno=True)
    def go(place):
        if library.setns(place.fileno(), 0x40000000) != 0:
            raise OSError(ctypes.get_errno(), "setns")
    with open("/proc/self/ns/net") as home, open(f"/run/netns/{ground.name}-client") as place:
        go(place)
        try:
            yield
        finally:
            go(home)


def find_etcd_leader(ground):
    for i in ground.nodes:
        connection = http.client.HTTPConnection(ground.addresses[i], 2379, timeout=10)
        connection.request("POST", "/v3/maintenance/status", "{}")
        status = json.loads(connection.getresponse().read())
        if status["header"]["member_id"] == status["leader"]:
            return i
    return 1
