# Save as .github/workflows/deploy.yml, with deploy.sh and stack.yml at the top. The runner needs swarmctl.
# Define the secret SWARMCTL_TOKEN and the variable SWARM_CA.
# For private images, also the two variables and the secret below whose names begin with DEPLOY_REGISTRY.
# Use a lasting token: GITHUB_TOKEN expires with the job, and tasks that move later could not pull.
name: deploy
on:
  push:
    branches: [main]
concurrency: shop
permissions:
  contents: read
jobs:
  deploy:
    runs-on: self-hosted
    environment: production
    steps:
      - uses: actions/checkout@v6
      - run: sh deploy.sh shop stack.yml
        env:
          SWARM_HOST: tcp://manager1.example.com:2376
          SWARM_CA: ${{ vars.SWARM_CA }}
          SWARMCTL_TOKEN: ${{ secrets.SWARMCTL_TOKEN }}
          DEPLOY_REGISTRY: ${{ vars.DEPLOY_REGISTRY }}
          DEPLOY_REGISTRY_USER: ${{ vars.DEPLOY_REGISTRY_USER }}
          DEPLOY_REGISTRY_PASSWORD: ${{ secrets.DEPLOY_REGISTRY_PASSWORD }}
