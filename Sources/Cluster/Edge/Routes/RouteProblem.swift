/// Why a service's Traefik labels will not do what they say.
package struct RouteProblem: Sendable, Equatable {
    package enum Extent: Sendable, Equatable {
        case allRoutes
        case router(String)
        /// At least one of them.
        case someRoutes
        /// The routes may work all the same.
        case warning
    }

    package let extent: Extent
    package let text: String
    package let remedy: String

    init(_ extent: Extent, _ text: String, _ remedy: String) {
        (self.extent, self.text, self.remedy) = (extent, text, remedy)
    }

    package var sentence: String { "\(text): \(remedy)" }

    package func breaks(_ router: String) -> Bool { extent == .allRoutes || extent == .router(router) }
}
