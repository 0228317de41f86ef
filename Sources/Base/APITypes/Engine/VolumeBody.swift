/// The body of `POST /volumes/create`.
package struct VolumeBody: Sendable, Codable {
    package var Name: String?
    package var Driver: String?
    package var DriverOpts: [String: String]?
    package var Labels: [String: String]?

    package init(name: String?, driver: String, options: [String: String], labels: [String: String]) {
        (Name, Driver, DriverOpts, Labels) = (name, driver, options, labels)
    }
}
