#!/usr/bin/env python3
"""Stores extreme numbers, durations and dates, then uses the objects with every verb, before and after a restart.

  Scripts/fuzz extremes [ROUNDS [SEED]]   20 rounds by default; each has an object of every kind

The node is that of api.py. Any answer will do, but neither the daemon nor swarmctl may crash, and swarmctl must be able
to show what the daemon has stored. A finding is printed with the last requests, and the exit status is then 1.
"""

import base64
import collections
import concurrent.futures
import contextlib
import json
import os
import pathlib
import random
import subprocess
import sys
import tempfile
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).parent))
import api
import extreme_values as values
import routes
import wire
from extreme_values import Document

# These never end, or wait for something else than the stored objects.
UNREAD = ("/events", "/watch", "/ws", "/port-forward", "/export", "/get", "/search", "/doctor/cluster", "/data-path")
PARAMETERS = ["tail=<N>", "since=<N>", "until=<DATE>", "since=<DURATION>", "from=<N>&to=<N>", "runs=<N>"]
STACK_LABEL = "com.docker.stack.namespace"


class Finding(Exception):
    pass


class Round:
    def __init__(self, daemon: api.Daemon, seed: str, reads: list[str]) -> None:
        self.daemon, self.rng, self.reads = daemon, random.Random(seed), reads
        self.writes: collections.deque[str] = collections.deque(maxlen=8)
        self.stored = 0
        self.services: list[str] = []

    def fill(self, pattern: str) -> str:
        return values.filled(self.rng, pattern)

    def ask(self, method: str, target: str, document: Any = None) -> Any:
        """The answer, or None after a refusal. A request may wait as long as an extreme duration tells it to."""
        if method != "GET":
            self.writes.append(f"{method} {target} {json.dumps(document)}")
        status, answer = 500, None
        with contextlib.suppress(TimeoutError):
            status, answer = wire.ask(self.daemon.path, method, target, document, 10)
        if answer is None:
            time.sleep(0.5)
        if self.daemon.alive() != self.daemon.life:
            raise Finding(f"the daemon died at {method} {target}")
        return (answer or {}) if status < 400 else None

    def ctl(self, *words: str, must: bool = False) -> None:
        try:
            done = subprocess.run(
                [api.CLUSTER, "ctl", "1", *words],
                stdin=subprocess.DEVNULL,
                capture_output=True,
                text=True,
                timeout=60,
                check=False,
            )
        except subprocess.TimeoutExpired:
            raise Finding(f"swarmctl {' '.join(words)} did not end") from None
        if done.returncode < 0 or (must and done.returncode):
            raise Finding(f"swarmctl {' '.join(words)} ended with {done.returncode}: {done.stderr[:3000]}")

    def update(self, target: str, spec: Document, query: str = "") -> bool:
        version = (self.ask("GET", target) or {}).get("Version", {}).get("Index")
        return self.ask("POST", f"{target}/update?version={version}{query}", spec) is not None

    def stretch(self, template: Document, count: int, accepts: Any) -> Document:
        def counted(document: Document) -> bool:
            accepted = bool(accepts(document))
            self.stored += accepted
            return accepted

        return values.stretched(self.rng, template, count, counted)

    def recreate(self, create: str, target: str, document: Document) -> bool:
        self.ask("DELETE", target)
        return self.ask("POST", create, document) is not None

    def read(self, kind: str, name: str) -> None:
        """Every route that shows one object of this kind."""
        plain = "?stdout=1&stream=0&one-shot=1&size=1&all=1&path=/etc"
        for pattern in self.reads:
            if pattern.removeprefix("/swarmd").startswith(f"/{kind}/{{"):
                target = pattern.replace("{id}", name).replace("{name}", name) + plain
                self.ask("GET", target)
                self.ask("GET", target + self.fill(f"&{self.rng.choice(PARAMETERS)}"))

    # Each kind of object.

    def service(self, kind: str) -> None:
        name = f"shop_{kind}"
        target, template = f"/services/{name}", values.service(name, kind, starts=self.rng.random() < 0.6)
        self.daemon.must("POST", "/services/create", values.ordinary(template))
        spec = self.stretch(template, self.rng.choice([4, 12, 24]), lambda trial: self.update(target, trial))
        labels = self.stretch(
            values.options(), 10, lambda trial: self.update(target, {**spec, "Labels": {**spec["Labels"], **trial}})
        )
        spec["Labels"].update(labels)
        if kind == "replicated":
            spec["Mode"] = {"Replicated": {"Replicas": 2}}
        if not self.recreate("/services/create", target, spec):
            return
        self.services.append(name)
        self.await_tasks(name)
        for verb in (
            "trigger",
            "retry?run=<N>",
            "cancel?run=<N>",
            "promote",
            "rebalance",
            "reassign?slot=<N>&node=node1",
            "rollback?to=<N>",
        ):
            self.ask("POST", self.fill(f"/swarmd{target}/{verb}"))
        self.ask(
            "POST",
            f"/swarmd{target}/alert",
            {"alerts": [{"status": "firing", "labels": {"alertname": "a"}, "startsAt": self.fill("<DATE>")}]},
        )
        self.ask("POST", f"/swarmd{target}/run", {"Args": ["true"]})
        for task in self.tasks(name)[:2]:
            self.read("tasks", task["ID"])
            self.ask(
                "POST", f"/containers/{task['Status'].get('ContainerStatus', {}).get('ContainerID', 'absent')}/kill"
            )
        spec["TaskTemplate"]["ContainerSpec"]["Dir"] = "/"
        self.ask("POST", "/swarmd/rehearsal", {"Steps": [{"service": {"spec": spec}}]})
        self.update(target, spec)
        self.show(name)
        self.update(target, spec, "&rollback=previous")

    def tasks(self, name: str) -> list[Document]:
        return self.ask("GET", f"/tasks?filters=%7B%22service%22%3A%5B%22{name}%22%5D%7D") or []

    def await_tasks(self, name: str) -> None:
        """Some values keep a task from ever starting."""
        deadline = time.monotonic() + 3
        while time.monotonic() < deadline and any(
            task["Status"]["State"] in ("new", "assigned", "accepted", "ready", "preparing", "starting")
            for task in self.tasks(name)
        ):
            time.sleep(0.1)

    def show(self, name: str) -> None:
        self.read("services", name)
        self.read("explain", name)

    def container(self) -> None:
        create, target = "/containers/create?name=box", "/containers/box"
        self.daemon.must("POST", create, values.ordinary(values.container()))
        self.recreate(
            create, target, self.stretch(values.container(), 6, lambda trial: self.recreate(create, target, trial))
        )
        self.ask("POST", f"{target}/start")
        self.ask("POST", "/networks/wide/connect", {"Container": "box"})
        limits = dict.fromkeys(
            [
                "Memory",
                "MemorySwap",
                "MemoryReservation",
                "NanoCpus",
                "CpuQuota",
                "CpuPeriod",
                "CpuShares",
                "PidsLimit",
            ],
            0,
        )
        self.stretch(limits, 3, lambda trial: self.ask("POST", f"{target}/update", trial) is not None)
        size = [self.rng.choice(values.NUMBERS), self.rng.choice(values.NUMBERS)]
        if made := self.ask("POST", f"{target}/exec", {"Cmd": ["true"], "Tty": True, "ConsoleSize": size}):
            self.ask("POST", f"/exec/{made['Id']}/start", {"Detach": True, "Tty": True})
        for verb in ("resize?h=<N>&w=<N>", "pause", "unpause", "kill?signal=<N>", "restart?t=0"):
            self.ask("POST", self.fill(f"{target}/{verb}"))
        self.read("containers", "box")

    def network(self) -> None:
        template = values.network("wide", self.rng.choice(["overlay", "bridge"]))
        document = self.stretch(template, 3, lambda trial: self.recreate("/networks/create", "/networks/wide", trial))
        self.recreate("/networks/create", "/networks/wide", document)
        self.read("networks", "wide")

    def stack(self) -> None:
        """Versions, revisions and counters that only the product would write, under a stack that is then deployed."""
        with tempfile.TemporaryDirectory() as folder:

            def deploy(document: Document, *verb: str) -> None:
                pathlib.Path(folder, "content").write_text(str(self.rng.random()))
                pathlib.Path(folder, "stack.yml").write_text(json.dumps(document))
                self.writes.append(f"stack {verb[0]} {json.dumps(document)}")
                self.ctl("stack", *verb, "--resolve-image", "never", "-c", f"{folder}/stack.yml", "shop")

            deploy(values.ordinary(values.STACK), "deploy", "--detach")
            revision = self.ask("GET", "/configs/shop.revision-1")["Spec"]
            number = self.fill("<N>")
            self.ask(
                "POST",
                "/configs/create",
                {
                    **revision,
                    "Name": f"shop.revision-{number}",
                    "Labels": {**revision["Labels"], "com.swarmd.stack.revision": number},
                },
            )
            for kind, base in (("configs", "shop_conf"), ("secrets", "shop_key")):
                name = self.fill(f"{base}.<N>")
                self.ask(
                    "POST",
                    f"/{kind}/create",
                    {
                        "Name": name,
                        "Data": "eA==",
                        "Labels": {STACK_LABEL: "shop", "com.swarmd.stack.version-of": base},
                    },
                )
                for old in (name, base):
                    self.ask(
                        "POST",
                        f"/swarmd/{kind}/{old}/rotate",
                        {"Data": base64.b64encode(self.rng.randbytes(6)).decode()},
                    )
            spec = self.ask("GET", "/services/shop_app")["Spec"]
            spec["TaskTemplate"]["ForceUpdate"] = 2**64 - 1
            self.update("/services/shop_app", spec)
            deploy(self.stretch(values.STACK, 4, lambda _: True), "plan")
            deploy(self.stretch(values.STACK, 2, lambda _: True), "deploy", "--detach")
        self.ctl("stack", "rollback", "--detach", "--no-image-check", "shop")
        self.read("stacks", "shop")

    def settings(self) -> None:
        self.stretch(values.POLICY, 3, lambda trial: self.ask("POST", "/swarmd/policies/shop", trial) is not None)
        self.stretch(values.swarm(), 3, lambda trial: self.update("/swarm", trial))
        self.ask("POST", "/swarmd/tokens", {"Name": "long", "Role": "viewer", "Expires": self.fill("<DURATION>")})
        self.ask(
            "POST", "/swarmd/peers/east/token", {"Expires": self.fill("<DURATION>"), "Gateways": ["127.0.0.1:2378"]}
        )
        self.ask(
            "POST",
            "/volumes/create",
            {
                "Name": self.fill("data-<N>"),
                "DriverOpts": {"type": "tmpfs", "device": "tmpfs", "o": self.fill("size=<N>")},
            },
        )
        self.ask(
            "GET",
            self.fill("/swarmd/schedule?schedule=<SCHEDULE>&after=<DATE>&timezone=Europe/Berlin").replace(" ", "%20"),
        )

    def survey(self) -> None:
        for pattern in self.reads:
            if "{" not in pattern:
                self.ask("GET", pattern)
        for name in self.services:
            self.show(name)
        self.read("explain", "node1")
        shown = [
            "service ls",
            "stack ps shop",
            "stack history shop",
            "container ls --all",
            "system info",
            "token ls",
            "policy ls",
            "service inspect --pretty shop_app " + " ".join(self.services),
        ]
        tried = [
            "explain --all shop",
            "system df -v",
            "stack diff shop",
            "service runs shop_scheduled",
            "service history shop_replicated",
            "container stats --no-stream",
            "service restart --detach shop_app shop_replicated",
        ]
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            list(pool.map(lambda line: self.ctl(*line.split(), must=line in shown), shown + tried))

    def play(self) -> None:
        self.stack()
        for kind in ("replicated", "job", "scheduled"):
            self.service(kind)
        self.settings()
        self.network()
        self.container()
        self.survey()
        self.daemon.cluster("stop", "1")
        self.daemon.cluster("start", "1")
        self.daemon.life = self.daemon.alive()
        self.daemon.probe()
        for name in self.services:
            self.show(name)
        self.read("containers", "box")
        self.ask("DELETE", "/containers/box?force=1")
        self.daemon.empty()
        self.ask("GET", "/_ping")


