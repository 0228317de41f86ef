import APITypes
import EngineHTTP
import NIOHTTP1
import Store
import SwarmCore
import SwarmModel
import SwarmNode

extension ControlPlane {
    /// Submits a client's creation, update or rollback of a service, unless it harms data without consent.
    func submit(_ asked: ControlRequest, for request: Request) async throws -> ControlResponse {
        let text: String? = request.value(DataConsent.parameter)
        let consent: DataConsent? = text.flatMap(DataConsent.init)
        guard text == nil || consent != nil else {
            throw SwarmError(.invalidArgument, "invalid \(DataConsent.parameter): use accept or refuse")
        }
        let store: ObjectStore = await snapshot()
        let (change, protected): (ControlRequest, ProtectedSpec?) = ProtectedSpec.completing(asked, request, in: store)
        let gate = DataGate(change, consent: consent, as: request.principal, in: store)
        let names: [String] = gate.volumes
        let found: VolumeContents =
            names.isEmpty ? VolumeContents() : await contents(ofVolumes: names, for: request.principal)
        if let refusal = gate.refusal(given: found) { throw APIError(.preconditionFailed, refusal) }
        var response: ControlResponse
        do throws(SwarmError) {
            response = try await submit(
                DataGate.forLeader(change, in: store), as: protected?.principal ?? request.principal)
        } catch {
            throw protected?.explaining(error) ?? error
        }
        if request.value(RehearsalRequest.rehearsedParameter) != nil, case .created(let id, let warnings) = response {
            // The leader's warnings arrive as bare strings, so those that the client has are made again to find them.
            let pending: String? = PendingChange.warning(Exemptions(await snapshot(), for: request.principal).changes())
            let harms: [String] = DataGate(change, consent: .refuse, as: request.principal, in: store).warnings
            response = .created(id, warnings: warnings.filter { $0 != pending && !harms.contains($0) })
        }
        guard let notice = protected?.notice else { return response }
        guard case .created(let id, let warnings) = response else { return .created("", warnings: [notice]) }
        return .created(id, warnings: [notice] + warnings)
    }
}
