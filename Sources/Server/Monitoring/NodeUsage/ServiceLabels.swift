package import Telemetry

extension LabelSet {
    /// The labels of every series about a service. The identifier keeps it apart from a removed one of the same name.
    package init(serviceID: String, name: String, stack: String?) {
        let own: [(String, String)] = [("service", name), ("service_id", serviceID)]
        self = LabelSet(own + (stack.map { [("stack", $0)] } ?? [])).owned(by: stack)
    }
}
