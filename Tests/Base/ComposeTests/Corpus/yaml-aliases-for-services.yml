x-base: &base
  image: x
  deploy: &deploy {replicas: 2}
services:
  a: *base
  b:
    <<: *base
    deploy:
      <<: *deploy
      replicas: 3
  c: {<<: [*base], command: c}
