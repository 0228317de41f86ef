# What a user of each project sees from outside. Source it after edge/setup.sh, which sends curl to node 1.
#   NAME_edition   prints text with the word `edition-N` from its files
#   NAME_write     gives it data
#   NAME_data      prints that data
# shellcheck shell=bash disable=SC2154
get() { cluster client curl -fsS "$@"; }
# sql PORT STATEMENT
sql() {
  cluster client env PGPASSWORD=throw-away PGCONNECT_TIMEOUT=10 psql -XqAt -h 198.18.0.11 -p "$1" -U postgres -c "$2"
}
# redis PORT COMMAND: prints the values of the answer.
redis() {
  printf '%s\r\n' "$2" QUIT | cluster client socat -T 10 -t 10 - "TCP:198.18.0.11:$1,connect-timeout=10,shut-none" |
    tr -d '\r' | grep -v '^[*$+]'
}
# serial URL: of the certificate, which must come from the ACME server.
serial() { get -o /dev/null -w '%{certs}' "$1" | grep -m1 -i '^Serial Number'; }
# has_serial PROJECT URL
has_serial() { [ "$(serial "$2")" = "$(<"$work/$1.serial")" ] && echo "the first certificate"; }

site_edition() { get http://site:8001/{edition,home.html} && get -o /dev/null 'http://site:8001/style%20sheets/main.css'; }
site_write() { get -o /dev/null http://site:8001/?visitor; }
site_data() { ctl service exec site_web grep -o 'GET /?visitor' /var/log/nginx/access.log; }

proxy_edition() { get -I https://proxy.example.com/; }
proxy_write() { serial https://proxy.example.com/ >"$work/proxy.serial"; }
proxy_data() { has_serial proxy https://proxy.example.com/; }

certbot_edition() { get https://certbot.example.com:8003/; }
certbot_write() { serial https://certbot.example.com:8003/ >"$work/certbot.serial"; }
certbot_data() { has_serial certbot https://certbot.example.com:8003/; }

postgres_edition() { sql 8004 'show cluster_name'; }
postgres_write() { sql 8004 "insert into notes values ('written')"; }
postgres_data() { sql 8004 'select body from notes order by body'; }

redis_edition() { redis 8005 'config get syslog-ident'; }
redis_write() { redis 8005 'rpush notes written'; }
redis_data() { redis 8005 'lrange notes 0 -1'; }

# recorded [TIME]: the result of the project's rule about the project's target.
recorded() { get "http://metrics:8006/api/v1/query?query=job:up:sum&time=${1:-}" | jq -er '.data.result[0].value[1]'; }
metrics_edition() { get http://metrics:8006/api/v1/rules; }
has_recorded() { date +%s >"$work/metrics.time" && [ "$(recorded "$(<"$work/metrics.time")")" = 1 ]; }
metrics_write() { eventually 60 "Prometheus to record its rule" has_recorded; }
metrics_data() { recorded "$(<"$work/metrics.time")"; }

flask_edition() { get http://flask:8007/ | grep vendored; }
flask_write() { get -X PUT -d written http://flask:8007/notes; }
flask_data() { get http://flask:8007/notes; }

dav() { get --cacert "$KEYS/server.crt" --user editor:throw-away "https://dav.example.com:8008/$1" "${@:2}"; }
tls_edition() { dav edition; }
tls_write() { dav note -X PUT -d written; }
tls_data() { dav note; }

gallery_edition() { get http://gallery:8009/; }
gallery_write() { get -X PUT -d written http://gallery:8009/pictures/cat; }
gallery_data() { get http://gallery:8009/uploads/cat; }

shop_edition() { get http://shop:8010/ | grep winter && redis 8012 'config get syslog-ident'; }
shop_write() { sql 8011 "insert into orders values ('ordered')" && redis 8012 'rpush jobs queued'; }
shop_data() { sql 8011 'select item from orders' && redis 8012 'lrange jobs 0 -1'; }

# shellcheck disable=SC2034
declare -A expected_data=([site]='GET /?visitor' [proxy]='the first certificate' [certbot]='the first certificate'
  [postgres]='seeded written' [redis]=written [metrics]=1 [flask]='written 11' [tls]=written [gallery]=written
  [shop]='ordered queued')
