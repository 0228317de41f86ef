# The login for a private repository. Write https://USER:TOKEN@HOST into a file, with a read-only token, and then:
#
#   swarmctl secret create shop-git-login FILE
#   STACK=shop GIT_URL=https://HOST/shop.git swarmctl stack deploy --wait -c stack.yml -c private.yml shop-git
services:
  sync:
    secrets: [login]

secrets:
  login: {external: true, name: "${STACK}-git-login"}
