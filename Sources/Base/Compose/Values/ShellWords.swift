/// Splits a command line into words by quotes and backslashes, without a shell's operators; `#` begins a comment.
enum ShellWords {
    struct Problem: Error { var message: String }

    static func scan(_ text: String) throws(Problem) -> (words: [String], hasComment: Bool) {
        var words: [String] = []
        var (word, isInWord) = ("", false)
        var quote: UnicodeScalar?
        var (isEscaped, isComment, hasComment) = (false, false, false)
        for scalar in text.unicodeScalars {
            if isComment {
                isComment = scalar != "\n"
            } else if isEscaped {
                word.unicodeScalars.append(scalar)
                isEscaped = false
            } else if scalar == "\\" && quote != "'" {
                (isEscaped, isInWord) = (true, true)
            } else if let open = quote {
                if scalar == open { quote = nil } else { word.unicodeScalars.append(scalar) }
            } else if scalar == "'" || scalar == "\"" {
                (quote, isInWord) = (scalar, true)
            } else if scalar == " " || scalar == "\t" || scalar == "\n" || scalar == "\r" {
                if isInWord { words.append(word) }
                (word, isInWord) = ("", false)
            } else if scalar == "#" && !isInWord {
                (isComment, hasComment) = (true, true)
            } else {
                word.unicodeScalars.append(scalar)
                isInWord = true
            }
        }
        if isEscaped { throw Problem(message: "EOF found after escape character") }
        if quote != nil { throw Problem(message: "EOF found when expecting closing quote") }
        if isInWord { words.append(word) }
        return (words, hasComment)
    }
}
