# Programs that Debian lacks, for lint and the tests. Call it only if `micromamba` is installed.
tested_versions=$(realpath -m "$(dirname "${BASH_SOURCE[0]}")/../../Sources/Documentation/reference/versions.md")

# conda_program NAME [PACKAGE]: prints the path of a program from conda-forge. It is installed on first use, after an
# installation that did not finish, and when its tested version changes.
conda_program() {
  local prefix=${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/swarmd/conda-$1 package=${2:-$1} wanted
  [ "${TEST_TIER:-}" != first ] || { echo "FAILED: the first tier may not use $1 from conda-forge" >&2; return 1; }
  mkdir -p "${prefix%/*}"
  wanted="$package $(grep -m1 -soP "\`$package\`.* \K[\d.]+(?=, conda-forge)" "$tested_versions" || true)"
  grep -qsxF "$wanted" "$prefix/installed" || (
    flock 9 || exit
    ! grep -qsxF "$wanted" "$prefix/installed" || exit 0
    rm -rf "$prefix"
    micromamba create --yes --quiet --prefix "$prefix" --channel conda-forge "$package" &&
      [ -x "$prefix/bin/$1" ] && echo "$wanted" >"$prefix/installed"
  ) 9>"${prefix%/*}/conda.lock" >&2 || { echo "FAILED: micromamba could not install $1" >&2; return 1; }
  echo "$prefix/bin/$1"
}

# conda_clients: prints a directory with Docker's client in `bin`, and buildx and Compose in `cli-plugins`.
conda_clients() {
  local prefix=${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/swarmd/conda-clients docker compose buildx version
  docker=$(conda_program docker docker-cli) && compose=$(conda_program docker-compose) &&
    buildx=$(conda_program docker-buildx) || return
  version=$(jq -r .version "${buildx%/bin/*}"/conda-meta/docker-buildx-*.json) || return
  mkdir -p "$prefix"/{bin,cli-plugins}
  (
    flock 9 || exit
    # This buildx reports the version 0.0.0, which is too old for Compose.
    cat >"$prefix/new" <<END
#!/bin/sh
[ "\$1" = docker-cli-plugin-metadata ] || exec '$buildx' "\$@"
'$buildx' "\$@" | sed 's/v0.0.0+unknown/v$version/'
END
    chmod +x "$prefix/new" && mv "$prefix/new" "$prefix/cli-plugins/docker-buildx" &&
      ln -sf "$docker" "$prefix/bin" && ln -sf "$compose" "$prefix/cli-plugins"
  ) 9>"$prefix.lock" && echo "$prefix"
}