def main() -> int:
    arguments = sys.argv[1:]
    if not all(word.isdigit() for word in arguments):
        print(__doc__)
        return 2
    rounds, seed = (
        int(arguments[0]) if arguments else 20,
        int(arguments[1]) if len(arguments) > 1 else random.randrange(1 << 32),
    )
    # As on a server, where the daemon's own report is all that a crash leaves.
    os.environ.setdefault("DAEMON_WRAP", "env SWIFT_BACKTRACE=enable=no")
    reads = [pattern for method, pattern in routes.declared()[0] if method == "GET" and not pattern.endswith(UNREAD)]
    daemon, findings = api.Daemon(), 0
    try:
        daemon.up()
        for number in range(seed, seed + rounds):
            played = Round(daemon, str(number), reads)
            try:
                played.play()
                print(f"fuzz: seed {number}, {played.stored} extreme values stored", flush=True)
            except (Finding, TimeoutError, subprocess.SubprocessError) as error:
                findings += 1
                log = daemon.new_log()
                trap = api.TRAP.search(log)
                print(
                    f"FOUND with seed {number}: {error}",
                    *played.writes,
                    log[trap.start() :][:5000] if trap else "",
                    sep="\n   ",
                    flush=True,
                )
                # What is stored may end the daemon again.
                daemon.down()
                daemon = api.Daemon()
                daemon.up()
    finally:
        daemon.down()
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
