#!/bin/sh
# Edits teams.yml, which says what each token may read. Deploy the stack again afterwards.
set -eu
usage() {
  cat >&2 <<END
Usage: sh team.sh add NAME STACK...  Print a new token that reads these stacks
       sh team.sh add NAME --all     Print a new token that reads all lines and the audit log
       sh team.sh rm NAME            Remove a team and its token
END
  exit 2
}
fail() { echo "$*" >&2; exit 1; }
check_name() {
  case $1 in '' | -* | *[!A-Za-z0-9_.-]*) fail "Invalid name '$1': use letters, digits, '_', '.' and '-'." ;; esac
}

[ $# -ge 2 ] || usage
verb=$1 name=$2 file=$(dirname "$0")/teams.yml
shift 2
check_name "$name"
umask 077
# Each team is one line that begins like this.
start="- {name: '$name',"

case $verb in
  add)
    [ $# -gt 0 ] || usage
    ! grep -qsF -e "$start" "$file" || fail "The team $name exists. To change it or its token, remove it first."
    if [ "$*" = --all ]; then
      routes="{src_paths: ['/select/.*', /health], url_prefix: 'http://store:9428'}"
      routes="$routes, {src_paths: ['/audit/select/.*', /audit/health], url_prefix: 'http://audit:9428'"
      routes="$routes, drop_src_path_prefix_parts: 1}"
    else
      stacks=
      for stack; do
        check_name "$stack"
        stacks="$stacks${stacks:+,}%22$stack%22"
      done
      # Only the paths that are known to apply the filter, which is {"swarm.stack":["STACK",...]}
      paths='query|tail|hits|facets|stats_query(_range)?|(stream_)?field_(names|values)|streams|stream_ids'
      routes="{src_paths: ['/select/logsql/($paths)', /health]"
      routes="$routes, url_prefix: 'http://store:9428?extra_stream_filters=%7B%22swarm.stack%22:%5B$stacks%5D%7D'"
      # With this type, the store reads no form. In some of its versions, a form replaces the filter.
      routes="$routes, headers: ['Content-Type: text/plain', 'AccountID: 0', 'ProjectID: 0']}"
    fi
    token=$(od -An -N24 -tx1 /dev/urandom | tr -d ' \n')
    [ ${#token} = 48 ] || fail "Could not read /dev/urandom."
    [ -s "$file" ] || printf '# Written by team.sh. It holds tokens, so keep it out of repositories.\nusers:\n' >"$file"
    echo "$start bearer_token: '$token', url_map: [$routes]}" >>"$file"
    echo "$token"
    ;;
  rm)
    [ $# = 0 ] || usage
    grep -qsF -e "$start" "$file" || fail "There is no team $name."
    [ "$(grep -c '^- ' "$file")" -gt 1 ] || fail "vmauth needs one team. Add another before you remove $name."
    grep -vF -e "$start" "$file" >"$file.new"
    mv "$file.new" "$file"
    ;;
  *) usage ;;
esac
echo "This takes effect with: swarmctl stack deploy --wait -c stack.yml logs" >&2
