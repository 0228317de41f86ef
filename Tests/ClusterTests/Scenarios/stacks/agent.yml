# A stand-in from busybox that says where it runs, and fails without its configuration.
services:
  shipper:
    image: busybox:latest
    command: ["sh", "-c", "grep systemd /etc/agent.yaml || exit; echo $$(hostname) $$NODE; trap 'exit 0' TERM; while :; do sleep 1; done"]
