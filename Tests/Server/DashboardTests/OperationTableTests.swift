import APITypes
import SwarmCore
import SwarmModel
import Testing

@testable import Dashboard

@Suite struct OperationTableTests {
    private var table = OperationTable()

    @discardableResult
    private mutating func add(_ id: String, _ action: OperationOrder.Action, by name: String = "a") -> SwarmError.Code?
    {
        let caller = Principal(
            .daemon, role: .admin, credential: .token(id: id, name: id), stacks: name == "admin" ? nil : [name])
        do {
            try table.add(StackOperation(id: id, action: action, stack: "shop", caller: caller, startedAt: .zero))
        } catch {
            return error.code
        }
        return nil
    }

    @Test mutating func `a stack has one change at a time, and a stopped one has not succeeded`() {
        let codes = [add("1", .deploy), add("2", .plan), add("3", .remove, by: "b")]
        #expect(codes == [nil, nil, .conflict])
        table.change("1") { $0.wasAskedToStop = true }
        table.finish("1", [:])
        add("4", .rollback)
        table.finish("4", ["Error": "no"])
        #expect(table.all.map(\.state) == [.running, .stopped, .failed])
    }

    @Test mutating func `a team cannot take all places with many tokens, and one is left for an admin`() {
        for name in ["x", "y", "z", "admin"] { for index in 0..<6 { add("\(name)\(index)", .check, by: name) } }
        #expect(table.all.map { $0.id.prefix(1) }.joined() == "xxxxyyyya")
    }

    @Test mutating func `plans and checks do not push a deployment's result out`() {
        for index in 0..<300 {
            add("\(index)", index == 0 ? .deploy : index % 2 == 0 ? .plan : .check)
            table.finish("\(index)", [:])
        }
        #expect(table.lastChange(of: "shop")?.state == .succeeded && table.all.count == OperationTable.keptPlans + 1)
    }
}
