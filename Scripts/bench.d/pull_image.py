"""Writes an OCI image layout for the pull benchmark: pull_image.py DIRECTORY MEGABYTES ARCHITECTURE.

The size is that of the unpacked files. There are five gzip layers of unequal size, each with large and small files,
which compress to about 40 %.
"""

import gzip
import hashlib
import io
import json
import random
import sys
import tarfile
from collections.abc import Iterator
from pathlib import Path

LAYER_PERCENTAGES = (15, 45, 25, 10, 5)
LARGE_FILE_BYTES = 4_000_000
SMALL_FILE_BYTES = 20_000
# Text of five letters needs a little under three bits a byte.
LETTERS = bytes(ord("a") + value % 5 for value in range(256))


def file_sizes(total: int) -> Iterator[int]:
    """Splits a layer into files, with a quarter of its bytes in small ones."""
    for remaining, size in ((total - total // 4, LARGE_FILE_BYTES), (total // 4, SMALL_FILE_BYTES)):
        for start in range(0, remaining, size):
            yield min(size, remaining - start)


def layer(number: int, total: int) -> bytes:
    generator = random.Random(number)
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for index, size in enumerate(file_sizes(total)):
            entry = tarfile.TarInfo(f"layer{number}/{index // 100}/{index}")
            entry.size = size
            archive.addfile(entry, io.BytesIO(generator.randbytes(size).translate(LETTERS)))
    return buffer.getvalue()


def add_blob(directory: Path, kind: str, content: bytes) -> dict[str, object]:
    digest = hashlib.sha256(content).hexdigest()
    (directory / "blobs/sha256" / digest).write_bytes(content)
    return {"mediaType": f"application/vnd.oci.image.{kind}", "digest": f"sha256:{digest}", "size": len(content)}


def main() -> None:
    directory, megabytes, architecture = Path(sys.argv[1]), int(sys.argv[2]), sys.argv[3]
    (directory / "blobs/sha256").mkdir(parents=True)
    layers, diff_ids = [], []
    for number, percentage in enumerate(LAYER_PERCENTAGES):
        content = layer(number, megabytes * 10_000 * percentage)
        diff_ids.append(f"sha256:{hashlib.sha256(content).hexdigest()}")
        layers.append(add_blob(directory, "layer.v1.tar+gzip", gzip.compress(content, compresslevel=1, mtime=0)))
    root = {"type": "layers", "diff_ids": diff_ids}
    config = {"architecture": architecture, "os": "linux", "config": {}, "rootfs": root}
    manifest = {
        "schemaVersion": 2,
        "mediaType": "application/vnd.oci.image.manifest.v1+json",
        "config": add_blob(directory, "config.v1+json", json.dumps(config).encode()),
        "layers": layers,
    }
    top = add_blob(directory, "manifest.v1+json", json.dumps(manifest).encode())
    (directory / "index.json").write_text(json.dumps({"schemaVersion": 2, "manifests": [top]}))
    (directory / "oci-layout").write_text(json.dumps({"imageLayoutVersion": "1.0.0"}))


if __name__ == "__main__":
    main()
