# Shared by the scripts that install, lint, package and test upgrades. Source it from the repository's root.
# shellcheck disable=SC2034 # the scripts that source this file use its variables

# The releases and their commits. What each one stored is tested, and so is a live upgrade from the newest.
declare -A releases=([0.1]=bc68bebb1c5f27cc25867afa9849f1485eb15aae [0.2]=0d01c63f03db78e2442c962203a2cb330c2fae20
  [0.3]=47d21b862f862402d6e582f405437c861d54d5c3 [0.4]=01c7c72ca779c286e63807d5d2167b0fc19635bf
  [0.5]=1c6fd3ac03220bc0385f1b20c31b2c8a975a75f5)
newest_release=0.5
# The first release. Its files are exempt from lint.
released_commit=${releases[0.1]}
# Everything in the cache can be deleted: it is rebuilt on demand.
cache=${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/swarmd
python_linters=(ruff==0.17.8 mypy==2.5.0)
python_linters_dir=$cache/linters
# Libraries that tests import and Debian does not have.
python_tests=(croniter==8.0.1 docker==7.1.0 opentelemetry-proto==1.46.2 standardwebhooks==1.4.2 testcontainers==4.15.0)
python_tests_dir=$cache/test-libraries

die() { echo "${0##*/}: $*" >&2; exit 1; }
# Prints the comment at the top of the running script and exits with status 2.
usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "Scripts/${0##*/}" >&2; exit 2; }

# require_commit COMMIT: a shallow clone lacks the released commits, so this fetches that one.
require_commit() {
  git cat-file -e "$1^{tree}" 2>/dev/null && return
  [ "$(git rev-parse --is-shallow-repository 2>/dev/null)" = true ] &&
    git fetch --quiet --depth 1 origin "$1" && return
  die "the released commit ${1:0:7} is not in this clone and could not be fetched from origin." \
    "Run 'git fetch --unshallow', or use a full clone."
}
require_released_commit() { require_commit "$released_commit"; }
