# Testcontainers for Python in a container, as in a CI job. It reaches its reaper and its server at their gateways.
# shellcheck disable=SC2154  # run_parts sets $parts
work=$CLUSTER_DIR/testcontainers
mkdir "$work"
tar -xf "$CLUSTER_DIR/busybox.tar" -C "$work"
cp "$parts/outside/reaper" "$(type -P docker)" "$work/bin"
{ ldd "$work/bin/docker" 2>/dev/null || true; } | { grep -o '/[^ ]*' || true; } | xargs -r cp --parents -t "$work"
tar -c -C "$work" . | ctl image import -c 'ENV PATH=/bin' -c 'CMD ["reaper"]' - reaper:1 >/dev/null
mounts=(-v /var/run/docker.sock:/var/run/docker.sock -v "$parts/outside:/suite:ro"
  -v "$(test_python -c 'import site; print(site.getsitepackages()[0])'):/packages:ro")
for folder in /usr /lib /lib64; do [ ! -e $folder ] || mounts+=(-v "$folder:$folder:ro"); done
ctl run --rm --hostname job "${mounts[@]}" -e PYTHONPATH=/packages -e RYUK_CONTAINER_IMAGE=reaper:1 \
  -e TESTCONTAINERS_CONNECTION_MODE=gateway_ip busybox:latest /usr/bin/python3 -B /suite/suite.py
is_reaped() { [ -z "$(docker ps -aq -f label=org.testcontainers; docker network ls -q -f label=org.testcontainers)" ]; }
eventually 30 "the reaper has removed everything, and itself" is_reaped
ctl image rm reaper:1 >/dev/null
rm -rf "$work"
