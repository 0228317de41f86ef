/// The levels of the x86-64 psABI, which images name as `amd64/v2` and so on.
package enum ProcessorLevel {
    /// What each level from 2 adds, as /proc/cpuinfo spells it.
    private static let additions: [String] = [
        "cx16 lahf_lm popcnt pni sse4_1 sse4_2 ssse3", "avx avx2 bmi1 bmi2 f16c fma abm movbe xsave",
        "avx512f avx512bw avx512cd avx512dq avx512vl",
    ]

    /// 1 on other architectures.
    package static let host: Int = level(in: SystemFile.text("/proc/cpuinfo"))

    package static func level(in cpuInfo: String) -> Int {
        let line: Substring = cpuInfo.prefix(16 << 10).split(separator: "\n").first { $0.hasPrefix("flags") } ?? ""
        let flags: Set<Substring> = Set(line.split(separator: " "))
        return 1 + additions.prefix { flags.isSuperset(of: $0.split(separator: " ")) }.count
    }
}
