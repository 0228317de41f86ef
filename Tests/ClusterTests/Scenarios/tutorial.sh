#!/usr/bin/env bash
# "Getting started" on three bare servers: its commands as they are written, and its other steps in Chromium.
# SCREENSHOTS names a folder that gets a picture of each step.
# shellcheck source=Tests/ClusterTests/Scenarios/lib/parts.sh
source "$(dirname "$0")/lib/parts.sh"
scenarios=$root/Tests/ClusterTests/Scenarios
# shellcheck source=Tests/ClusterTests/Scenarios/fleet/servers.sh
source "$scenarios/fleet/servers.sh"
has_program micromamba "the tutorial's edge" || exit 0
command -v chromedriver >/dev/null || fail "chromedriver is missing: run Scripts/install-dependencies"
start_servers 3
make_packages "$SWARM_BIN" swarmd=git1.new
work=$home blocks getting-started.md Install sh
# at_server NUMBER BLOCK: runs a block of the section "Install" in root's shell.
at_server() { client ssh "root@server$1" "set -e; $(sed "s/10\.0\.0\.2/198.18.0.1$1/" "$home/sh/$2")"; }

echo "== the installation (at $SECONDS s)"
for number in 1 2 3; do
  on_server $number tee /root/swarmd_0.deb <"$home/swarmd.deb" >/dev/null
  at_server $number 1 >"$home/installed" 2>&1 || fail "the installation: $(cat "$home/installed")"
done
link=$(at_server 1 2 | grep -o 'http://127.0.0.1:9000/[^ ]*')

# The edge's set-up has a trap of its own.
(
  echo "== the outside world, and the images (at $SECONDS s)"
  node_count=0
  # shellcheck source=Tests/ClusterTests/Scenarios/delivery.d/edge/setup.sh
  source "$scenarios/delivery.d/edge/setup.sh"
  # shellcheck source=Tests/ClusterTests/Scenarios/tutorial/images.sh
  source "$scenarios/tutorial/images.sh"
  mkdir -p "$work/s3/backups"
  serve s3 "$(conda_program rclone)" serve s3 --config /dev/null --addr 198.18.0.200:8333 --auth-key key,secret "$work/s3"
  serve tunnel env "PATH=$home/bin:$PATH" bash -c "exec $(<"$home/sh/3")"
  eventually 30 "the tunnel" cluster client curl -q -fsS -m 2 -o /dev/null http://127.0.0.1:9000/

  PYTHONPATH=$root/Scripts/bench.d:$scenarios/observe.d/browser:$scenarios/database.d/browser \
    cluster client python3 -B -u "$scenarios/tutorial/path.py" "$link" "$work" "$home"

  echo "== Docker's client through ssh (at $SECONDS s)"
  work=$home/terminal blocks getting-started.md "From a terminal" sh
  client bash -e "$home/terminal/sh/2" 2>&1 | finds 'app_web .* 3/3' || fail "Docker's client does not list the application"

  echo "== the commands that \`stack init app\` prints (at $SECONDS s)"
  ctl stack rm --wait app monitoring >/dev/null
  ctl secret rm app_db_password app_admin_password >/dev/null
  eventually 60 "the volume is removed" ctl volume rm --force app_data
  # shellcheck disable=SC2016
  client ssh root@server1 'swarmctl stack init app | sed -n "/once for the swarm/d; s/offsite/bucket/; s/^  //p" >steps
    BACKUP_TARGET=bucket bash -e steps' >"$work/output" 2>&1 || fail "$(cat "$work/output")"
  is "the admin's sign-in" admin "$(cluster client curl -fsS --retry 30 --retry-delay 1 --retry-all-errors \
    --user "admin:$(on_server 1 cat /root/admin-password)" https://app.example.com/v1/me | jq -r .username)"
)
