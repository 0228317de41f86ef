/// The release that swarmd and swarmctl report. The manual's page "Install and upgrade" lists the earlier ones.
package enum Release {
    package static let version: String = "0.6.0"
}
