# Save beside deploy.sh and stack.yml. The agents of the pool need swarmctl.
# Define the secret variable SWARMCTL_TOKEN, and upload the secure file swarm-ca.pem.
trigger:
  batch: true
  branches:
    include: [main]
pr: none
pool: swarmctl
steps:
  - task: DownloadSecureFile@1
    name: ca
    inputs:
      secureFile: swarm-ca.pem
  - script: sh deploy.sh shop stack.yml
    env:
      SWARM_HOST: tcp://manager1.example.com:2376
      SWARM_CA: $(ca.secureFilePath)
      SWARMCTL_TOKEN: $(SWARMCTL_TOKEN)
      # For private images, with a login that outlasts the job:
      # DEPLOY_REGISTRY: registry.example.com
      # DEPLOY_REGISTRY_USER: shop
      # DEPLOY_REGISTRY_PASSWORD: $(DEPLOY_REGISTRY_PASSWORD)
