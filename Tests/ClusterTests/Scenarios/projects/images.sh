# Gives the three nodes the images that the projects name. Source it after edge/setup.sh.
# shellcheck shell=bash disable=SC2154  # common.sh sets $root, and edge/setup.sh $work and $traefik
# shellcheck source=Tests/ClusterTests/Scenarios/lib/images.sh
source "$root/Tests/ClusterTests/Scenarios/lib/images.sh"
tag_everywhere() { for number in 1 2 3; do cluster ctl $number tag "$@"; done; }
trust_pebble() { install -D -m 644 "$work/pebble.pem" "$work/root/etc/ssl/certs/ca-certificates.crt"; }
path='ENV PATH=/bin:/usr/bin:/usr/sbin'

for image in postgres:15 redis:7; do
  "$root/Scripts/trials.d/database-image" "${image%:*}" "$(cluster sock 1)" "$(cluster sock 2)" "$(cluster sock 3)"
  tag_everywhere "${image%:*}:debian" $image
done

trust_pebble
program_image traefik:v3 "$traefik"
install -d -o 65534 "$work/root/prometheus"
program_image prom/prometheus /usr/bin/prometheus 'USER 65534' 'VOLUME /prometheus'

# The layout is that of the official image.
unpack_packages nginx "$work/root" nginx
mkdir -p "$work/root/run"
printf '%s\n' root:x:0:0::/: nginx:x:101:101::/: nobody:x:65534:65534::/: >"$work/root/etc/passwd"
printf '%s\n' root:x:0: nginx:x:101: nogroup:x:65534: >"$work/root/etc/group"
echo 'user nginx; error_log stderr; pid /run/nginx.pid; events {}
http { include mime.types; access_log off; include conf.d/*.conf; }' >"$work/root/etc/nginx/nginx.conf"
echo 'server { listen 80; root /usr/share/nginx/html; }' >"$work/root/etc/nginx/conf.d/default.conf"
root_image nginx:alpine "$path" 'STOPSIGNAL SIGQUIT' 'CMD ["nginx", "-g", "daemon off;"]'

unpack_packages certbot "$work/root" python3-flask certbot
trust_pebble
# Otherwise each task would compile them again.
PYTHONDONTWRITEBYTECODE='' chroot "$work/root" /usr/bin/python3 -c 'import flask.cli, certbot.main'
root_image python:3-slim "$path"
tag_everywhere python:3-slim certbot/certbot
