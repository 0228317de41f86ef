import CTemplates

/// The templates' embedded texts, by path. Only the executable depends on them, so a change rebuilds no library.
func templateFiles() -> [String: String] {
    var (files, index): ([String: String], Int32) = ([:], 0)
    while let name = unsafe template_file_name(index), let text = unsafe template_file_text(index) {
        let (key, value) = unsafe (String(cString: name), String(cString: text))
        files[key] = value
        index += 1
    }
    return files
}
