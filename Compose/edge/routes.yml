# Traefik's dynamic configuration, for what labels cannot express: weighted services and mirrors.
# Deploy the stack again after a change. Sources/Documentation/traffic.md has examples.
