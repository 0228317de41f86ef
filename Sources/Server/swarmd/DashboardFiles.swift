import CDashboard

/// The dashboard's embedded texts, by name. Only the executable depends on them, so a change rebuilds no library.
func dashboardFiles() -> [String: String] {
    var (files, index): ([String: String], Int32) = ([:], 0)
    while let name = unsafe dashboard_file_name(index), let text = unsafe dashboard_file_text(index) {
        let (key, value) = unsafe (String(cString: name), String(cString: text))
        files[key] = value
        index += 1
    }
    return files
}
