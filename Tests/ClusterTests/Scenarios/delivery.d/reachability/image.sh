# import_web_image NAME: gives node 1 an image with Debian's nginx and Flask, whose packages are cached.
# Its commands are `site LISTEN` and `app FLASK-ARGS...`.
# shellcheck shell=bash disable=SC2154  # edge/setup.sh sets $work
# shellcheck source=Tests/ClusterTests/Scenarios/lib/images.sh
source "$root/Tests/ClusterTests/Scenarios/lib/images.sh"
import_web_image() {
  local tree=$work/web applet
  unpack_packages web "$tree" nginx python3-flask
  mkdir -p "$tree"/{bin,tmp,run}
  cp "$(command -v busybox)" "$tree/bin"
  for applet in sh sleep df; do ln -sf busybox "$tree/bin/$applet"; done
  echo nobody:x:65534:65534::/: >"$tree/etc/passwd"
  echo nogroup:x:65534: >"$tree/etc/group"
  install /dev/stdin "$tree/bin/site" <<'END'
#!/bin/sh
echo "daemon off; events {} http { access_log off; server { listen 127.0.0.1:9000; return 204; }
  server { listen $1; return 200 'nginx \$http_x_forwarded_proto \$http_x_forwarded_for'; } }" >/tmp/nginx.conf
exec nginx -c /tmp/nginx.conf
END
  # shellcheck disable=SC2016
  printf '#!/bin/sh\nexec python3 -m flask --app /app.py run "$@"\n' | install /dev/stdin "$tree/bin/app"
  printf '%s\n' 'from flask import Flask' 'app = Flask("app")' 'app.get("/")(lambda: "flask")' >"$tree/app.py"
  # Otherwise each task would compile Flask again.
  PYTHONDONTWRITEBYTECODE='' chroot "$tree" /usr/bin/python3 -c 'import flask.cli'
  tar -C "$tree" -c . | ctl image import -c 'ENV PATH=/bin:/usr/bin:/usr/sbin' - "$1" >/dev/null
  rm -rf "$tree"
}
