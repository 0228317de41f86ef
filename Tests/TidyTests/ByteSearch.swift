import Glibc

extension Substring {
    /// Compares UTF-8 bytes. `contains` compares characters, which takes minutes over all sources in a debug build.
    func containsBytes(of word: String) -> Bool {
        withCString { text in word.withCString { strstr(text, $0) != nil } }
    }
}
