"""The clients of the chaos trial that deploy stacks and import images. They know what was acknowledged."""

import collections
import io
import json
import random
import subprocess
import tarfile
import threading
from pathlib import Path

from ground import Ground

PAGE = "/www/index.html"
FIRST_PORT = 9000


class Client:
    """Repeats `step` between `start` and `stop`."""

    def __init__(self, ground: Ground, seed: int) -> None:
        self.ground, self.random, self.serial = ground, random.Random(seed), 0
        self.counts: collections.Counter[str] = collections.Counter()
        self.stopped = threading.Event()

    def start(self) -> None:
        self.stopped.clear()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def stop(self) -> None:
        self.stopped.set()
        self.thread.join()

    def run(self) -> None:
        while not self.stopped.wait(1):
            self.step()

    def step(self) -> None:
        raise NotImplementedError

    def is_acknowledged(self, node: int, *words: object) -> bool:
        try:
            is_done = self.ground.ctl(node, *words, timeout=30)[0] == 0
        except subprocess.TimeoutExpired:
            is_done = False
        self.counts[f"{words[0]} {words[1]}"] += is_done
        return bool(is_done)


class StackClient(Client):
    """Each stack has a network, a port, a config, a secret and a volume. Its tasks serve the stack's version."""

    def __init__(self, ground: Ground, seed: int) -> None:
        super().__init__(ground, seed)
        # The versions that each stack may have. None stands for a removed stack.
        self.wanted: dict[str, set[str | None]] = {}
        self.files = Path(ground.folder, "stacks")
        self.files.mkdir()

    def step(self) -> None:
        self.serial += 1
        sure = [name for name, versions in self.wanted.items() if len(versions) == 1 and None not in versions]
        present = [name for name, versions in self.wanted.items() if versions != {None}]
        node, choice = self.random.choice(self.ground.managers), self.random.random()
        if len(present) < 3 and (not sure or choice < 0.4):
            self.deploy(node, f"stack{self.serial}")
        elif sure and choice < 0.8:
            self.deploy(node, self.random.choice(sure))
        elif sure:
            self.change(self.random.choice(sure), None, node, "stack", "rm")

    def change(self, stack: str, version: str | None, node: int, *words: object) -> None:
        self.wanted.setdefault(stack, {None}).add(version)
        if self.is_acknowledged(node, *words, stack):
            self.wanted[stack] = {version}

    def deploy(self, node: int, stack: str) -> None:
        version = f"version{self.serial}"
        (self.files / "page").write_text(version)
        service = {
            "image": "busybox:latest",
            "command": ["httpd", "-f", "-h", "/www"],
            "stop_signal": "SIGKILL",
            "environment": {"VERSION": version},
            "ports": [f"{FIRST_PORT + int(stack.removeprefix('stack'))}:80"],
            "networks": ["default", "app"],
            "configs": [{"source": "page", "target": PAGE}],
            "secrets": ["key"],
            "volumes": ["data:/data"],
            "deploy": {"update_config": {"monitor": "1s", "failure_action": "continue"}},
        }
        content = {
            "services": {"site": service},
            "networks": {"app": {"external": True}},
            "configs": {"page": {"file": "page"}},
            "secrets": {"key": {"file": "page"}},
            "volumes": {"data": {}},
        }
        file = self.files / "stack.yml"
        file.write_text(json.dumps(content))
        self.change(stack, version, node, "stack", "deploy", "--detach", "--resolve-image=never", "-c", file)


class ImageClient(Client):
    """Imports images whose one new file has the image's name, so a power loss finds layers that were just written."""

    def __init__(self, ground: Ground, seed: int) -> None:
        super().__init__(ground, seed)
        # Whether the node has acknowledged the image.
        self.images: dict[tuple[int, str], bool] = {}

    def step(self) -> None:
        if len(self.images) < self.ground.size:
            self.add(self.random.choice(self.ground.nodes))

    def add(self, node: int) -> None:
        self.serial += 1
        name = f"fresh:{self.serial}"
        archive = Path(self.ground.folder, f"{name}.tar".replace(":", "-"))
        archive.write_bytes(Path(self.ground.folder, "busybox.tar").read_bytes())
        with tarfile.open(archive, "a") as tar:
            entry = tarfile.TarInfo("name")
            entry.size = len(name)
            tar.addfile(entry, io.BytesIO(name.encode()))
        self.images[node, name] = self.is_acknowledged(node, "image", "import", archive, name)
        archive.unlink()
