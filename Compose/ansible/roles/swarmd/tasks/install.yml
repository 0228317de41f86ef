- name: Check that a package is given
  ansible.builtin.assert:
    that: swarmd_package is file
    fail_msg: "swarmd_package is '{{ swarmd_package }}', which is no file. Give the path that Scripts/package prints."
    quiet: true

- name: Create the folders
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    mode: "0755"
  loop: [/etc/swarmd, /var/cache/swarmd]

- name: Write the settings
  ansible.builtin.template:
    src: swarmd.env.j2
    dest: /etc/swarmd/swarmd.env
    mode: "0600"
  when: swarmd_settings | length > 0
  register: swarmd_settings_file

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ swarmd_package }}"
    dest: /var/cache/swarmd/swarmd.deb
    mode: "0644"
  register: swarmd_package_file

# A new server may still be updating itself.
- name: Update the package lists
  ansible.builtin.apt:
    update_cache: true
    lock_timeout: 600
  when: swarmd_package_file is changed

# The daemon reads these files when it starts, and works without them.
- name: Install the dashboard's editor and terminal
  ansible.builtin.apt:
    name: [libjs-codemirror, node-xterm]
    install_recommends: false
    lock_timeout: 600
  when: swarmd_package_file is changed and not ansible_check_mode
  ignore_errors: true

# An upgrade restarts the daemon. One host at a time keeps the managers' quorum.
- name: Install the package
  ansible.builtin.apt:
    deb: /var/cache/swarmd/swarmd.deb
  throttle: 1
  register: swarmd_installation
  # lock_timeout does not cover a package file.
  until: swarmd_installation.stderr | default('') is not search('Could not get lock|locked by another process')
  retries: 60
  delay: 10
  when: not (ansible_check_mode and swarmd_package_file is changed)

- name: Run the daemon with its settings
  ansible.builtin.service:
    name: swarmd
    enabled: true
    state: "{{ 'restarted' if swarmd_settings_file is changed and swarmd_installation is not changed else 'started' }}"
  throttle: 1
  when: swarmd_installation is not skipped
