package import SwarmModel

extension Service {
    /// The node of each sticky slot that has one, by the slot's number. Empty unless the service is sticky.
    package var slotNodes: [Int: ObjectID] {
        guard let stored = placementState?.slotNodes, spec.options.placementSticky else { return [:] }
        let pairs = stored.compactMap { slot, node in node.isEmpty ? nil : Int(slot).map { ($0, node) } }
        return Dictionary(pairs) { min($0, $1) }
    }

    /// Changes the placement state, and stores none if it is empty.
    package mutating func editPlacement(_ edit: (inout PlacementState) -> Void) {
        var state = placementState ?? PlacementState()
        edit(&state)
        if state.slotNodes?.isEmpty == true { state.slotNodes = nil }
        if state.moveFailures?.isEmpty == true { state.moveFailures = nil }
        placementState = state == PlacementState() ? nil : state
    }
}

extension SwarmTask {
    /// Whether the scheduler holds the task back for ``volumeNode``, although other nodes may fit.
    package var waitsForVolumeNode: Bool { status.reason == .volumeNode || lacksRoomBesidePredecessor }

    /// Whether ``volumeNode`` cannot run the task beside the one that it is to replace start-first.
    package var lacksRoomBesidePredecessor: Bool { status.reason == .noRoomBesidePredecessor }

    /// The move for which this task is starting; nil if there is none, or it is over.
    package var activeMove: TaskMove? {
        move?.state == .started && desiredState <= .running && !status.state.isTerminal ? move : nil
    }
}
