# For the parts of database.sh. Source it after parts.sh.
# shellcheck disable=SC2154
# No setting of this machine's user may reach restic. The credentials are always set, so it never looks for others.
unset "${!AWS_@}" "${!RESTIC_@}"
export AWS_ACCESS_KEY_ID=test-key AWS_SECRET_ACCESS_KEY=throw-away-secret RESTIC_PASSWORD_FILE=$CLUSTER_DIR/password
# The manager that the functions below ask.
manager=1

# volume NAME FILTER: the jq filter's result for the volume's status.
volume() { api "$manager" "/swarmd/volumes?name=$1" | jq -r ".Volumes[0] | $2"; }
# volume_is NAME CONDITION
volume_is() { [ "$(volume "$1" "$2")" = true ]; }
await_volume() { (eventually 30 "volume $1" volume_is "$@") || fail "volume $1 is not '$2': $(volume "$1" tojson)"; }
# home VOLUME: the number of its node.
home() { volume "$1" '.Node | ltrimstr("node")'; }
# next_to NODE: another node.
next_to() { echo $(($1 % 3 + 1)); }
# data VOLUME [NODE]: its directory.
data() { echo "$CLUSTER_DIR/n${2:-$(home "$1")}/data/volumes/$1/_data"; }
# task SERVICE FILTER: the jq filter's result for each of the service's wanted tasks.
task() {
  api "$manager" /tasks -G --data-urlencode "filters={\"service\": [\"$1\"], \"desired-state\": [\"running\"]}" |
    jq -r ".[] | $2"
}
availability() { ctl node update --availability "$@" >/dev/null; }
# succeeds ARGS...: swarmctl does, within a time limit. Its output is shown only if it fails.
succeeds() {
  local output
  output=$(timeout 300 "$root/Scripts/cluster" ctl "$manager" "$@" 2>&1 </dev/null) || fail "swarmctl $*: $output"
}

# keeper SERVICE VOLUME [FLAGS...]: each of its tasks adds its node's number to the file `starts` in the volume.
keeper() {
  # shellcheck disable=SC2016 # the task expands the variable
  cluster ctl "$manager" service create --detach --no-resolve-image --stop-signal KILL --update-monitor 1ms \
    --name "$1" --mount "source=$2,target=/data" --env 'NODE={{.Node.Hostname}}' "${@:3}" busybox:latest \
    sh -c 'echo ${NODE#node} >>/data/starts; exec sleep 100000' >/dev/null
}
has_starts() { [ "$(xargs <"$(data "$1")/starts")" = "$2" ]; }
# await_starts VOLUME NODES: the current copy has seen tasks start on exactly these nodes, and all its users run.
await_starts() {
  await_volume "$1" '.State == "ok" and all(.Users[]; .Running)'
  eventually 30 "the starts '$2' in volume $1" has_starts "$@"
}
# await_home VOLUME: waits for its first task, and prints the number of its node.
await_home() {
  await_volume "$1" '.State == "ok" and .Users[0].Running'
  eventually 30 "the first start in volume $1" test -s "$(data "$1")/starts"
  home "$1"
}
# remove_volume VOLUME: on its node, once the containers have gone.
remove_volume() { eventually 30 "the removal of volume $1" cluster ctl "$(home "$1")" volume rm "$1"; }
# metric NAME VOLUME
metric() {
  cluster client curl -fsS -m 20 http://198.18.0.11:9323/metrics |
    awk -v name="$1{" -v label="volume=\"$2\"" 'index($0, name) == 1 && index($0, label) { print $NF }'
}

# add_target NAME ADDRESS, unless an earlier part has. All nodes see the same directories.
add_target() {
  echo "throw-away password" >"$RESTIC_PASSWORD_FILE"
  cluster ctl "$manager" volume target ls --format '{{.Name}}' | finds -x "$1" ||
    succeeds volume target add --password-file "$RESTIC_PASSWORD_FILE" "$@"
}
repository=$CLUSTER_DIR/repository
# bare_restic ARGS...: on the directory target, without swarmd.
bare_restic() { restic --quiet --no-cache --no-lock --repo "$repository" "$@"; }
# snapshots VOLUME: how many the directory target has.
snapshots() { bare_restic snapshots --json --tag "swarmd,volume=$1" | jq length; }

# manifest DIRECTORY: everything that a copy must keep.
manifest() {
  python3 - "$1" <<'PYTHON'
import hashlib, os, pathlib, sys
os.chdir(sys.argv[1])
for path in [pathlib.Path("."), *sorted(pathlib.Path(".").rglob("*"))]:
    if path.name == "starts":
        continue
    file, content = path.lstat(), ""
    if path.is_symlink():
        content = os.readlink(path)
    elif path.is_file():
        content = hashlib.sha256(path.read_bytes()).hexdigest()[:16], file.st_nlink, file.st_mtime_ns
    names = sorted(os.listxattr(path, follow_symlinks=False))
    attributes = [(name, os.getxattr(path, name, follow_symlinks=False)) for name in names]
    print(path, oct(file.st_mode), file.st_uid, file.st_gid, content, attributes)
PYTHON
}
# fill DIRECTORY: with what simpler copies lose, and with links to a directory of the nodes.
fill() {
  mkdir -p "$CLUSTER_DIR/outside"
  echo "not the task's" >"$CLUSTER_DIR/outside/file"
  python3 - "$1" "$CLUSTER_DIR/outside" <<'PYTHON'
import contextlib, os, pathlib, struct, sys
os.chdir(sys.argv[1])
os.mkdir("private", 0o700)
pathlib.Path("private/a b\nc").write_bytes(os.urandom(1 << 20))
os.link("private/a b\nc", "hard")
with open("holes", "wb") as file:
    file.seek(8 << 20)
    file.write(b"end")
os.mkfifo("pipe")
os.symlink(sys.argv[2], "out")
os.symlink("../../../../../outside/file", "up")
for name in ".", "private", "hard":
    os.chown(name, 1234, 5678)
os.chmod(".", 0o2751)
os.chmod("hard", 0o4750)
os.setxattr("hard", "security.capability", struct.pack("<5I", 0x2000001, 1 << 10, 0, 0, 0))
# A tmpfs has these since Linux 6.6.
with contextlib.suppress(OSError):
    os.setxattr("holes", "user.note", b"kept")
PYTHON
}
