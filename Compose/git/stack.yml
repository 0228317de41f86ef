# yaml-language-server: $schema=./stack.schema.json
# A job that polls a git branch, and deploys each new commit as the stack STACK. Give the job's own stack another name.
#
#   STACK=shop GIT_URL=https://example.com/shop.git swarmctl stack deploy --wait -c stack.yml shop-git
#
# For a private repository, see private.yml.
services:
  sync:
    # Debian with git and root certificates. swarmctl comes from the node, so it is upgraded with the swarm.
    image: buildpack-deps:trixie-scm
    command: [sh, /opt/sync.sh]
    init: true
    # The repository's stack files can use these variables, and any that you add.
    environment:
      STACK: "${STACK:?set it to the name of the stack to deploy}"
      GIT_URL: "${GIT_URL:?set it to the address of the repository}"
      GIT_BRANCH: "${GIT_BRANCH:-main}"
      # Paths in the repository, separated by spaces.
      STACK_FILES: "${STACK_FILES:-stack.yml}"
      # true undoes changes that were made by hand; false only logs them.
      REPAIR_DRIFT: "${REPAIR_DRIFT:-false}"
      SWARM_HOST: unix:///var/run/docker.sock
    configs:
      - {source: sync, target: /opt/sync.sh}
      - {source: deploy, target: /opt/deploy.sh}
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - ${SWARMCTL_PATH:-/usr/bin/swarmctl}:/usr/local/bin/swarmctl:ro
      - state:/state
    deploy:
      mode: replicated-job
      restart_policy: {condition: none}
      placement: {constraints: ["node.role == manager"]}
      labels:
        com.swarmd.cron.schedule: "${GIT_SCHEDULE:-@every 2m}"
        com.swarmd.cron.timeout: 1h
        # Whoever can push to the branch has these rights.
        com.swarmd.api.role: deployer
        com.swarmd.api.stacks: "${STACK}"
        # Without its state, the job deploys the newest commit again.
        com.swarmd.volume.on-loss: start-empty

volumes:
  state:

configs:
  sync: {file: ./sync.sh}
  deploy: {file: ./deploy.sh}
