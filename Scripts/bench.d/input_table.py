"""The inputs of `Scripts/bench inputs`. A growing row has a size and makes its input for any size."""

from collections.abc import Callable


def each(count: int, text: str, separator: str = "") -> str:
    return separator.join(text.replace("#", str(number)) for number in range(count))


def flow(count: int, text: str) -> str:
    return each(count, text, ", ")


def service(keys: str, rest: str = "") -> str:
    return f"services:\n  a: {{image: x, {keys}}}\n{rest}"


def services(count: int, keys: str) -> str:
    return "services:\n" + each(count, f"  s#: {{image: x, {keys}}}\n")


def doubling(count: int) -> str:
    return "V0=xxxxxxxx\n" + "".join(f"V{n + 1}=${{V{n}}}${{V{n}}}\n" for n in range(count))


def includes(count: int, text: str) -> dict[str, str]:
    files = {f"i{n}.yml": text.replace("@", str(n)) for n in range(count)}
    return {"": f"include: [{flow(count, 'i#.yml')}]\n", **files}


def extending(count: int, base: str, keys: str = "") -> str:
    return services(count, f"extends: base, {keys}") + f"  base: {{image: x, {base}}}\n"


# The main file's text, or the files by name, where "" is the main one.
Files = str | dict[str, str]
GROWING: dict[str, tuple[int, Callable[[int], Files]]] = {
    "services": (300, lambda n: services(n, "environment: {A: a}")),
    "aliases": (300, lambda n: f"x-e: &e {{{flow(20, 'K#: v')}}}\n" + services(n, "environment: {<<: *e, A: a}")),
    "extends": (300, lambda n: extending(n, f"environment: {{{flow(20, 'K#: v')}}}", "environment: {A: a}")),
    "extends-file": (300, lambda n: {"": services(n, "extends: {file: b.yml, service: s#}"), "b.yml": services(n, "")}),
    "extends-keys": (1000, lambda n: extending(1, flow(n, "x-a#: v"), flow(n, "x-b#: v"))),
    "includes": (90, lambda n: {**includes(n, services(5, "").replace("  s", "  s@-")),
                                ".env": each(10 * n, "V#=v\n")}),
    "included-objects": (1000, lambda n: includes(1, service("", f"volumes: {{{flow(n, 'v#: {}')}}}\n"))),
    "unset-variables": (3000, lambda n: service(f"environment: [\"A={each(n, '${V#}')}\"]")),
    "unset-in-many-values": (3000, lambda n: service(f"environment: [{flow(n, 'K#=$V#')}]")),
    "unset-in-file": (3000, lambda n: {"": service("env_file: [{path: e}]"), "e": each(n, "K#=$V#\n")}),
    "variables": (3000, lambda n: {"": service(f"environment: [{flow(n, 'K#=$V#')}]"), ".env": each(n, "V#=v\n")}),
    "env-files": (300, lambda n: {"": services(n, "env_file: [{path: e#}]"), ".env": each(10 * n, "V#=v\n"),
                                  **{f"e{k}": "A=a\n" for k in range(n)}}),
    "label-file": (1000, lambda n: {"": service("label_file: l"), "l": each(n, "k#=v\n")}),
    "long-word": (50_000, lambda n: service(f"command: {'a' * n}")),
    "words": (10_000, lambda n: service(f"command: {'a ' * n}")),
    "tabs": (10_000, lambda n: "---" + "\t" * n + "\n" + service("")),
    "ports": (1600, lambda n: service(f"ports: ['1-{n}:1-{n}']")),
    "tmpfs-options": (5000, lambda n: service(f"tmpfs: '/t:{each(n, 'o#', ',')}'")),
    "volumes": (300, lambda n: services(n, "volumes: ['v#:/v']") + f"volumes: {{{flow(n, 'v#: {}')}}}\n"),
    "networks": (300, lambda n: services(n, "networks: [n#]") + f"networks: {{{flow(n, 'n#: {}')}}}\n"),
    "secrets": (300, lambda n: services(n, "secrets: [x#]") + f"secrets: {{{flow(n, 'x#: {external: true}')}}}\n"),
    "extension-keys": (300, lambda n: each(10 * n, "x-k#: v\n") + services(n, "secrets: [x]")
                       + "secrets: {x: {external: true}}\n"),
    "unknown-keys": (300, lambda n: service(flow(n, "unknown#: v"))),
    "unknown-options": (300, lambda n: service(f"x-swarmd: {{{flow(n, 'unknown#: v')}}}")),
    "dependency-cycles": (300, lambda n: "services:\n" + "".join(
        f"  s{k}: {{image: x, depends_on: [s{(k + 1) % n}, s0]}}\n" for k in range(n))),
    "sidecars": (150, lambda n: services(n, "") + each(n, "  c#: {image: x, network_mode: 'service:s#'}\n")),
    "absent-partners": (300, lambda n: services(n, "network_mode: 'service:absent#'")),
    "mesh-files": (300, lambda n: services(n, "x-swarmd: {mesh: {config: ./e.json}}")),
}

