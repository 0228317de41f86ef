/// `swarmctl service exec` and `service cp`: the container verbs, for a service's task on any node.
enum TaskAccessVerbs {
    static let exec = Command(
        "exec", "Execute a command in a task of a service, on any node",
        usage: "[OPTIONS] SERVICE[.SLOT] COMMAND [ARG...]", arguments: .atLeast(2), flags: ContainerVerbs.exec.flags
    ) { invocation in
        var invocation = invocation
        // As with kubectl, `--` may come before the command.
        if invocation.arguments.count > 2, invocation.arguments[1] == "--" { invocation.arguments.remove(at: 1) }
        invocation.arguments[0] = try await ServiceTasks(invocation.arguments[0]).best(invocation.client).containerID
        try await ContainerVerbs.exec.action?(invocation)
    }.endingFlagsAtArguments()

    static let copy = Command(
        "cp", "Copy files between a task of a service and the local file system",
        usage: "[OPTIONS] SERVICE[.SLOT]:SRC_PATH|SRC_PATH|- SERVICE[.SLOT]:DEST_PATH|DEST_PATH|-",
        arguments: .exactly(2), flags: ContainerVerbs.copy.flags
    ) { invocation in
        var invocation = invocation
        let places = invocation.arguments.map { CopyPlace($0) }
        guard places.count(where: { $0.container != nil }) == 1 else {
            throw CommandFailure("exactly one of the two paths must be in a task: write it as SERVICE[.SLOT]:PATH")
        }
        for (index, place) in places.enumerated() {
            guard let name = place.container else { continue }
            let task = try await ServiceTasks(name).best(invocation.client)
            invocation.arguments[index] = "\(task.containerID):\(place.path)"
        }
        try await ContainerVerbs.copy.action?(invocation)
    }
}
