services:
  a:
    image: x
    cgroup_parent: 3
