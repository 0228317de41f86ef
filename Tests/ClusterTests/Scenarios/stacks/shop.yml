# Stand-ins from busybox, since a test has no registry to pull from: the same stack, ports, files and order. A static
# busybox cannot look names up for wget; nslookup does. A shell as process 1 lets requests end before it goes.
# Each check starts a process through runc, so frequent checks of six containers would occupy two cores.
x-until-healthy: &until-healthy {start_interval: 500ms, start_period: 5m, interval: 30s}
services:
  proxy:
    image: busybox:latest
    command:
      - sh
      - -c
      - |
        mkdir -p /www/cgi-bin; touch /www/up
        cat >/www/cgi-bin/shop <<'CGI'
        #!/bin/sh
        echo
        grep "^# version" /etc/nginx/conf.d/default.conf
        grep -q "proxy_pass http://web:8000" /etc/nginx/conf.d/default.conf || exit 1
        web=$$(nslookup web 127.0.0.11 | awk '/^Address/ && !/:53$$/ {print $$NF}' | tail -1)
        wget -q -O - http://$$web:8000/cgi-bin/web
        CGI
        chmod +x /www/cgi-bin/shop; httpd -f -p 80 -h /www & trap 'sleep 1; exit 0' TERM; wait
    healthcheck: *until-healthy
    deploy: {update_config: {monitor: 500ms}}
  web:
    image: busybox:latest
    command:
      - sh
      - -c
      - |
        db=$$(nslookup db 127.0.0.11 | awk '/^Address/ && !/:53$$/ {print $$NF}' | tail -1)
        mkdir -p /www/cgi-bin; touch /www/healthz; wget -q -O /www/tables http://$$db:5432/tables || exit 1
        printf '#!/bin/sh\necho; cat /www/tables; echo "release %s"\n' $$RELEASE >/www/cgi-bin/web
        chmod +x /www/cgi-bin/web; httpd -f -p 8000 -h /www & trap 'sleep 1; exit 0' TERM; wait
    environment: {RELEASE: "${RELEASE:-1}"}
    healthcheck: *until-healthy
    deploy: {update_config: {monitor: 500ms}}
  worker:
    image: busybox:latest
    command:
      - sh
      - -c
      - |
        db=$$(nslookup db 127.0.0.11 | awk '/^Address/ && !/:53$$/ {print $$NF}' | tail -1)
        wget -q -O - http://$$db:5432/tables; trap 'exit 0' TERM; while :; do sleep 1; done
  tables:
    image: busybox:latest
    # Fails, for good, when the database does not answer yet.
    command:
      - sh
      - -c
      - |
        db=$$(nslookup db 127.0.0.11 | awk '/^Address/ && !/:53$$/ {print $$NF}' | tail -1)
        wget -q -O - http://$$db:5432/cgi-bin/make
    deploy: {restart_policy: {condition: none}}
  db:
    image: busybox:latest
    command:
      - sh
      - -c
      - |
        mkdir -p /www/cgi-bin
        printf '#!/bin/sh\necho; echo tables made with $$(wc -c </run/secrets/db-password) bytes >/www/tables; echo made\n' >/www/cgi-bin/make
        chmod +x /www/cgi-bin/make; sleep 1; touch /www/ready; httpd -f -p 5432 -h /www & trap 'exit 0' TERM; wait
    healthcheck:
      test: !override ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1:5432/ready"]
      <<: *until-healthy
  cache:
    image: busybox:latest
    command: ["sh", "-c", "trap 'exit 0' TERM; while :; do sleep 1; done"]
