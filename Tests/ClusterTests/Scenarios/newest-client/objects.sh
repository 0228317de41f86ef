# Secrets, configs, networks and volumes. The services use those called `first`.
# shellcheck shell=bash disable=SC2154 # newest-client.sh defines `work`.
for kind in secret config; do
  shows '^[a-z0-9]{25}$' $kind create --label tier=front first - <<<"$kind"
  succeeds $kind create --template-driver golang second - <<<'{{.Service.Name}}'
  lists first $kind ls
  prints first $kind ls --filter label=tier=front --format '{{.Name}}'
  inspects first $kind
  prints second $kind rm second
done

succeeds network create --driver overlay --attachable --label tier=front --subnet 10.30.0.0/24 \
  --gateway 10.30.0.254 --ip-range 10.30.0.0/25 first
succeeds network create --driver overlay --ipv6 --subnet fd00:30::/64 dual
succeeds network create --label spare --subnet 10.31.0.0/24 --aux-address router=10.31.0.9 second
lists first network ls
shows '^[0-9a-f]{64} +second' network ls --no-trunc
prints 'first' network ls --filter label=tier=front --filter driver=overlay --format '{{.Name}}'
prints 'bridge host none' network ls --filter dangling=false --filter type=builtin --format '{{.Name}}'
prints '10.30.0.0/24 10.30.0.0/25 10.30.0.254' network inspect first \
  --format '{{range .IPAM.Config}}{{.Subnet}} {{.IPRange}} {{.Gateway}}{{end}}'
shows '"router": "10.31.0.9"' network inspect second dual ingress bridge host none
says '"Subnet": "fd00:30::/64"' "the network with IPv6"
prints dual network rm dual

for name in first second third; do prints $name volume create --label "name=$name" $name; done
lists first volume ls
prints second volume ls --filter label=name=second --filter dangling=true --quiet
prints 'local map[name:first]' volume inspect --format '{{.Driver}} {{.Labels}}' first
refuses 'can only update cluster volumes' volume update --availability pause first
shows '^second$' volume prune --force --all --filter label=name=second
prints third volume rm third
