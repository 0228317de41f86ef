- name: Read the node's state
  ansible.builtin.command:
    argv: [swarmctl, --host, "{{ swarmd_socket }}", info, --format, json]
  register: swarmd_info
  until: swarmd_info.rc == 0
  retries: 30
  delay: 1
  changed_when: false
  check_mode: false

- name: Note the node's state
  ansible.builtin.set_fact:
    swarmd_swarm: "{{ (swarmd_info.stdout | from_json).Swarm }}"

- name: Check that the node is in a swarm, or can join one
  ansible.builtin.assert:
    that: swarmd_swarm.LocalNodeState in ['active', 'inactive']
    fail_msg: "The node's state is '{{ swarmd_swarm.LocalNodeState }}'. Unlock it, or see 'swarmctl info'."
    quiet: true

- name: Find the managers that are in a swarm
  ansible.builtin.set_fact:
    swarmd_active_managers: "{{ known | selectattr('swarmd_swarm.ControlAvailable') | map(attribute='inventory_hostname') | list }}"
    swarmd_unseen_managers: "{{ groups[swarmd_managers_group] | difference(known | map(attribute='inventory_hostname')) }}"
    swarmd_members: "{{ everyone | selectattr('swarmd_swarm.LocalNodeState', 'eq', 'active') | map(attribute='inventory_hostname') | list }}"
    swarmd_swarm_ids: "{{ known | selectattr('swarmd_swarm.Cluster.ID', 'defined') | map(attribute='swarmd_swarm.Cluster.ID') | unique | list }}"
  vars:
    everyone: "{{ ansible_play_hosts | map('extract', hostvars) | list }}"
    known: "{{ groups[swarmd_managers_group] | map('extract', hostvars) | selectattr('swarmd_swarm', 'defined') | list }}"

- name: Check that the managers are in one swarm
  ansible.builtin.assert:
    that: swarmd_swarm_ids | length <= 1
    fail_msg: "The managers {{ swarmd_active_managers | join(', ') }} are in different swarms. Let the wrong ones leave."
    quiet: true
  run_once: true

# A manager that was not asked may already have a swarm.
- name: Check that no second swarm would be started
  ansible.builtin.assert:
    that: swarmd_active_managers | length > 0 or (swarmd_unseen_managers + swarmd_members) | length == 0
    fail_msg: >-
      No manager of an existing swarm was reached, but one may exist
      (see {{ (swarmd_unseen_managers + swarmd_members) | join(', ') }}). Include all managers in the run.
    quiet: true
  run_once: true

- name: Choose the manager that the others join
  ansible.builtin.set_fact:
    swarmd_first: "{{ (swarmd_active_managers + groups[swarmd_managers_group]) | first }}"

- name: Start the swarm
  ansible.builtin.command:
    argv: "{{ ['swarmctl', '--host', swarmd_socket, 'swarm', 'init', '--advertise-addr', swarmd_advertise_addr] + swarmd_init_arguments }}"
  when: inventory_hostname == swarmd_first and swarmd_swarm.LocalNodeState == 'inactive'
  changed_when: true
  # The output holds a join token.
  no_log: "{{ ansible_verbosity > 0 }}"

- name: Join the swarm
  when: inventory_hostname != swarmd_first and swarmd_swarm.LocalNodeState == 'inactive' and not ansible_check_mode
  vars:
    first_socket: "{{ hostvars[swarmd_first].swarmd_socket | default(swarmd_socket) }}"
  block:
    - name: Read the manager's address
      ansible.builtin.command:
        argv: [swarmctl, --host, "{{ first_socket }}", node, inspect, self]
      delegate_to: "{{ swarmd_first }}"
      register: swarmd_first_node
      changed_when: false

    - name: Read the join token
      ansible.builtin.command:
        argv: [swarmctl, --host, "{{ first_socket }}", swarm, join-token, --quiet,
               "{{ 'manager' if swarmd_managers_group in group_names else 'worker' }}"]
      delegate_to: "{{ swarmd_first }}"
      register: swarmd_token
      changed_when: false
      no_log: true

    - name: Join
      ansible.builtin.command:
        argv: [swarmctl, --host, "{{ swarmd_socket }}", swarm, join, --advertise-addr, "{{ swarmd_advertise_addr }}",
               --token, "{{ swarmd_token.stdout }}", "{{ (swarmd_first_node.stdout | from_json)[0].ManagerStatus.Addr }}"]
      throttle: 1
      register: swarmd_join
      changed_when: true
      failed_when: false
      no_log: true

    - name: Check that the node has joined
      ansible.builtin.assert:
        that: swarmd_join.rc == 0
        fail_msg: "The node could not join: {{ swarmd_join.stderr | default('') }}"
        quiet: true
