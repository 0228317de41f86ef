# Builds over TLS and ssh, from git, and with a registry that needs the client's login.
# shellcheck shell=bash disable=SC2016,SC2154  # buildx.sh sets `clients` and `registry`
servers=$(mktemp -d "$CLUSTER_DIR/servers-XXXXXX")
cd "$servers" || exit
trap stop_servers EXIT

# The node's sshd has a private /run, its own user, and the programs of our package.
mkdir node laptop
ln -s "$SWARM_BIN/swarmctl" "$root/Scripts/package.d/docker" node
for key in host user; do ssh-keygen -q -t ed25519 -N '' -f $key; done
{ cat /etc/passwd; echo "deploy:*:0:0::$servers/node:/bin/sh"; } >passwd
printf '%s\n' "HostKey $servers/host" "AuthorizedKeysFile $servers/user.pub" 'StrictModes no' 'PidFile none' \
  "SetEnv PATH=$servers/node SWARM_HOST=$DOCKER_HOST" >sshd_config
serve_in_background run 1 unshare -m sh -ec 'mount -t tmpfs -o mode=755 tmpfs /run; mkdir -m 755 /run/sshd
  mount --bind passwd /etc/passwd; exec /usr/sbin/sshd -D -f "$PWD/sshd_config"'
echo "198.18.0.11 $(<host.pub)" >known_hosts
printf '%s\n' "UserKnownHostsFile $servers/known_hosts" "IdentityFile $servers/user" 'IdentityAgent none' \
  'KexAlgorithms curve25519-sha256' 'BatchMode yes' >ssh_config
printf '#!/bin/sh\nexec %s -F %s "$@"\n' "$(type -P ssh)" "$servers/ssh_config" >laptop/ssh
chmod +x laptop/ssh
PATH=$servers/laptop:$PATH

htpasswd -Bbn tester secret >passwords
cat >registry.yml <<END
version: 0.1
storage: {filesystem: {rootdirectory: $servers/storage}}
auth: {htpasswd: {realm: here, path: $servers/passwords}}
http: {addr: "$registry"}
END
serve_in_background client docker-registry serve registry.yml

project repository/web 'COPY word /'
echo cloned >repository/web/word
git init -q -b release repository
git -C repository add .
git -C repository -c user.name=test -c user.email=test@example.com commit -qm first
serve_in_background client "$(git --exec-path)/git-daemon" --export-all --base-path=.

eventually 20 "sshd" cluster client ssh deploy@198.18.0.11 :
eventually 20 "the registry" cluster client curl -s "http://$registry/v2/"
eventually 20 "the git server" cluster client git ls-remote git://198.18.0.200/repository

transports() {
  project app 'COPY word /'
  echo 'services: {app: {image: remote, build: app}}' >compose.yml
  over() {
    local command
    for command in 'build -t remote app' 'compose -p remote build'; do
      echo "$clients $DOCKER_HOST $command" >app/word
      # shellcheck disable=SC2086  # a list of words
      succeeds $command
      says '^#[0-9]+ DONE'
      is "the image" "$(<app/word)" "$(inside remote cat /word)"
    done
  }
  over_tls admin over
  DOCKER_HOST=ssh://deploy@198.18.0.11 over
}

limited_key() {
  local token
  token=$(ctl token create -q --role deployer --stack keyed keyed-ci)
  sed -i "s/^/restrict,command=\"SWARMCTL_TOKEN=$token swarmctl system dial-stdio\" /" "$servers/user.pub"
  project app 'COPY Dockerfile /'
  export DOCKER_HOST=ssh://deploy@198.18.0.11
  refused '\[name\]' docker build -t rival_web app
  succeeds build -t keyed_web app
}

repository() {
  succeeds build -t "cloned:$clients" 'git://198.18.0.200/repository#release:web'
  is "the image from git" cloned "$(inside "cloned:$clients" cat /word)"
}

logins() {
  local base=$registry/$clients/base denied='[Uu]nauthorized|denied|no basic auth|log ?in'
  project base 'COPY word /'
  mkdir app
  echo "FROM $base" >app/Dockerfile
  echo pushed >base/word
  refused "$denied" docker build --push -t "$base" base
  succeeds login -u tester --password-stdin "$registry" <<<secret
  succeeds build --push -t "$base" base
  is "the registry's tags" '["latest"]' \
    "$(cluster client curl -s -u tester:secret "http://$registry/v2/$clients/base/tags/list" | jq -c .tags)"

  ctl image rm --force "$(image_id "$base")" >/dev/null
  succeeds build -t derived app
  is "the private base" pushed "$(inside derived cat /word)"
  echo local >base/word
  succeeds build -t "$base" base
  succeeds build -t derived app
  is "the base without --pull" local "$(inside derived cat /word)"
  succeeds build --pull -t derived app
  is "the base with --pull" pushed "$(inside derived cat /word)"
  succeeds logout "$registry"
  refused "$denied" docker build --pull -t derived app
}

with_each transports
with_clients conda limited_key
with_each repository
with_each logins
