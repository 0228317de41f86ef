/// The keeper's files in the run directory.
struct KeeperFiles: Sendable {
    /// It does not contain "swarmd", so that `pkill swarmd` spares the keeper.
    static let processName: String = "swarm-keeper"

    let directory: String

    /// A link to the program of whichever process follows it. It gives the keeper its name.
    var program: String { directory + "/" + Self.processName }
    /// The keeper that listens here is the current one. Any other exits when its connection ends.
    var socket: String { directory + "/keeper.sock" }
    var processID: String { directory + "/keeper.pid" }
    var log: String { directory + "/keeper.log" }

    /// Where a new keeper listens. The daemon renames it to ``socket`` once that keeper has the whole state.
    func initialSocket(of process: Int32) -> String { directory + "/keeper.\(process)" }
}
