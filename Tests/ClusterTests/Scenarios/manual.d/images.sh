# The examples of images.md. Each node has the registry on its loopback address, where plain HTTP needs no flag.
# shellcheck shell=bash
registry=$CLUSTER_DIR/registry example_home=$CLUSTER_DIR/images
mkdir "$registry" "$example_home"
echo throw-away | tee "$example_home/registry-password" | htpasswd -Bin deploy >"$registry/passwords"
cat >"$registry/config.yml" <<END
version: 0.1
storage: { filesystem: { rootdirectory: $registry/storage } }
auth: { htpasswd: { realm: here, path: $registry/passwords } }
http: { addr: "127.0.0.1:5000" }
END
for node in 1 2 3; do serve_in_background run $node docker-registry serve "$registry/config.yml"; done
for node in 1 2 3; do eventually 10 "the registry" cluster run $node curl -s http://127.0.0.1:5000/v2/; done
stand_in registry.example.com 127.0.0.1:5000
run_examples images.md
eventually 60 "the pushed image on every node" runs pulled 3

echo "-- Docker's client, an archive, and a build secret from a variable"
is "the digest from Docker's client" "$(ctl build --quiet "$example_home")" "$(docker build --quiet "$example_home")"
ctl image save -o "$example_home/site.tar" site:1
is "the loaded image" "Loaded image: site:1" "$(ctl image load -i "$example_home/site.tar")"
mkdir "$example_home/private"
printf 'FROM busybox:latest\nRUN --mount=type=secret,id=token wc -c /run/secrets/token\n' \
  >"$example_home/private/Dockerfile"
API_TOKEN=example ctl build --secret id=token,env=API_TOKEN "$example_home/private" 2>&1 |
  finds '^7 /run/secrets/token' || fail "the step did not get the secret"
stop_servers
# That also removes the images and the build caches.
cluster down >/dev/null
start_managers
