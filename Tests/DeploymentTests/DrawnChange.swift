/// What a seed stands for: a swarm's size, two versions of a stack file, and the flags of the second deployment.
struct DrawnChange: CustomStringConvertible {
    let workers: Int
    let first: DrawnFile
    let second: DrawnFile
    let prunes: Bool
    let waits: Bool

    init(seed: UInt64) {
        var editor: FileEditor = FileEditor(seed: seed)
        let old: DrawnFile = editor.file
        for _ in 0..<editor.pick([1, 1, 2, 3]) { editor.editAtRandom() }
        // Most edits add something, so their reverse removes something.
        (first, second) = editor.pick([(old, editor.file), (editor.file, old)])
        (workers, prunes, waits) = (
            editor.pick([0, 1, 2, 2]), editor.pick([true, false]), editor.pick([true, false])
        )
    }

    var description: String {
        "\(workers + 1) nodes, --prune=\(prunes) --wait=\(waits)\n# first\n\(first.text)# second\n\(second.text)"
    }
}
