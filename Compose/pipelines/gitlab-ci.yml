# Save as .gitlab-ci.yml, beside deploy.sh and stack.yml. The runner needs swarmctl.
# Define the CI/CD variables SWARMCTL_TOKEN (masked and protected) and SWARM_CA.
# For private images, also DEPLOY_REGISTRY, DEPLOY_REGISTRY_USER and DEPLOY_REGISTRY_PASSWORD (masked and protected).
# Use a deploy token: CI_JOB_TOKEN expires with the job, and tasks that move later could not pull.
variables:
  SWARM_HOST: tcp://manager1.example.com:2376

deploy:
  stage: deploy
  tags: [swarmctl]
  environment: production
  resource_group: shop
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  script:
    - sh deploy.sh shop stack.yml
