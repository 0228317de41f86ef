# The path of the Debian package on the control machine.
swarmd_package: ""
# The address at which the other nodes reach this one.
swarmd_advertise_addr: "{{ ansible_facts.default_ipv4.address }}"
# The content of /etc/swarmd/swarmd.env, such as {SWARMD_METRICS_ADDR: "0.0.0.0:9323"}. Empty leaves the file alone.
swarmd_settings: {}
# More arguments of `swarmctl swarm init`, such as [--default-addr-pool, 10.200.0.0/16].
swarmd_init_arguments: []
swarmd_socket: unix:///run/swarmd.sock
swarmd_managers_group: swarmd_managers
