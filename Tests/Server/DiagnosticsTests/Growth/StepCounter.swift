import Glibc

/// Counts the work of one thread in retains and allocations, which neither the machine nor other programs change.
///
/// It uses the hooks that Swift's runtime has for profilers. Only one count may run at a time.
enum StepCounter {
    private typealias Retain = @convention(c) (UnsafeRawPointer?) -> UnsafeRawPointer?
    private typealias Allocate = @convention(c) (UnsafeRawPointer?, Int, Int) -> UnsafeRawPointer?

    /// Outside any object, because the hooks must retain nothing themselves.
    private struct State {
        var thread: pthread_t = 0
        var steps: Int = 0
        var retain: Retain?
        var allocate: Allocate?
    }

    @exclusivity(unchecked) nonisolated(unsafe) private static var state: State = State()

    /// Nil if the runtime has no such hooks.
    static func steps(of body: () throws -> Void) rethrows -> Int? {
        let flag: String = "_swift_enableSwizzlingOfAllocationAndRefCountingFunctions_forInstrumentsOnly"
        guard let isOn = dlsym(nil, flag)?.assumingMemoryBound(to: Bool.self),
            let retain = dlsym(nil, "_swift_retain")?.assumingMemoryBound(to: Retain.self),
            let allocate = dlsym(nil, "_swift_allocObject")?.assumingMemoryBound(to: Allocate.self)
        else { return nil }
        let (plainRetain, plainAllocate): (Retain, Allocate) = (retain.pointee, allocate.pointee)
        state = State(thread: pthread_self(), retain: plainRetain, allocate: plainAllocate)
        retain.pointee = { object in
            StepCounter.count()
            return StepCounter.state.retain?(object)
        }
        allocate.pointee = { type, size, alignment in
            StepCounter.count()
            return StepCounter.state.allocate?(type, size, alignment)
        }
        isOn.pointee = true
        defer { (retain.pointee, allocate.pointee, isOn.pointee) = (plainRetain, plainAllocate, false) }
        try body()
        return state.steps
    }

    private static func count() { if pthread_self() == state.thread { state.steps += 1 } }
}
