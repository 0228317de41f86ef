import HostSystem
import SwarmCore
import Testing

@Suite struct CredentialHelperTests {
    private func lookUp(
        _ server: String, _ fixture: HelperFixture, timeout: Duration = .seconds(30)
    ) throws -> (login: Login?, warnings: [String]) {
        var warnings: [String] = []
        let login = try LoginConfiguration(path: fixture.configuration)
            .login(for: server, environment: fixture.environment, timeout: timeout) { warnings.append($0.description) }
        return (login, warnings)
    }

    @Test func `credHelpers comes before credsStore, and an empty entry selects the file`() throws {
        let text = #"{"credsStore":"all","credHelpers":{"a.example":"one","b.example":"","docker.io":"hub"}}"#
        let configuration = try LoginConfiguration(parsing: Array(text.utf8), name: "test")
        let helpers = ["a.example", "b.example", "c.example", Login.dockerHub].map(configuration.helper)
        #expect(helpers == ["one", nil, "all", "hub"])
    }

    @Test(arguments: [
        (#"{"auths":{"https://r.example/v1/":{"auth":"dTpw"}}}"#, Login(username: "u", password: "p")),
        (#"{"auths":{"r.example":{},"http://r.example":{"auth":"dT\npw"}}}"#, Login(username: "u", password: "p")),
        (#"{"auths":{"r.example":{"Username":"u","password":"p","email":null}}}"#, Login(username: "u", password: "p")),
        ("\u{feff}{\"auths\":\r\n{\"r.example\":{\"identitytoken\":\"t\"}}}\r\n", Login(identityToken: "t")),
        (#"{"auths":{"r.example:5000":{"auth":"dTpw"},"x":null}}"#, nil), ("\n", nil),
    ])
    func `logins in the file are read as clients write them`(text: String, login: Login?) throws {
        #expect(try LoginConfiguration(parsing: Array(text.utf8), name: "test").storedLogin(for: "r.example") == login)
    }

    @Test(arguments: [
        (#"{"ServerURL":"r.example","Username":"u","Secret":"p"}"#, Login(username: "u", password: "p")),
        (#"{"username":"<token>","secret":"t"}"#, Login(identityToken: "t")), (#"{"Username":"","Secret":""}"#, nil),
    ])
    func `a helper gets the server on standard input`(output: String, login: Login?) throws {
        let fixture = try HelperFixture(script: "echo \"$1 $(cat)\" >\"$HOME/log\"; echo '\(output)'")
        let found = try lookUp("r.example", fixture)
        #expect(found.login == login && found.warnings.isEmpty)
        #expect(fixture.log == "get r.example\n")
    }

    @Test(arguments: [
        ("test", "echo credentials not found in native keychain; exit 1", nil),
        ("test", "echo the keyring is locked; exit 1", "docker-credential-test get failed: the keyring is locked"),
        ("test", "echo s3cret", "docker-credential-test get did not print a JSON object"),
        ("test", "exec yes", "docker-credential-test printed more than 1048576 bytes"),
        ("absent", "", "docker-credential-absent: executable file not found in $PATH"),
        ("a/b", "", #"invalid credential helper "a/b": give the NAME of a docker-credential-NAME program in $PATH"#),
    ])
    func `the file is used when the helper has no login`(name: String, script: String, warning: String?) throws {
        let fixture = try HelperFixture(
            configuration: #"{"credsStore":"\#(name)","auths":{"r.example":{"auth":"dTpw"}}}"#, script: script)
        let found = try lookUp("r.example", fixture)
        #expect(found.login == Login(username: "u", password: "p"))
        let expected = warning.map { [$0] } ?? []
        #expect(found.warnings == expected)
    }

    @Test func `a helper that hangs is killed`() throws {
        let found = try lookUp("r.example", HelperFixture(script: "exec sleep 600"), timeout: .milliseconds(100))
        #expect(found.warnings == ["docker-credential-test did not finish within 100ms"])
    }

    @Test func `an identity token is stored under a special user name, and errors hide it`() throws {
        let fixture = try HelperFixture(script: "cat >\"$HOME/log\"; echo cannot store t0ken; exit 1")
        let helper = try CredentialHelper("test", environment: fixture.environment, timeout: .seconds(30))
        let error = #expect(throws: SwarmError.self) {
            try helper.store(Login(username: "u", password: "p", identityToken: "t0ken"), for: "r.example")
        }
        #expect(fixture.log == #"{"Secret":"t0ken","ServerURL":"r.example","Username":"<token>"}"#)
        #expect(error?.cause == "cannot store xxxxx")
    }
}
