# Programs of Debian testing: the newest runtime that we test, and the Docker that we compare with. Each set is fetched
# on first use. A copy of one of its files runs anywhere on this machine, for as long as the cache stays.
source "$(dirname "${BASH_SOURCE[0]}")/debian13.sh"

# newest_programs NAME 'PACKAGE...' PROGRAM...: prints a directory that holds only these programs of the packages.
newest_programs() {
  local prefix=${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/swarmd/newest-$1 packages=$2 name=$1; shift 2
  [ "${TEST_TIER:-}" != first ] || { echo "FAILED: the first tier may not use Debian testing's $name" >&2; return 1; }
  mkdir -p "${prefix%/*}"
  (
    flock 9 || exit
    [ ! -d "$prefix/bin" ] || exit 0
    rm -rf "$prefix"
    usr=$prefix/root/usr
    # shellcheck disable=SC2086  # a list of words
    debian_unpack forky "$prefix/root" $packages patchelf && mkdir "$prefix/new" || exit
    for program; do
      file=$(PATH=$usr/sbin:$usr/bin:$usr/libexec/docker/cli-plugins type -P "$program") || exit
      cp -L "$file" "$prefix/new" || exit
      # docker-init is static, and has no loader to replace.
      [ "$program" != docker-init ] || continue
      debian_relink "$prefix/root" "$prefix/new/$program" || exit
      "$prefix/new/$program" --help >/dev/null 2>&1 || { echo "$program does not run"; exit 1; }
    done
    rm -rf "${prefix:?}"/root/usr/{bin,sbin,share} && mv "$prefix/new" "$prefix/bin"
  ) 9>"$prefix.lock" >&2 || { echo "FAILED: could not get Debian testing's $name" >&2; return 1; }
  echo "$prefix/bin"
}

newest_runtime() { newest_programs runtime 'containerd runc' containerd containerd-shim-runc-v2 ctr runc; }

# This dockerd takes containerd and runc from PATH: put newest_runtime there too.
newest_docker() { newest_programs docker 'docker.io docker-cli' dockerd docker docker-proxy docker-init; }

# use_newest_docker: from now on, `docker` and `dockerd` are the newest, and every node of either engine has the same
# containerd and runc.
use_newest_docker() {
  local docker
  NODE_RUNTIME=$(newest_runtime) && docker=$(newest_docker) || return
  export NODE_RUNTIME PATH=$docker:$NODE_RUNTIME:$PATH SWARMD_DEFAULT_RUNTIME=runc
}
