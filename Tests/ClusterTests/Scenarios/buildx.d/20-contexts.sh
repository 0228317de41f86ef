# Every kind of file in a context, `.dockerignore`, and the places that a Dockerfile or a context can come from.
# shellcheck shell=bash disable=SC2154  # buildx.sh sets `clients`

# files IMAGE: the names of the files below /c.
files() { inside "$1" sh -c 'cd /c && find . ! -type d' | cut -c 3- | LC_ALL=C sort | xargs; }
# content IMAGE: the kind, mode, owner, links and checksum of everything below /c.
content() {
  inside "$1" sh -c 'cd /c && find . -exec stat -c "%N: %F %a %u:%g %h" {} + -type f -exec md5sum {} +' | LC_ALL=C sort
}

kinds() {
  project app 'COPY . /c'
  mkdir -p app/{empty-folder,a/b,a.b,'with space'}
  echo "$clients" | tee app/{a/b/deep,a.b/file,a-b,'with space/ü',first,program,private} >/dev/null
  # Several messages, and no multiple of their size.
  head -c 3000001 /dev/urandom >app/large
  touch app/empty
  chmod 4755 app/program
  chmod 400 app/private
  chmod 1770 app/empty-folder
  chown 1234:1234 app/private
  ln app/first app/second
  ln app/first app/a/third
  ln -s a/b app/to-folder
  ln -s /etc/passwd app/absolute
  ln -s ../../missing app/dangling
  mkfifo app/fifo
  python3 -c 'import socket; socket.socket(socket.AF_UNIX).bind("app/socket")'
  succeeds build -t through-buildx app
  ctl build -t through-swarmctl app >output 2>&1 || fail "swarmctl build: $(cat output)"
  # buildx lists a socket as an empty file, so the daemon cannot leave it out.
  content through-buildx | grep -vF ./socket >buildx.list
  content through-swarmctl >swarmctl.list
  finds "^$(md5sum <app/large | cut -c -32) .*large" buildx.list || fail "the large file differs: $(cat buildx.list)"
  diff swarmctl.list buildx.list >output || fail "the images of swarmctl and buildx differ: $(cat output)"
}

ignored() {
  project app 'COPY . /c'
  mkdir app/{logs,rules}
  touch app/{logs/debug.log,logs/keep.log,.env,main}
  printf '%s\n' '# a comment' .env logs '!logs/keep.log' Dockerfile '*ignore' rules >app/.dockerignore
  succeeds build -t ignoring app
  is "the files with .dockerignore" "logs/keep.log main" "$(files ignoring)"
  { cat app/.dockerignore; echo main; } >app/rules/list
  ln -sf rules/list app/.dockerignore
  succeeds build -t ignoring app
  is "the files if .dockerignore is a link" logs/keep.log "$(files ignoring)"
  printf '%s\n' '*' '!.env' '!main' >app/Dockerfile.dockerignore
  succeeds build -t ignoring app
  is "the files with Dockerfile.dockerignore" ".env main" "$(files ignoring)"
}

sources() {
  # builds WORD ARGS...: the image of that build has WORD in /word.
  builds() { succeeds build -t source "${@:2}"; is "the image of build ${*:2}" "$1" "$(inside source cat /word)"; }
  project app 'COPY one /word'
  project elsewhere 'COPY two /word'
  for word in one two three four; do echo $word >app/$word; done
  mv elsewhere/Dockerfile elsewhere/other.Dockerfile
  builds two -f elsewhere/other.Dockerfile app
  builds three -f - app <<<$'FROM busybox:latest\nCOPY three /word'
  builds alone - <<<$'FROM busybox:latest\nRUN echo alone >/word'
  tar -c -C app . | builds one -
  project app/sub 'COPY four /word'
  tar -cz -C app . | builds four -f sub/Dockerfile -
}

# Only the paths that the steps name are fetched, so the rest may be above the limit for a context.
named() {
  project app 'COPY current/a current/b /c/' 'RUN --mount=type=secret,id=absent true'
  mkdir -p app/releases/1
  touch app/releases/1/{a,b}
  ln -s releases/1 app/current
  truncate --size 3G app/unused
  # The client's answer about a missing secret carries this whole command line.
  succeeds build -t named --label "long=$(printf '%030000d' 0)" app
  is "two files behind a link" "a b" "$(files named)"
  echo 'COPY unused /' >>app/Dockerfile
  refused 'larger than 2 GiB' docker build app
}

with_each named
with_each kinds
with_each ignored
with_each sources
