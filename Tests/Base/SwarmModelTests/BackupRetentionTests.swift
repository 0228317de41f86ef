import SwarmModel
import Testing

@Suite struct BackupRetentionTests {
    @Test func `periods are read in any order, and written in one`() {
        #expect(BackupRetention("4w, 7d,10")?.counts == [.weekly: 4, .daily: 7, .last: 10])
        #expect(BackupRetention("1y,4w,10")?.description == "10,4w,1y")
    }

    @Test(arguments: ["", "0", "d", "7d,", "7d,8d", "7x", "-1", "10001", "99999999999999999999d"])
    func `a list that could keep less than was meant is refused`(text: String) { #expect(BackupRetention(text) == nil) }
}