LARGE = "x" * 100_000
WIDE = f"x-a: &a [{flow(400, 'v')}]\nx-b: [{flow(400, '*a')}]\n"
REFUSED: dict[str, Callable[[], Files]] = {
    "aliased-values": lambda: WIDE.replace("x-b: ", "x-b: &b ") + f"x-c: [{flow(400, '*b')}]\n",
    "aliased-text": lambda: f"x-a: &a {LARGE}\nx-b: &b [{flow(400, '*a')}]\nx-c: [{flow(400, '*b')}]\n",
    "aliased-keys": lambda: f"x-a: &a {LARGE}\nx-b: [{flow(20_000, '{*a : v}')}]\n",
    "merged-keys": lambda: f"x-a: &a {{{LARGE}: v}}\nx-b: [{flow(20_000, '{<<: *a}')}]\n",
    "long-path": lambda: f"x-a: {{{LARGE}: [{flow(20_000, '$V#')}]}}\n",
    "extended-values": lambda: extending(3000, f"environment: {{{flow(5000, 'K#: v')}}}", "environment: {A: a}"),
    "extended-text": lambda: extending(3000, f"environment: {{A: {LARGE}}}"),
    "included-values": lambda: {"": f"include: [{flow(900, 'i.yml')}]\n", "i.yml": WIDE},
    "included-files": lambda: includes(900, WIDE),
    "interpolated-text": lambda: {"": f"x-a: [{flow(20_000, '$V16')}]\n", ".env": doubling(16)},
    "oversized-values": lambda: {"": f"x-a: [{flow(20_000, '$V17$V17')}]\n", ".env": doubling(17)},
    "doubling-files": lambda: {"": services(900, "env_file: [{path: e#}]"),
                               **{f"e{n}": doubling(17) for n in range(900)}},
    "passed-variables": lambda: {"": services(3000, "environment: [V16]"), ".env": doubling(16)},
    "split-words": lambda: f"x-a: &a {'a ' * 50_000}\n" + services(100, "command: *a"),
    "file-variables": lambda: {"": services(3000, "env_file: e"), "e": each(5000, "K#=v\n")},
    "file-labels": lambda: {"": services(3000, "label_file: e"), "e": each(5000, "k#=v\n")},
    "all-ports": lambda: services(200, "ports: ['1-65535:1-65535']"),
    "port-ranges": lambda: services(200, "ports: ['1-16000:1-16000']"),
    "extended-ports": lambda: extending(200, "ports: ['1-16000:1-16000']"),
    "volume-labels": lambda: services(3000, "volumes: ['vv:/v']")
    + f"volumes: {{vv: {{labels: {{{flow(5000, 'k#: v')}}}}}}}\n",
    "config-files": lambda: {"": service("", f"configs: {{{flow(5000, 'c#: {file: c}')}}}\n"), "c": LARGE * 10},
}
# Only a translation copies these.
NOT_PRINTED = {"volume-labels", "config-files"}

# Each Dockerfile ends with an error, so it is planned and not built.
GROWING_DOCKERFILES: dict[str, tuple[int, Callable[[int], str]]] = {
    "dockerfile-variables": (2000, lambda n: f"ENV {each(n, 'V#=v ')}\n"),
    "dockerfile-labels": (2000, lambda n: f"LABEL {each(n, 'k#=$V# ')}\n"),
    "dockerfile-shifts": (150, lambda n: "RUN echo $((a << b))\n" * n + "#\n" * (20 * n)),
    "dockerfile-brackets": (10_000, lambda n: f"COPY --exclude={'[' * n} a b\n"),
    "dockerfile-stages": (150, lambda n: "FROM scratch AS s\n" + "FROM s AS s\n" * n),
}
GROWN = "ENV A=0123456789\n" + "ENV A=$A$A\n" * 14
REFUSED_DOCKERFILES = {
    "dockerfile-doubling": GROWN + "ENV A=$A$A\n" * 30,
    "dockerfile-ports": f"EXPOSE {'1-65535 ' * 1000}\n",
    "dockerfile-patterns": GROWN + "ENV B=${A##*a*b*c}\n" * 1000,
    "dockerfile-directories": GROWN + "WORKDIR /$A\n" + "WORKDIR a\n" * 1000,
    "dockerfile-copied-stages": "FROM scratch AS s\n" + GROWN + "FROM s AS s\n" * 1000,
}
# The route, and the name of a file of 300 MiB that is sent compressed.
OVERSIZED = [
    ("/build", "Dockerfile"), ("/build", ".dockerignore"), ("/images/load", "manifest.json"),
    ("/images/load", "index.json"), ("/images/load", "0123abcd.json"),
]
