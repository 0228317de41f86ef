"""publish_database.py URL DAYS CVE:SEVERITY:PACKAGE:FIXED...: pushes a Trivy database for Debian 12 of that age."""

import base64
import gzip
import hashlib
import io
import json
import struct
import sys
import tarfile
import urllib.request
from datetime import datetime, timedelta, timezone

PAGE = 4096


def page(number, flags, count, body):
    assert len(body) <= PAGE - 16
    return (struct.pack("<QHHI", number, flags, count, 0) + body).ljust(PAGE, b"\0")


def bucket(entries, pages):
    """Appends a leaf page for the bucket, after those of its own buckets, and returns its number."""
    headers, data = b"", b""
    for index, (key, value) in enumerate(sorted(entries.items())):
        nested = isinstance(value, dict)
        stored = struct.pack("<QQ", bucket(value, pages), 0) if nested else value.encode()
        headers += struct.pack("<IIII", nested, 16 * (len(entries) - index) + len(data), len(key), len(stored))
        data += key.encode() + stored
    pages.append(page(len(pages), 2, len(entries), headers + data))
    return len(pages) - 1


def bbolt(buckets):
    pages = [b"", b"", page(2, 0x10, 0, b"")]
    root = bucket(buckets, pages)
    for number in (0, 1):
        meta = struct.pack("<IIIIQQQQQ", 0xED0CDAED, 2, PAGE, 0, root, 0, 2, len(pages), number)
        checksum = 0xCBF29CE484222325
        for byte in meta:
            checksum = (checksum ^ byte) * 0x100000001B3 % 2**64
        pages[number] = page(number, 4, 0, meta + struct.pack("<Q", checksum))
    return b"".join(pages)


def send(method, url, body=b"", kind="application/octet-stream"):
    headers = {"Content-Type": kind, "Authorization": "Basic " + base64.b64encode(b"tester:secret").decode()}
    return urllib.request.urlopen(urllib.request.Request(url, body, headers, method=method), timeout=30)


def push(repository, body, kind):
    digest = "sha256:" + hashlib.sha256(body).hexdigest()
    send("PUT", send("POST", f"{repository}/blobs/uploads/").headers["Location"] + f"&digest={digest}", body)
    return {"mediaType": kind, "digest": digest, "size": len(body)}


repository, days, *rows = sys.argv[1:]
buckets = {"debian 12": {}, "vulnerability": {}}
for row in rows:
    name, severity, package, fixed = row.split(":")
    buckets["debian 12"].setdefault(package, {})[name] = json.dumps({"FixedVersion": fixed})
    buckets["vulnerability"][name] = json.dumps({"Severity": severity})
made = datetime.now(timezone.utc) - timedelta(days=float(days))
# Always due, so that the server looks for a newer one as soon as it starts.
metadata = {"Version": 2, "UpdatedAt": made.isoformat(), "NextUpdate": made.isoformat()}
archive = io.BytesIO()
with tarfile.open(fileobj=archive, mode="w") as tar:
    for name, content in (("trivy.db", bbolt(buckets)), ("metadata.json", json.dumps(metadata).encode())):
        entry = tarfile.TarInfo(name)
        entry.size = len(content)
        tar.addfile(entry, io.BytesIO(content))
layer = push(repository, gzip.compress(archive.getvalue()), "application/vnd.aquasec.trivy.db.layer.v1.tar+gzip")
layer["annotations"] = {"org.opencontainers.image.title": "db.tar.gz"}
manifest = {"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json", "layers": [layer]}
manifest["config"] = push(repository, b"{}", "application/vnd.aquasec.trivy.config.v1+json")
send("PUT", f"{repository}/manifests/2", json.dumps(manifest).encode(), manifest["mediaType"])
