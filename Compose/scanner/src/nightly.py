"""Scans the images of this node's running containers, and prints the server's report on them.

Findings do not fail the job, because a failure on one node stops the scans on all others.
"""

import time
from collections.abc import Callable
from dataclasses import asdict
from os import environ
from typing import Any

import trivy
from web import Failure, NotFound, ask_node, ask_server

SERVER_SECONDS: int = 120


def retrying(step: Callable[[], Any]) -> Any:
    """The server may be restarting or moving."""
    deadline: float = time.monotonic() + SERVER_SECONDS
    while True:
        try:
            return step()
        except Failure as error:
            if time.monotonic() > deadline:
                raise SystemExit(f"{environ['NODE']}: no report, because {error}") from None
            time.sleep(2)


def scan_containers() -> dict[str, Any]:
    """By the image's ID, since its tag may have moved on."""
    images: dict[str, Any] = {}
    for container in retrying(lambda: ask_node("/containers/json")):
        labels: dict[str, str] = container.get("Labels") or {}
        service: str = labels.get("com.docker.swarm.service.name", "")
        user: dict[str, str] = {
            "service": service,
            "container": "" if service else container["Names"][0].lstrip("/"),
            "stack": labels.get("com.docker.stack.namespace", ""),
            "image": container["Image"],
        }
        images.setdefault(container["ImageID"], {"users": []})["users"].append(user)
    for image_id, entry in list(images.items()):
        try:
            entry.update(asdict(trivy.scan(image_id)))
        except Failure as error:
            entry["error"] = str(error)
            try:
                ask_node(f"/images/{image_id}/json")
            except NotFound:
                entry["error"] = "its image is gone, because a load, import or tag replaced it: restart it"
                if all(each["ImageID"] != image_id for each in retrying(lambda: ask_node("/containers/json"))):
                    del images[image_id]
            except Failure:
                pass
    return images


if __name__ == "__main__":
    retrying(trivy.database_time)
    report: dict[str, Any] = {"id": environ["NODE_ID"], "node": environ["NODE"], "images": scan_containers()}
    print("\n".join(retrying(lambda: ask_server(8080, "/reports", report))))
