#!/bin/sh
# One poll: deploys the branch's newest commit with deploy.sh, or else looks for drift. stack.yml has the settings.
set -euf
: "${STACK:?}" "${GIT_URL:?}" "${GIT_BRANCH:?}" "${STACK_FILES:?}"
max_attempts=3

stop() { echo "sync.sh: $1" >&2; exit 1; }
save() { echo "$wanted $1" >/state/last.new && mv /state/last.new /state/last; }
remote_git() {
  # The helper `store` rewrites its file, which a secret does not allow.
  [ ! -e /run/secrets/login ] || cp /run/secrets/login /dev/shm/login
  GIT_TERMINAL_PROMPT=0 timeout 600 git -c credential.helper='store --file /dev/shm/login' "$@"
}

if ! history=$(swarmctl stack history --format '{{.Revision}} {{.Origin}} by {{.Author}}' "$STACK" 2>&1); then
  case $history in *'no stored revisions'*) history='' ;; *) stop "$history" ;; esac
fi
newest=$(echo "$history" | head -n 1)
case $newest in
  *'(git-'* | "${RESUME_AFTER:-none} "*) ;;
  *' rollback to '*)
    echo "Polling is suspended by revision $newest."
    echo "To resume: swarmctl service update --env-add RESUME_AFTER=${newest%% *} JOB"
    exit 0
    ;;
esac

head=$(remote_git ls-remote --exit-code -- "$GIT_URL" "refs/heads/$GIT_BRANCH") ||
  stop "cannot read the branch $GIT_BRANCH. Check GIT_URL, GIT_BRANCH and the login. Nothing was changed."
if [ "$(echo "$head" | cut -f 1)" != "$(git -C /state/checkout rev-parse HEAD 2>/dev/null)" ]; then
  # Only a complete clone becomes the checkout, because a deployment prunes what its files lack.
  rm -rf /state/clone /state/old
  remote_git clone --quiet --depth 1 --branch "$GIT_BRANCH" -- "$GIT_URL" /state/clone ||
    stop "cannot fetch the branch $GIT_BRANCH. Nothing was changed."
  [ ! -e /state/checkout ] || mv /state/checkout /state/old
  mv /state/clone /state/checkout
  rm -rf /state/old
fi
cd /state/checkout
commit=$(git rev-parse --short=12 HEAD)

# A change of the job's variables counts as a new commit. The outcome is `deployed`, or the number of attempts.
wanted=$commit-$(env | grep -vE '^(HOSTNAME|SWARMD_[A-Z_]*)=' | sort | cksum | cut -d ' ' -f 1)
last='' outcome=0
[ ! -s /state/last ] || read -r last outcome </state/last
[ "$last" = "$wanted" ] || outcome=0
# `stack history` shows this name with the revision.
export USER="git-$commit"

if [ "$outcome" = deployed ]; then
  for file in $STACK_FILES; do set -- "$@" --compose-file "$file"; done
  status=0
  plan=$(swarmctl stack plan --build --prune --resolve-image never "$@" "$STACK" 2>&1) || status=$?
  case $status in
    0) echo "Stack $STACK is at commit $commit."; exit 0 ;;
    2) printf '%s\n' "Stack $STACK has drifted from commit $commit:" "$plan" ;;
    *) stop "cannot compare stack $STACK with commit $commit: $plan" ;;
  esac
  [ "${REPAIR_DRIFT:-false}" = true ] || exit 0
  outcome=0
fi

[ "$outcome" -lt $max_attempts ] ||
  stop "commit $commit has failed $max_attempts times, and is not tried again. Push another commit."
save $((outcome + 1))
# shellcheck disable=SC2086  # a list of paths
sh /opt/deploy.sh "$STACK" $STACK_FILES
save deployed
echo "Deployed commit $commit as stack $STACK."
