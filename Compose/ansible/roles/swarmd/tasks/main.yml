- name: Install swarmd
  ansible.builtin.import_tasks: install.yml
  tags: [swarmd_install]

- name: Form the swarm
  ansible.builtin.import_tasks: swarm.yml
  tags: [swarmd_swarm]
