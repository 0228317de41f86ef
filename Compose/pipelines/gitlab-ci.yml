# Save as .gitlab-ci.yml, beside deploy.sh and stack.yml. The runner needs swarmctl.
# Define the CI/CD variables SWARMCTL_TOKEN (masked and protected) and SWARM_CA.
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
