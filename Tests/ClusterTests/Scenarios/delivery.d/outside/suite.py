"""A test suite with the real Testcontainers, which dies without cleaning up."""

import os
import urllib.request

from testcontainers.core.container import DockerContainer
from testcontainers.core.network import Network
from testcontainers.core.wait_strategies import HttpWaitStrategy

server = DockerContainer("busybox:latest", command="httpd -f -h /www").with_exposed_ports(80)
server.with_network(Network().create()).waiting_for(HttpWaitStrategy(80)).start()
host = server.get_container_host_ip()
assert host == server.get_docker_client().gateway_ip(server.get_wrapped_container().id), host
assert b"hello" in urllib.request.urlopen(f"http://{host}:{server.get_exposed_port(80)}/", timeout=10).read()
assert server.exec("true").exit_code == 0
os._exit(0)
