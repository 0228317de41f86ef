/// A folder of `Compose/` that `stack init` writes. `CTemplates/files.c` lists its files.
struct StackTemplate {
    let name: String
    let folder: String
    let summary: String
    /// The name that its commands give the stack, if not that of its folder.
    var stack: String?
    let nextCommands: [String]

    static let all: [StackTemplate] = [
        StackTemplate(
            name: "app", folder: "app", summary: "A web application with PostgreSQL, HTTPS and verified backups",
            nextCommands: [
                "swarmctl edge enable  # once for the swarm",
                "swarmctl volume target add --password-file FILE offsite s3:https://HOST/BUCKET  # once for the swarm",
                "head -c 24 /dev/urandom | base64 -w 0 | swarmctl secret create app_db_password -",
                "(umask 077; head -c 24 /dev/urandom | base64 -w 0 >admin-password)  # to sign in as admin",
                "swarmctl secret create app_admin_password admin-password",
                "DOMAIN=app.example.com swarmctl stack deploy --wait -c stack.yml app",
                "swarmctl volume backup --target offsite app_data", "swarmctl volume verify app_data",
            ]),
        StackTemplate(
            name: "web", folder: "hello", summary: "A web application, built from a Dockerfile and served over HTTPS",
            nextCommands: [
                "swarmctl edge enable  # once for the swarm",
                "DOMAIN=hello.example.com swarmctl stack deploy --build --wait -c stack.yml hello",
            ]),
        StackTemplate(
            name: "postgres", folder: "postgres", summary: "PostgreSQL with nightly backups",
            nextCommands: [
                "swarmctl volume target add --password-file FILE offsite s3:https://HOST/BUCKET  # once for the swarm",
                "head -c 24 /dev/urandom | base64 -w 0 | swarmctl secret create postgres_password -",
                "swarmctl stack deploy --wait -c stack.yml postgres",
                "swarmctl volume backup --target offsite postgres_data",
            ]),
        StackTemplate(
            name: "postgres-ha", folder: "postgres-ha", summary: "PostgreSQL on three nodes, with automatic fail-over",
            stack: "postgres",
            nextCommands: [
                "swarmctl volume target add --password-file FILE offsite s3:https://HOST/BUCKET  # once for the swarm",
                "head -c 24 /dev/urandom | base64 -w 0 | swarmctl secret create postgres_password -",
                "head -c 24 /dev/urandom | base64 -w 0 | swarmctl secret create replication_password -",
                "swarmctl stack deploy --build --wait -c stack.yml postgres", "swarmctl service ps postgres_db",
            ]),
        StackTemplate(
            name: "cron", folder: "cron", summary: "A scheduled job",
            nextCommands: [
                "swarmctl stack deploy --wait -c stack.yml cron", "swarmctl service trigger cron_report",
                "swarmctl service runs cron_report",
            ]),
        StackTemplate(
            name: "monitoring", folder: "monitoring", summary: "Prometheus, Alertmanager and Grafana for the swarm",
            nextCommands: [
                "# Start swarmd on every node with --metrics-addr 0.0.0.0:9323, and set GRAFANA_PASSWORD in .env.",
                "# Without your webhook as ALERT_URL, no alert will arrive.",
                "ALERT_URL=https://example.com/hook swarmctl stack deploy --wait -c stack.yml monitoring",
            ]),
        StackTemplate(
            name: "forwardauth", folder: "forwardauth", summary: "An application behind a sign-in at the edge",
            stack: "private",
            nextCommands: [
                "swarmctl edge enable  # once for the swarm",
                "# Set DOMAIN, ISSUER, CLIENT_ID, CLIENT_SECRET and EMAIL_DOMAIN in .env.",
                "echo COOKIE_SECRET=$(head -c 24 /dev/urandom | base64) >>.env",
                "swarmctl stack deploy --wait -c stack.yml private",
            ]),
        StackTemplate(
            name: "git", folder: "git", summary: "A job that deploys a stack from a git repository",
            nextCommands: [
                "STACK=shop GIT_URL=https://example.com/shop.git swarmctl stack deploy --wait -c stack.yml shop-git",
                "swarmctl service trigger shop-git_sync", "swarmctl service logs --follow shop-git_sync",
            ]),
        StackTemplate(
            name: "mesh", folder: "mesh",
            summary: "Services that call each other over mutual TLS, with rules and routes",
            nextCommands: [
                "swarmctl stack deploy --wait -c stack.yml mesh",
                "swarmctl service exec mesh_web wget -qO- http://api/",
            ]),
        StackTemplate(
            name: "scanner", folder: "scanner",
            summary: "Trivy, which checks new and running images for vulnerabilities",
            nextCommands: [
                "(umask 077; head -c 24 /dev/urandom | base64 >token)",
                "swarmctl stack deploy --build --wait -c stack.yml scanner",
                "swarmctl policy image ls  # The next command replaces the swarm's policy, so add its flags.",
                "swarmctl policy image set --scanner http://127.0.0.1:4955 --scanner-token-file token "
                    + "--scanner-timeout 1m --scanner-exempt-stack scanner --scanner-mode warn",
                "swarmctl service trigger --wait scanner_scan; swarmctl service runs --logs last scanner_scan",
            ]),
        StackTemplate(
            name: "logs", folder: "logs", summary: "VictoriaLogs, which keeps and indexes the logs of all nodes",
            nextCommands: [
                "sh team.sh add ops --all  # prints a token that reads everything",
                "swarmctl stack deploy --wait -c stack.yml logs", "swarmctl swarm update --log-driver central",
            ]),
    ]

    /// Its texts among those of all templates, by their path in its folder.
    func files(among all: [String: String]) -> [String: String] {
        var own: [String: String] = [:]
        for (path, text) in all where path.hasPrefix(folder + "/") {
            own[String(path.dropFirst(folder.count + 1))] = text
        }
        return own
    }
}
