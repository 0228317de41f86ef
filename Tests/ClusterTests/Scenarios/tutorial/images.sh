# Gives the three servers the images that the templates name, with Debian's and conda-forge's builds of the programs.
# shellcheck shell=bash disable=SC2154  # common.sh sets $root, and edge/setup.sh $work
# shellcheck source=Scripts/lib.d/debian13.sh
source "$root/Scripts/lib.d/debian13.sh"
# shellcheck source=Tests/ClusterTests/Scenarios/lib/images.sh
source "$root/Tests/ClusterTests/Scenarios/lib/images.sh"
tag_of() { grep -o "^$1:[^ ]*" "$root/Compose/images.txt" | head -1; }

program_image "$(tag_of traefik)" "$traefik"
program_image "$(tag_of miniflux/miniflux)" "$(debian13_program miniflux)" 'USER 65534' 'ENV LISTEN_ADDR=0.0.0.0:8080'
install -d -o 65534 "$work/root/prometheus"
program_image "$(tag_of prom/prometheus)" /usr/bin/prometheus 'USER 65534'
install -d -o 65534 "$work/root/alertmanager"
cp -r --parents /usr/share/prometheus/alertmanager "$work/root"
program_image "$(tag_of prom/alertmanager)" /usr/bin/prometheus-alertmanager 'USER 65534'
# Neither packages Grafana, and the tutorial does not open it. A web server takes its port.
program_image "$(tag_of grafana/grafana)" /bin/true 'ENTRYPOINT ["httpd", "-f", "-p", "3000"]' 'STOPSIGNAL SIGKILL'
"$root/Scripts/trials.d/database-image" "$(cluster sock 1)" "$(cluster sock 2)" "$(cluster sock 3)"
for number in 1 2 3; do cluster ctl $number tag postgres:debian "$(tag_of postgres)"; done
