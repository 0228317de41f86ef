/// What editors show for each key of a stack file. A key with `Row.meaningless` needs no line here.
enum KeyDescriptions {
    static let ignoredPrefix: String = "Ignored by swarmctl: "

    static func ignored(_ reason: String) -> String { "\(ignoredPrefix)\(reason)." }

    static func text(_ scope: String, _ key: String) -> String? { all["\(scope).\(key)"] }

    /// By `SCOPE.KEY`.
    static let all: [String: String] = {
        var (texts, scopes): ([String: String], [Substring]) = ([:], [])
        for line in table.split(separator: "\n") {
            guard line.hasPrefix(" ") else {
                scopes = line.split(separator: " ")
                continue
            }
            let key: Substring = line.dropFirst(2).prefix { $0 != ":" }
            let text: Substring = line.dropFirst(key.count + 4)
            for scope in scopes {
                texts["\(scope).\(key)"] = text.hasPrefix("!") ? ignored(String(text.dropFirst())) : "\(text)."
            }
        }
        return texts
    }()

    /// A line without indentation names scopes. An object's scope is the key above it; those of the top level are in
    /// the singular. A text that begins with `!` is the reason why the key is ignored.
    private static let table: String = """
        top
          name: The stack's name, if the command gives none
          version: Only informative, except with --strict
          services: The services, by name
          networks: The networks that services can join, by name
          volumes: The volumes that services can mount, by name
          secrets: Confidential files that services can mount, by name
          configs: Configuration files that services can mount, by name
          include: Other stack files whose services and objects become part of this stack
        include
          path: The file to include, or several that are merged
          project_directory: Where the included file's relative paths start
          env_file: Files with the variables for the included file
        service
          image: The image to run, such as nginx:1.30-alpine
          build: How `swarmctl stack deploy --build` builds the image. Ignored without that flag
          command: Replaces the image's command. A text is split into words, and no shell runs it
          entrypoint: Replaces the image's entrypoint
          environment: Environment variables. One without a value takes it from the deployment's variables
          env_file: Files of environment variables, which are read at deployment
          ports: Ports to publish, such as "8080:80"
          volumes: Volumes and node directories to mount, such as data:/var/lib/data
          secrets: Secrets to mount, by default under /run/secrets
          configs: Configs to mount, by default under /
          networks: The networks to join. Without any, the service joins the stack's default network
          depends_on: Services that are deployed before this one
          deploy: Replicas, placement, updates, resources, and the labels with swarmd's options
          healthcheck: A command that checks whether a task is healthy
          x-swarmd: The mesh, and another spelling of the com.swarmd.* options of deploy.labels
          labels: Labels of the containers. Options and routes belong in deploy.labels
          label_file: Files with labels of the containers
          logging: Where the tasks' output goes
          user: The user that runs the command, as USER or USER:GROUP
          group_add: Additional groups of the user
          working_dir: The directory in which the command starts
          hostname: The containers' host name. It can be a template such as {{.Node.Hostname}}
          init: Run an init process that forwards signals and reaps processes
          read_only: Mount the root file system read-only
          tmpfs: Directories to keep in memory, such as /tmp:size=64m
          shm_size: Size of /dev/shm, such as 256m
          stop_signal: The signal that stops a task, such as SIGINT
          stop_grace_period: Time between the stop signal and SIGKILL
          pre_stop: Commands to run in a task before its stop signal, each as {command: ...}
          restart: When a task is restarted, unless deploy.restart_policy is set
          scale: Number of tasks, unless deploy.replicas is set
          cpus: CPU limit of a task, unless deploy.resources.limits.cpus is set
          cpu_quota: CPU time in microseconds that a task may use in each cpu_period, unless cpus is set
          cpu_period: The period of cpu_quota, in microseconds
          mem_limit: Memory limit of a task, unless deploy.resources.limits.memory is set
          mem_reservation: Memory reserved for a task, unless deploy.resources.reservations.memory is set
          pids_limit: Most processes in a task, unless deploy.resources.limits.pids is set
          ulimits: Resource limits by name, such as nofile: 65536
          sysctls: Kernel parameters of the containers' namespaces
          oom_score_adj: From -1000 to 1000. When memory runs out, tasks with higher values are killed first
          cap_add: Linux capabilities to add, such as NET_ADMIN
          cap_drop: Linux capabilities to remove, or ALL
          security_opt: Only no-new-privileges is applied. Other items are ignored
          privileged: !use the option com.swarmd.container.privileged
          devices: CDI devices to reserve, by name. Paths are ignored: use the option com.swarmd.container.devices
          gpus: GPUs to reserve for each task: all, a number, or a list of requests
          runtime: Run the containers with this runtime, on the nodes that have it
          platform: Run only on nodes of this platform, such as linux/arm64
          network_mode: none for no network, or service:NAME to be a sidecar of that service. Other values are ignored
          dns: DNS servers for names outside the swarm
          dns_search: DNS search domains
          dns_opt: Options of the resolver, such as ndots:2
          extra_hosts: Entries for /etc/hosts, as HOST=ADDRESS
          tty: Allocate a terminal
          stdin_open: Keep standard input open
          profiles: Deploy the service only if one of these profiles is selected
          extends: A service whose keys this one starts from
          credential_spec: !it is for Windows containers
          isolation: !it is for Windows containers
        extends
          service: The service to start from
          file: The file that has the service, if not this one
        build
          context: The directory or git address to build from
          dockerfile: The Dockerfile's path in the context
          dockerfile_inline: The Dockerfile's text
          args: Values of the Dockerfile's ARG variables
          target: The stage to build
          labels: Labels of the image
          network: The network of RUN instructions
          extra_hosts: Entries for /etc/hosts during the build, as HOST=ADDRESS
          shm_size: Size of /dev/shm during the build
          secrets: Secrets that RUN instructions can mount
          no_cache: Build without the cache
          pull: Pull the base images even if the node has them
          x-swarmd-builder: A buildpacks builder image, which builds without a Dockerfile
          cache_from: !the builder imports no cache
        env_file
          path: The file's path
          required: Whether a missing file is an error
          format: With raw, values are taken as written, with quotes and $
        ports
          target: The port in the task
          published: The port on the nodes. Without it, the swarm chooses one
          protocol: The transport protocol. Default: tcp
          mode: ingress balances the port on every node. host opens it only on each task's node
          host_ip: Publish the port only on this address
          name: A name for the port
        volumes
          type: A volume, a directory of the node (bind), or memory (tmpfs)
          source: The volume's name, a path on the node, or a relative path in the project
          x-swarmd: What a path of the project becomes
          target: The path in the container
          read_only: Mount it read-only
          bind: Options for the type bind
          volume: Options for the type volume
          tmpfs: Options for the type tmpfs
          image: !no node supports mounts of type image
          consistency: !it is for Docker Desktop
        bind
          propagation: Whether mounts below the directory pass between the node and the container
          create_host_path: Create the directory on the node if it is missing
          recursive: Whether mounts below the directory are included, and whether they are writable
        tmpfs
          size: The size limit, such as 64m
          mode: The permissions, such as 01777
        secrets configs
          source: The name in the top-level section
          target: The file's name or path in the container
          uid: The file's owner, as a number in quotes
          gid: The file's group, as a number in quotes
          mode: The file's permissions, such as 0440
        networks
          aliases: Additional DNS names of the service on this network
          driver_opts: !attachments have no options
        depends_on
          condition: The state that the other service must reach first
          restart: Restart this service when the other one is updated
          required: Whether the other service must be part of the stack
        healthcheck
          test: A shell command, or a list that begins with CMD, CMD-SHELL or NONE
          interval: Time between checks
          timeout: Longest time that one check may take
          retries: Failed checks in a row that make a task unhealthy
          start_period: Time after the start in which failed checks do not count
          start_interval: Time between checks during start_period
          disable: Turn off the image's health check
        logging
          driver: The log driver, such as json-file or central
          options: Options of the log driver, such as max-size
        ulimits
          soft: The limit that applies
          hard: The most to which a process can raise the limit
        deploy
          mode: replicated runs a number of tasks, and global one on each node. Jobs run until they complete
          replicas: Number of tasks
          labels: Labels of the service, including swarmd's options (com.swarmd.*) and the edge's routes
          placement: Which nodes run the tasks
          resources: Limits and reservations of each task
          update_config: How tasks are replaced when the service changes
          rollback_config: How tasks are replaced in a rollback
          restart_policy: When a task that has ended is replaced
          endpoint_mode: Whether the service's name resolves to a virtual IP (vip) or to its tasks (dnsrr)
        update_config rollback_config
          parallelism: Number of tasks that are replaced at a time, or 0 for all
          delay: Time between groups of tasks
          order: Whether the new task starts before the old one stops
          monitor: How long a new task is watched for failure
          failure_action: The action when too many new tasks fail
          max_failure_ratio: The share of new tasks that may fail, from 0 to 1
        restart_policy
          condition: Which tasks are replaced when they end. Default: any
          delay: Time before a task is replaced
          max_attempts: Most restarts within window, or 0 for no limit
          window: The period in which max_attempts counts restarts
        placement
          constraints: Rules that a node must meet, such as node.labels.disk==ssd
          preferences: Node labels over whose values the tasks are spread
          max_replicas_per_node: Most tasks on one node
        preferences
          spread: A node label, such as node.labels.zone
        resources
          limits: The most that a task may use
          reservations: The resources that a node must have free for a task
        limits reservations
          cpus: Number of CPUs, such as 0.5
          memory: A size such as 512m
        limits
          pids: Most processes in a task
        reservations
          devices: GPUs and other CDI devices to reserve
          generic_resources: Resources that nodes advertise, to reserve
        generic_resources
          discrete_resource_spec: A resource that is counted
        discrete_resource_spec
          kind: The resource's name
          value: The number to reserve
        devices
          driver: The devices' driver, such as nvidia or cdi
          count: Number of devices, or all
          device_ids: The devices to reserve, in place of count
          capabilities: The kinds of devices, such as [gpu]
          options: Must be empty, because CDI devices take no options
        network volume secret config
          name: The name in the swarm, which then gets no prefix of the stack
          external: Use an existing object instead of creating one
          labels: Labels of the object
        external
          name: Deprecated. Put name beside external: true
        network
          driver: The network driver. Default: overlay
          driver_opts: Options of the driver, such as encrypted
          attachable: Let standalone containers join the network
          internal: Give the network no route to the outside
          enable_ipv6: Enable IPv6 on the network
          ipam: The network's addresses
        ipam
          driver: The address allocator
          config: The network's subnets
          options: !the address allocator has no options
        config
          subnet: A subnet such as 10.1.0.0/24
          gateway: The gateway's address in the subnet
          ip_range: The part of the subnet from which addresses are allocated
          aux_addresses: !use ip_range to keep addresses free
        volume
          driver: The volume driver. Default: local
          driver_opts: Options of the driver, such as type, o and device for NFS
          x-cluster-spec: !cluster volumes (CSI) are not supported
          nocopy: Do not fill an empty volume with the image's files
          subpath: Mount only this directory of the volume
        secret config
          file: The file to read the content from
          environment: The variable to read the content from
          content: The content itself
          template_driver: With golang, the content is a template that is expanded for each task
        secret
          driver: The driver that provides the content
          driver_opts: Options of the driver
        x-swarmd
          as: Send the path as read-only files, make it a volume, or bind it on the nodes
          mesh: Run a proxy beside each task, for mutual TLS, rules and routes between services
        mesh
          port: The application's HTTP port. Without it, the service only calls others
          allow: The callers to admit, each a name or {from, paths, methods}
          calls: Services in the mesh of other stacks, as STACK/SERVICE
          routes: Rules for the requests that this service sends
          tracing: An OTLP address without TLS, or {address, share}
          config: Your own Envoy file, which replaces the generated one
          image: The proxy's image, with envoy on its PATH
          resources: The proxy's limits and reservations
        allow
          from: The callers: SERVICE, STACK/SERVICE, STACK/* or *
          paths: The paths that they may request, such as /orders
          methods: The methods that they may use, such as GET
        routes
          service: The service that the application calls
          path: The path that a request must have, such as /orders
          headers: The headers that a request must have, with their exact values
          to: The service that gets the request, or services with their weights
          mirror: A service that gets a copy of the request, or {to, share}
          delay: A delay to inject, or {time, share}
          status: A status that the proxy returns itself, or {code, share}
        share
          share: The share of requests, such as 10%. Default: 100%
          to: The service that gets the copies
          time: The delay, from 1ms to 1h
          code: The HTTP status, from 200 to 599
          address: The collector's OTLP address, such as http://collector:4318
        """
}
