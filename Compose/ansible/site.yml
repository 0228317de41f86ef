# ansible-playbook -i inventory.ini -e swarmd_package=$PWD/swarmd_VERSION_amd64.deb site.yml
- name: Install swarmd and form a swarm
  hosts: swarmd_managers:swarmd_workers
  become: true
  any_errors_fatal: true
  roles:
    - swarmd
