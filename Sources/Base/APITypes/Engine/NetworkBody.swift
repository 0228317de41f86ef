/// The body of `POST /networks/create`.
package struct NetworkBody: Sendable, Codable {
    package struct AddressRange: Sendable, Equatable, Codable {
        package var Subnet: String?
        package var IPRange: String?
        package var Gateway: String?
        package var AuxiliaryAddresses: [String: String]?

        package init(subnet: String?, range: String? = nil, gateway: String? = nil, auxiliary: [String: String]? = nil)
        {
            (Subnet, IPRange, Gateway, AuxiliaryAddresses) = (subnet, range, gateway, auxiliary)
        }
    }

    package struct Addressing: Sendable, Codable {
        package var Driver: String?
        package var Options: [String: String]?
        package var Config: [AddressRange]?

        package init(driver: String, options: [String: String], ranges: [AddressRange]) {
            (Driver, Options, Config) = (driver, options, ranges)
        }
    }

    package struct Source: Sendable, Codable {
        package var Network: String?

        package init(network: String) { Network = network }
    }

    package var Name: String?
    package var Driver: String?
    package var Scope: String?
    package var Internal: Bool?
    package var Attachable: Bool?
    package var Ingress: Bool?
    package var IPAM: Addressing?
    package var Options: [String: String]?
    package var Labels: [String: String]?
    package var EnableIPv4: Bool?
    package var EnableIPv6: Bool?
    package var ConfigOnly: Bool?
    package var ConfigFrom: Source?

    /// Has the zero values that Docker's client sends.
    package init(name: String, driver: String, addressing: Addressing) {
        (Name, Driver, IPAM) = (name, driver, addressing)
        (Scope, Options, Labels) = ("", [:], [:])
        (Internal, Attachable, Ingress, ConfigOnly) = (false, false, false, false)
    }
}

/// The body of `POST /networks/{id}/connect` and `…/disconnect`.
package struct ConnectionBody: Sendable, Codable {
    package var Container: String?
    package var EndpointConfig: ContainerBody.Endpoint?
    package var Force: Bool?

    package init(container: String, endpoint: ContainerBody.Endpoint? = nil, force: Bool? = nil) {
        (Container, EndpointConfig, Force) = (container, endpoint, force)
    }
}
