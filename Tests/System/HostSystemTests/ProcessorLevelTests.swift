import HostSystem
import Testing

@Suite struct ProcessorLevelTests {
    @Test func `a level needs all its features and those of the levels below`() {
        let (second, third) = (
            "cx16 lahf_lm popcnt pni sse4_1 sse4_2 ssse3", "avx avx2 bmi1 bmi2 f16c fma abm movbe xsave"
        )
        let levels = ["", third, second + " avx", second + " " + third].map {
            ProcessorLevel.level(in: "processor\t: 0\nflags\t\t: fpu \($0)\n")
        }
        #expect(levels == [1, 1, 2, 3])
    }
}
