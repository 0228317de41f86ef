import SwarmCore

/// Orders a service's tasks so that a change moves as few of them as possible.
enum SlotOrder {
    /// Beyond this many changes, hashing all tasks is quicker than searching for each.
    private static let searchLimit: Int = 8

    /// Returns `new` in the order of `slots`, which must hold the addresses of `old`. New tasks fill the gaps, and then
    /// the last slots do. It hashes nothing if both lists are ascending and differ little.
    static func rearrange(_ slots: [IPv4Address], from old: [IPv4Address], to new: [IPv4Address]) -> [IPv4Address] {
        var (removed, added): ([IPv4Address], ArraySlice<IPv4Address>) = ([], [])
        var (left, right): (Int, Int) = (0, 0)
        while left < old.count || right < new.count {
            if left < old.count, right < new.count, old[left].value == new[right].value {
                (left, right) = (left + 1, right + 1)
            } else if right == new.count || left < old.count && old[left].value < new[right].value {
                removed.append(old[left])
                left += 1
            } else {
                added.append(new[right])
                right += 1
            }
        }
        var result: [IPv4Address] = slots
        for index in positions(of: removed, in: slots).reversed() {
            let filler: IPv4Address = added.popFirst() ?? result.removeLast()
            if index < result.count { result[index] = filler }
        }
        return result + added
    }

    /// Ascending, and one for each of `addresses`, which may repeat.
    private static func positions(of addresses: [IPv4Address], in slots: [IPv4Address]) -> [Int] {
        var counts: [IPv4Address: Int] = Dictionary(addresses.map { ($0, 1) }, uniquingKeysWith: +)
        let values: [UInt32] = addresses.map(\.value)
        return slots.indices.filter { index in
            guard values.count > searchLimit || values.contains(slots[index].value), let count = counts[slots[index]],
                count > 0
            else { return false }
            counts[slots[index]] = count - 1
            return true
        }
    }
}
