# Programs that Debian lacks, for lint and the tests. Call it only if `micromamba` is installed.

# conda_program NAME [PACKAGE]: prints the path of a program from conda-forge, which is installed on first use.
conda_program() {
  local prefix=${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/swarmd/conda-$1
  [ "${TEST_TIER:-}" != first ] || { echo "FAILED: the first tier may not use $1 from conda-forge" >&2; return 1; }
  mkdir -p "${prefix%/*}"
  [ -x "$prefix/bin/$1" ] || flock "${prefix%/*}/conda.lock" \
    micromamba create --yes --quiet --prefix "$prefix" --channel conda-forge "${2:-$1}" >&2 ||
    { echo "FAILED: micromamba could not install $1" >&2; return 1; }
  echo "$prefix/bin/$1"
}
