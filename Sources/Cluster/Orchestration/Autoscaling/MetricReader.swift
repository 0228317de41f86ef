import Store
import SwarmCore
import SwarmModel

/// Reads one service's metrics from the results of a round. It keeps each task's last CPU counter.
struct MetricReader: Sendable {
    private struct Counter: Sendable {
        var cpuNanoseconds: UInt64
        var nanoseconds: Int64
    }

    private struct TaskSample {
        var isServing: Bool
        var cpus: Double?
        var bytes: Double?
        var connections: Double?
    }

    /// Only of tasks that have been ready, so the CPU time of a start never counts as load.
    private var counters: [ObjectID: Counter] = [:]

    mutating func readings(
        of service: Service, _ policy: AutoscalePolicy, in store: ObjectStore, _ results: RoundResults
    ) -> [MetricReading] {
        let samples: [TaskSample] = samples(of: service.id, in: store, results)
        let current: UInt64 = service.spec.replicas
        return policy.targets.map { target in
            let calculator = ReplicaCalculator(target: target, current: current, tolerance: policy.tolerance)
            return switch target.metric {
            case .cpu: reading(samples, \.cpus, calculator)
            case .memory: reading(samples, \.bytes, calculator)
            case .connections: reading(samples, \.connections, calculator)
            case .query: reading(policy.query.flatMap { results.queries[$0] }, calculator)
            }
        }
    }

    private mutating func samples(of id: ObjectID, in store: ObjectStore, _ results: RoundResults) -> [TaskSample] {
        var ready: [(task: ObjectID, node: ObjectID, isServing: Bool)] = []
        store.forEachTask(ofService: id) {
            if $0.isSampled, let node = $0.nodeID { ready.append(($0.id, node, $0.isServing)) }
        }
        // A sum of floating-point numbers depends on their order.
        ready.sort { $0.task < $1.task }
        let earlier: [ObjectID: Counter] = exchange(&counters, with: [:])
        return ready.map { task, node, isServing in
            // A node reports only on its own tasks.
            guard let answer = results.nodes[node] else { return TaskSample(isServing: isServing) }
            var sample = TaskSample(isServing: isServing, connections: answer.connections[task].map { Double($0) })
            guard let usage = answer.usage[task] else { return sample }
            sample.bytes = Double(usage.memoryBytes)
            counters[task] = Counter(cpuNanoseconds: usage.cpuNanoseconds, nanoseconds: answer.nanoseconds)
            if let last = earlier[task], last.cpuNanoseconds <= usage.cpuNanoseconds {
                let elapsed: Double = Double(answer.nanoseconds) - Double(last.nanoseconds)
                if elapsed > 0 { sample.cpus = Double(usage.cpuNanoseconds - last.cpuNanoseconds) / elapsed }
            }
            return sample
        }
    }

    private func reading(_ tasks: [TaskSample], _ metric: (TaskSample) -> Double?, _ calculator: ReplicaCalculator)
        -> MetricReading
    {
        // A task that gets no traffic counts only if it is overloaded: its being idle says nothing about the load.
        let target: MetricTarget = calculator.target
        let samples: [Double?] = tasks.filter { $0.isServing || (metric($0) ?? 0) * target.factor > target.value }
            .map(metric)
        var reading = MetricReading(calculator.target)
        let values: [Double] = samples.compactMap { $0.map { $0 * calculator.target.factor } }
        (reading.sampled, reading.missing) = (values.count, samples.count - values.count)
        reading.unready = max(0, Int(clamping: calculator.current) - samples.count)
        if !values.isEmpty {
            reading.value = values.reduce(0, +) / Double(values.count)
            reading.desired = calculator.desired(samples: values, missing: reading.missing, unready: reading.unready)
        } else if samples.isEmpty {
            (reading.error, reading.isPending) = ("no task is ready", true)
        } else if calculator.target.metric == .cpu, !counters.isEmpty {
            (reading.error, reading.isPending) = ("a rate needs two samples", true)
        } else {
            reading.error = "no node has reported a sample"
        }
        return reading
    }

    private func reading(_ result: Result<Double, SwarmError>?, _ calculator: ReplicaCalculator) -> MetricReading {
        var reading = MetricReading(calculator.target)
        switch result {
        case .success(let total) where total.isFinite && total >= 0:
            let mean: Double = total / Double(calculator.current)
            (reading.value, reading.desired) = (mean, calculator.desired(mean: mean))
        case .success(let total): reading.error = "the query returned \(total), which is no amount of load"
        case .failure(let error): reading.error = error.description
        case nil: (reading.error, reading.isPending) = ("the query has not run yet", true)
        }
        return reading
    }
}
