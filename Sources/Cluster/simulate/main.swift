import Dispatching
import Glibc
import Simulation
import SwarmCore
import SwarmNode

/// Runs seeds: `simulate [SEED]` one, any if none is named, with its transcript when it fails;
/// `simulate --count N [--from SEED]` many; the exit status is 1 when one fails.
/// `--varied` plays more kinds of faults, `--shared` lets events share a step, `--faults N` and `--settle N` change
/// the seconds of both parts; `--mutant NAME` plants a fault that some seed must notice, `--all` goes on after it;
/// `--upgrade` starts the nodes at the lowest feature level and upgrades them during the run;
/// `--workload NAME`, which can be repeated, adds the clients and checks of one feature;
/// `--no-clients` leaves out all other clients, and `--calm` all faults but a workload's own;
/// `bench`, `scale` and `growth` measure; `lifecycle` runs seeds of one node's membership and certificates.
let words = Array(CommandLine.arguments.dropFirst())
let workloads = zip(words, words.dropFirst()).filter { $0.0 == "--workload" }.map(\.1)

func number(after word: String) -> UInt64? {
    guard let index = words.firstIndex(of: word), words.indices.contains(index + 1) else { return nil }
    return UInt64(words[index + 1])
}

func run(_ seed: UInt64, _ mutant: Mutant?) -> Bool {
    var plan = WorldPlan(seed: seed)
    plan.isVaried = words.contains("--varied")
    plan.sharesSteps = words.contains("--shared")
    if words.contains("--upgrade") { plan.levels = .rollingUpgrade }
    plan.workloads = workloads
    plan.hasFaults = !words.contains("--calm")
    plan.hasClients = !words.contains("--no-clients")
    if let seconds = number(after: "--faults") { plan.faultSeconds = Int64(clamping: seconds) }
    if let seconds = number(after: "--settle") { plan.settleSeconds = Int64(clamping: seconds) }
    mutant?.plant(in: &plan)
    var world = World(seed: seed, plan: plan)
    world.isVerbose = words.contains("--verbose")
    do throws(Violation) {
        try world.run()
        print("seed \(seed): well after \(world.steps) steps, digest \(world.digest)")
        return true
    } catch {
        if mutant == nil { for line in world.lastLines { print(line) } }
        print("seed \(seed) fails after \(world.steps) steps: \(error)")
        return false
    }
}

let mutant = words.firstIndex(of: "--mutant").flatMap { index in
    words.indices.contains(index + 1) ? Mutant(rawValue: words[index + 1]) : nil
}
if mutant != nil && !Mutants.areCompiledIn {
    print("this build contains no mutants: run Scripts/simulate, which builds them in for --mutant")
    exit(2)
} else if let unknown = workloads.first(where: { !Workloads.names.contains($0) }) {
    print("unknown workload \(unknown): use one of \(Workloads.names)")
    exit(2)
} else if words.first == "bench" {
    exit(bench(requests: Int(number(after: "--requests") ?? 20_000)) ? 0 : 1)
} else if words.first == "lifecycle" {
    let (first, count) = (number(after: "--from") ?? 1, number(after: "--count") ?? 1000)
    for seed in first..<(first + count) {
        do throws(Violation) {
            try LifecycleSimulation.run(seed: seed)
            try CertificateSimulation.run(seed: seed)
        } catch {
            print("seed \(seed) fails: \(error)")
            exit(1)
        }
    }
    print("0 failures among \(count) seeds")
} else if words.first == "growth" {
    exit(Growth.measure() ? 0 : 1)
} else if words.first == "scale" {
    let isWell = scale(
        nodes: Int(number(after: "--nodes") ?? 1000), services: Int(number(after: "--services") ?? 1000),
        replicas: Int(number(after: "--replicas") ?? 30))
    exit(isWell ? 0 : 1)
} else if let count = number(after: "--count") {
    let first = number(after: "--from") ?? 1
    let start = ContinuousClock.now
    var failures: [UInt64] = []
    for seed in first..<(first + count) where !run(seed, mutant) {
        failures.append(seed)
        if mutant != nil, !words.contains("--all") { break }
    }
    let seconds = (ContinuousClock.now - start).components.seconds
    print("\(failures.count) failures among \(count) seeds in \(seconds) s: \(failures)")
    exit(failures.isEmpty ? 0 : 1)
} else if let word = words.first, UInt64(word) == nil, !word.hasPrefix("--") || word == "--help" {
    print("usage: simulate [SEED] [--verbose] | --count N [--from SEED]; --varied --upgrade --faults N --settle N")
    print("       --workload \(Workloads.names) --no-clients")
    print("       --all --mutant \(Mutant.allCases.map(\.rawValue))")
    exit(word == "--help" ? 0 : 2)
} else {
    let seed = words.first.flatMap { UInt64($0) } ?? UInt64.random(in: 1...999_999_999)
    // Said before it runs, so that a seed that never ends is known too.
    print("seed \(seed)")
    fflush(nil)
    exit(run(seed, mutant) ? 0 : 1)
}
