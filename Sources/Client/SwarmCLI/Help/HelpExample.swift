/// A command line that `--help` shows. The scenario `help.sh` runs each one on a cluster.
package struct HelpExample: Sendable {
    package let purpose: String
    /// Shell text, which may continue on a second line.
    package let command: String

    private init(_ purpose: String, _ command: String) { (self.purpose, self.command) = (purpose, command) }

    /// The purpose as a comment, and then the command.
    package var lines: [String] { ["# " + purpose] + command.split(separator: "\n").map(String.init) }

    /// By the words after `swarmctl`.
    package static let all: [String: [HelpExample]] = [
        "": [
            HelpExample("Make this machine a swarm of one node", "swarmctl swarm init"),
            HelpExample(
                "Write the files of a web application with a database into this directory",
                "swarmctl stack init app"),
            HelpExample("Get a link to the dashboard", "swarmctl dashboard"),
        ],
        "stack init": [
            HelpExample("List the templates", "swarmctl stack init"),
            HelpExample("Write a web application with a database into this directory", "swarmctl stack init app"),
        ],
        "stack deploy": [
            HelpExample(
                "Deploy a Compose file as the stack shop, and wait for its services",
                "swarmctl stack deploy -c stack.yml --wait shop"),
            HelpExample(
                "Rehearse a change, and deploy it only if the rehearsal finds no harm",
                "swarmctl stack deploy -c stack.yml --safe --wait shop"),
        ],
        "stack plan": [
            HelpExample("Show what deploying the file would change", "swarmctl stack plan -c stack.yml shop")
        ],
        "stack ls": [
            HelpExample("List the stacks, with their number of services", "swarmctl stack ls")
        ],
        "stack services": [
            HelpExample("Show how many tasks of each service run", "swarmctl stack services shop")
        ],
        "stack ps": [
            HelpExample("Show where the tasks run, with errors in full", "swarmctl stack ps --no-trunc shop")
        ],
        "stack logs": [
            HelpExample("Show the last ten minutes of all services", "swarmctl stack logs --since 10m shop")
        ],
        "stack rollback": [
            HelpExample(
                "Return to the previous revision, and wait for the services",
                "swarmctl stack rollback --wait shop")
        ],
        "stack rm": [
            HelpExample("Remove the stack. Its volumes stay.", "swarmctl stack rm shop")
        ],
        "service create": [
            HelpExample(
                "Run two tasks, and publish their port 80 as port 8080 of every node",
                "swarmctl service create --name web --replicas 2 -p 8080:80 nginx:1.30-alpine"),
            HelpExample(
                "Run a job every night at 03:00 UTC",
                "swarmctl service create --name report --mode replicated-job \\\n"
                    + "  --cron-schedule '0 3 * * *' busybox:latest date"),
        ],
        "service update": [
            HelpExample(
                "Change the image in a rolling update",
                "swarmctl service update --image registry.example.com/web:2 web"),
            HelpExample(
                "Set a variable, and give the tasks a secret",
                "swarmctl service update --env-add LOG=debug --secret-add db_password web"),
        ],
        "service scale": [
            HelpExample("Run three tasks of web", "swarmctl service scale web=3")
        ],
        "service rollback": [
            HelpExample("Undo the last update", "swarmctl service rollback web")
        ],
        "service ls": [
            HelpExample("List the services, with their running and desired tasks", "swarmctl service ls")
        ],
        "service ps": [
            HelpExample("Show where the tasks run, with errors in full", "swarmctl service ps --no-trunc web")
        ],
        "service logs": [
            HelpExample("Show the last 20 lines of each task", "swarmctl service logs --tail 20 web"),
            HelpExample("Search the last hour", "swarmctl service logs --since 1h --grep error --ignore-case web"),
        ],
        "service inspect": [
            HelpExample("Show the settings as text instead of JSON", "swarmctl service inspect --pretty web")
        ],
        "service exec": [
            HelpExample("Open a shell in one of the tasks", "swarmctl service exec -it web sh"),
            HelpExample("Run a command in the second task", "swarmctl service exec web.2 hostname"),
        ],
        "service runs": [
            HelpExample("List the runs of the job report", "swarmctl service runs report"),
            HelpExample("Show the output of its last run", "swarmctl service runs --logs last report"),
        ],
        "service rm": [
            HelpExample("Remove the service and stop its tasks", "swarmctl service rm web")
        ],
        "secret create": [
            HelpExample(
                "Store a random password",
                "openssl rand -hex 24 | tr -d '\\n' | swarmctl secret create db_password -")
        ],
        "config create": [
            HelpExample("Store a file that services can mount", "swarmctl config create site nginx.conf")
        ],
        "network create": [
            HelpExample(
                "Create a network for services on all nodes",
                "swarmctl network create --driver overlay backend")
        ],
        "edge enable": [
            HelpExample(
                "Serve HTTPS with certificates from Let's Encrypt",
                "swarmctl edge enable --email admin@example.com")
        ],
        "volume target add": [
            HelpExample(
                "Keep backups in a directory that every node has mounted",
                "swarmctl volume target add --password-file password offsite /mnt/backups")
        ],
        "volume backup": [
            HelpExample(
                "Back up the volume data of the stack shop",
                "swarmctl volume backup --target offsite shop_data")
        ],
        "volume restore": [
            HelpExample(
                "Restore the latest snapshot to a new volume, and leave the original as it is",
                "swarmctl volume restore --target offsite --as recovered shop_data")
        ],
        "dashboard": [
            HelpExample("Get a link for yourself", "swarmctl dashboard"),
            HelpExample("Get a read-only link that lasts an hour", "swarmctl dashboard --role viewer --expires 1h"),
        ],
        "explain": [
            HelpExample("Find out why the service web is in its state", "swarmctl explain web")
        ],
        "doctor": [
            HelpExample("Check this node", "swarmctl doctor"),
            HelpExample("Check all nodes and the paths between them", "swarmctl doctor --cluster"),
        ],
        "swarm init": [
            HelpExample(
                "Start a swarm that other nodes reach at this address",
                "swarmctl swarm init --advertise-addr 192.0.2.11")
        ],
        "swarm join-token": [
            HelpExample("Print the command that adds a worker", "swarmctl swarm join-token worker")
        ],
        "swarm join": [
            HelpExample(
                "Join with the token that `swarm join-token` printed on a manager",
                "swarmctl swarm join --token \"$TOKEN\" 192.0.2.11:2377")
        ],
        "swarm update": [
            HelpExample(
                "Keep ten old tasks of each replica, with their logs",
                "swarmctl swarm update --task-history-limit 10")
        ],
        "node ls": [
            HelpExample("List the nodes, with their state and the leader", "swarmctl node ls")
        ],
        "node update": [
            HelpExample(
                "Label a node, for the constraint node.labels.disk==ssd",
                "swarmctl node update --label-add disk=ssd node2"),
            HelpExample(
                "Move its tasks away before maintenance",
                "swarmctl node update --availability drain --wait node2"),
            HelpExample("Let it take tasks again", "swarmctl node update --availability active node2"),
        ],
        "token create": [
            HelpExample(
                "Let a pipeline deploy only the stack shop, for 30 days",
                "swarmctl token create --role deployer --stack shop --expires 720h shop-ci")
        ],
        "token rm": [
            HelpExample("Revoke a token", "swarmctl token rm shop-ci")
        ],
        "policy set": [
            HelpExample(
                "Refuse privileged settings in the stack shop, and limit its memory",
                "swarmctl policy set --level baseline --memory 2G shop")
        ],
        "image build": [
            HelpExample("Build the Dockerfile in this directory", "swarmctl build -t registry.example.com/web:2 .")
        ],
        "container run": [
            HelpExample(
                "Open a shell in a container that is removed afterwards",
                "swarmctl run --rm -it busybox:latest sh")
        ],
    ]
}
