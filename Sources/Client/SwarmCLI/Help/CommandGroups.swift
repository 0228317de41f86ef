/// The headings of the long lists of commands, by task. The everyday ones come first.
enum CommandGroups {
    /// By the words after `swarmctl`.
    static let all: [String: [HelpGroup]] = [
        "": [
            HelpGroup("Deploy applications", "stack service secret config volume network edge"),
            HelpGroup("Watch and troubleshoot", "dashboard explain doctor task events inspect"),
            HelpGroup("Run the swarm", "swarm node system info migrate peer tunnel"),
            HelpGroup("Images and registries", "build image images builder login logout search"),
            HelpGroup("Containers on one node", "ps logs exec run container"),
            HelpGroup("Access and security", "token auth whoami certificate-role audit policy identity quarantine"),
            HelpGroup("This client", "context completion version"),
        ],
        "stack": [
            HelpGroup("Deploy", "init deploy plan rm"),
            HelpGroup("Watch", "ls services ps logs"),
            HelpGroup("Compare and undo", "history diff rollback baseline"),
            HelpGroup("Stack files", "config schema"),
        ],
        "service": [
            HelpGroup("Create and change", "create update scale restart rollback promote rm"),
            HelpGroup("Watch", "ls ps logs stats inspect history"),
            HelpGroup("Work in a task", "exec run cp port-forward"),
            HelpGroup("Scheduled jobs", "runs trigger retry cancel"),
            HelpGroup("Move tasks", "rebalance reassign"),
        ],
        "volume": [
            HelpGroup("List, create and remove", "status ls inspect create rm prune"),
            HelpGroup("Back up and restore", "target backup backups verify restore cancel"),
            HelpGroup("Keep or delete snapshots", "pin unpin forget confirm-retention"),
            HelpGroup("Move and recover data", "move adopt start-empty discard"),
        ],
        "swarm": [
            HelpGroup("Form a swarm", "init join-token join leave"),
            HelpGroup("Maintain", "update upgrade features backup restore"),
            HelpGroup("Keys and certificates", "unlock unlock-key ca"),
        ],
        "node": [
            HelpGroup("Watch", "ls ps inspect"),
            HelpGroup("Add, change and remove", "add update promote demote rm"),
        ],
        "network": [
            HelpGroup("List, create and remove", "ls inspect create rm prune"),
            HelpGroup("Attach containers", "connect disconnect"),
            HelpGroup("Security", "refusals keys rotate-keys"),
        ],
        "image": [
            HelpGroup("Build and share", "build pull push tag"),
            HelpGroup("List and remove", "ls inspect history rm prune"),
            HelpGroup("Archives", "save load import"),
        ],
        "container": [
            HelpGroup("Watch", "ls logs stats top port inspect"),
            HelpGroup("Start and stop", "run create start stop restart kill pause unpause wait"),
            HelpGroup("Work in a container", "exec attach cp diff"),
            HelpGroup("Change and remove", "update rename rm prune"),
            HelpGroup("Save its files", "commit export"),
        ],
        "context": [
            HelpGroup("Choose a swarm", "ls use show status inspect"),
            HelpGroup("Create, change and share", "create update rm export import"),
        ],
    ]
}
