/// Splits a command line into words by quotes and backslashes, without a shell's operators; `#` begins a comment.
enum ShellWords {
    struct Problem: Error { var message: String }

    static func scan(_ text: String) throws(Problem) -> (words: [String], hasComment: Bool) {
        var words: [String] = []
        var word: String?
        var quote: Character?
        var (isEscaped, isComment, hasComment) = (false, false, false)
        for character in text.unicodeScalars.map(Character.init) {
            let isSpace = [" ", "\t", "\n", "\r"].contains(character)
            if isComment {
                isComment = character != "\n"
            } else if isEscaped {
                word = (word ?? "") + String(character)
                isEscaped = false
            } else if character == "\\" && quote != "'" {
                isEscaped = true
                word = word ?? ""
            } else if let open = quote {
                if character == open { quote = nil } else { word = (word ?? "") + String(character) }
            } else if character == "'" || character == "\"" {
                quote = character
                word = word ?? ""
            } else if isSpace {
                if let finished = word { words.append(finished) }
                word = nil
            } else if character == "#" && word == nil {
                (isComment, hasComment) = (true, true)
            } else {
                word = (word ?? "") + String(character)
            }
        }
        if isEscaped { throw Problem(message: "EOF found after escape character") }
        if quote != nil { throw Problem(message: "EOF found when expecting closing quote") }
        if let finished = word { words.append(finished) }
        return (words, hasComment)
    }
}
