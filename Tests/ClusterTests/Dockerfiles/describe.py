"""Describes an archive from `image save` without times, IDs and layers, so that engines can be compared."""
import dataclasses
import hashlib
import io
import json
import posixpath
import tarfile

FIELDS = ("User", "WorkingDir", "Entrypoint", "Cmd", "Shell", "StopSignal", "Healthcheck", "Author")
COLLECTIONS = ("Env", "Labels", "ExposedPorts", "Volumes", "OnBuild")
KINDS = {tarfile.DIRTYPE: "d", tarfile.SYMTYPE: "l", tarfile.FIFOTYPE: "p", tarfile.CHRTYPE: "c", tarfile.BLKTYPE: "b"}
TEXT_BYTES_MAX = 4096


@dataclasses.dataclass
class File:
    """Hard links share one object."""
    kind: str
    mode: int
    owner: str
    content: bytes


class Image:
    def __init__(self, archive: bytes):
        self.files: dict[str, File] = {}
        with tarfile.open(fileobj=io.BytesIO(archive)) as outer:
            manifest = json.loads(content(outer, "manifest.json"))[0]
            # All that the image has ever held, including its history and files that a later layer removes.
            self.contents = [content(outer, manifest["Config"])]
            for name in manifest["Layers"] or []:
                with tarfile.open(fileobj=io.BytesIO(content(outer, name) or bytes(1024))) as layer:
                    self.apply(layer)
        document = json.loads(self.contents[0])
        self.config = (document.get("config") or {}) | {"Author": document.get("author")}
        (self.config.get("Labels") or {}).pop("com.swarmd.built", None)
        if self.config.get("WorkingDir") == "/":
            del self.config["WorkingDir"]

    def apply(self, layer: tarfile.TarFile) -> None:
        members = [(absolute(member.name), member) for member in layer]
        for path, _ in members:
            parent, name = posixpath.split(path)
            if name == ".wh..wh..opq":
                self.empty(parent)
            elif name.startswith(".wh."):
                self.empty(posixpath.join(parent, name[4:]))
                self.files.pop(posixpath.join(parent, name[4:]), None)
        for path, member in members:
            if path == "/" or posixpath.basename(path).startswith(".wh."):
                continue
            parent = path
            while (parent := posixpath.dirname(parent)) != "/":
                self.files.setdefault(parent, File("d", 0o755, "0:0", b""))
            if not member.isdir() and path in self.files:
                self.empty(path)
            if member.islnk():
                self.files[path] = self.files[absolute(member.linkname)]
                continue
            data = content(layer, member) if member.isfile() else member.linkname.encode()
            mode = 0o777 if member.issym() else member.mode & 0o7777
            self.files[path] = File(KINDS.get(member.type, "f"), mode, f"{member.uid}:{member.gid}", data)
            self.contents.append(data)

    def empty(self, folder: str) -> None:
        for path in [path for path in self.files if path.startswith(folder.rstrip("/") + "/")]:
            del self.files[path]

    def describe(self, base: "Image") -> str:
        """The configuration, and the files that differ from the base's. An image without busybox has no base."""
        lines = [f"{name} {show(self.config[name])}" for name in FIELDS if self.config.get(name)]
        for name in COLLECTIONS:
            items = self.config.get(name) or []
            if name == "Labels" and items:
                items = [f"{key}={value}" for key, value in items.items()]
            lines += [f"{name} {show(item)}" for item in (items if name == "OnBuild" else sorted(items))]
        before = base.files if "/bin/busybox" in self.files else {}
        first_names: dict[int, str] = {}
        for path in sorted(self.files.keys() | before.keys(), key=lambda path: path.split("/")):
            file = self.files.get(path)
            if file is None:
                lines.append(f"{path} removed")
            elif file != before.get(path):
                first = first_names.setdefault(id(file), path)
                lines.append(f"{path} " + (show_file(file, base) if first == path else f"hard link to {first}"))
        return "".join(line + "\n" for line in lines)


def absolute(name: str) -> str:
    return posixpath.normpath("/" + name.lstrip("/"))


def content(archive: tarfile.TarFile, member: str | tarfile.TarInfo) -> bytes:
    file = archive.extractfile(member)
    return file.read() if file else b""


def show(value: object) -> str:
    return json.dumps(value, sort_keys=True, ensure_ascii=False)


def show_file(file: File, base: Image) -> str:
    head = f"{file.kind} {file.mode:o} {file.owner}"
    if file.kind != "f":
        return f"{head} {file.content.decode()}".rstrip()
    if file.content == base.files["/bin/busybox"].content:
        return f"{head} busybox"
    text = file.content.decode(errors="replace")
    if len(file.content) > TEXT_BYTES_MAX or "\0" in text or "\ufffd" in text:
        return f"{head} sha256:{hashlib.sha256(file.content).hexdigest()[:16]}"
    lines = text.split("\n")
    if len(lines) > 2 and not lines[-1] and all(line.isprintable() and line == line.rstrip() for line in lines):
        return head + "".join(f"\n  | {line}".rstrip() for line in lines[:-1])
    return f"{head} {show(text)}"
