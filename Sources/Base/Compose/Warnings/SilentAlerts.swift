/// Finds an Alertmanager's configuration that sends its alerts to the discard port, as the monitoring template does
/// without `ALERT_URL`.
enum SilentAlerts {
    private static let receiver: String = #"webhook_configs: [{url: "http://127.0.0.1:9"}]"#

    static func warnings(_ document: Value) -> [Diagnostic] {
        (document["configs"]?.entries ?? []).compactMap { config in
            guard let content = config.value["content"], content.string?.contains(receiver) == true else { return nil }
            return Diagnostic(
                .silentAlerts, at: content.position, path: "configs.\(config.key)",
                "no alert will arrive, because Alertmanager has no receiver. Set ALERT_URL to a webhook, and deploy "
                    + "again")
        }
    }
}
