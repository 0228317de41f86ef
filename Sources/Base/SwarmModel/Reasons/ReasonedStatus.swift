/// A status whose text has a code beside it.
///
/// A changed text must not keep the code of the former one. So the code is stored with a digest of its text, and counts
/// only while that matches. Clients get the code without the digest.
package protocol ReasonedStatus {
    var storedReason: StatusReason? { get set }
    var reasonDigest: UInt32? { get set }
    var reasonText: String? { get }
    /// What ``StatusText`` makes of the text.
    var reasonFromText: StatusReason? { get }
}

extension ReasonedStatus {
    /// Set it after the text.
    package var reason: StatusReason? {
        get { storedReason != nil && (reasonDigest == nil || reasonDigest == digest) ? storedReason : reasonFromText }
        set { (storedReason, reasonDigest) = (newValue, newValue == nil ? nil : digest) }
    }

    /// The form that the API serves.
    package var withResolvedReason: Self {
        var status: Self = self
        (status.storedReason, status.reasonDigest) = (reason, nil)
        return status
    }

    /// FNV-1a, which is the same in every process.
    private var digest: UInt32 { (reasonText ?? "").utf8.reduce(0x811c_9dc5) { ($0 ^ UInt32($1)) &* 0x0100_0193 } }
}

extension TaskStatus: ReasonedStatus {
    package var reasonText: String? { err ?? message }
    package var reasonFromText: StatusReason? { StatusText.reason(of: self) }

    package mutating func setError(_ text: String?, _ reason: StatusReason? = nil) {
        err = text
        self.reason = text == nil ? nil : reason
    }
}

extension UpdateStatus: ReasonedStatus {
    package var reasonText: String? { message }
    package var reasonFromText: StatusReason? { StatusText.reason(of: self) }

    package mutating func setMessage(_ text: String, _ reason: StatusReason? = nil) {
        message = text
        self.reason = reason
    }
}
