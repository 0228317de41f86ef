/// The shell scripts that run as root on a server. They arrive on the shell's standard input.
enum ServerScripts {
    static let directory: String = "/var/lib/swarmd-install"
    /// A file that exists from a command's first change until it has finished with the server.
    enum Marker: String {
        case adding
        /// Holds the node's ID.
        case upgrading

        var path: String { "\(directory)/\(rawValue)" }
    }

    private static let unit: String = "swarmd-install"
    /// What builds and the edge run on a manager.
    private static let managerPrograms: String = "buildah git lego"

    /// Changes nothing, and prints what ``ServerState`` reads.
    static func inspect(for package: DebianPackage) -> String {
        """
        echo "hostname=$(uname -n)"
        command -v apt-get >/dev/null || exit 0
        echo "architecture=$(dpkg --print-architecture)"
        [ ! -d /run/systemd/system ] || echo systemd=yes
        ! systemctl is-active --quiet \(unit) || echo installing=yes
        [ ! -e /usr/local/bin/swarmd ] || echo unpackaged=yes
        [ ! -e /var/lib/swarmd/swarm/node.json ] || echo member=yes
        [ ! -e \(Marker.adding.path) ] || echo adding=yes
        echo "upgrading=$(cat \(Marker.upgrading.path) 2>/dev/null)"
        echo "free=$(df -Pm /usr /var/lib | awk 'NR > 1 { print $4 }' | sort -n | head -n 1)"
        echo missing=$(for name in \(managerPrograms); do command -v $name >/dev/null || echo $name; done)
        set -- $(dpkg-query --show --showformat '${db:Status-Status} ${Version}' swarmd 2>/dev/null)
        [ "$1" != installed ] || echo "version=$2"
        ! dpkg --compare-versions "$2" gt '\(package.version)' || echo "newer=$2"
        """
    }

    /// systemd runs the installation, so that a lost connection cannot interrupt dpkg.
    static func startInstallation(upload: String, bytes: Int, addsManagerPrograms: Bool) -> String {
        """
        set -e
        cd \(directory)
        [ "$(stat -c %s \(upload))" = \(bytes) ] || { echo "the upload is incomplete"; exit 1; }
        ! systemctl is-active --quiet \(unit) || { echo "another installation has started"; exit 1; }
        mv \(upload) swarmd.deb
        rm -f upload-* succeeded
        cat >install <<'END'
        cd \(directory)
        exec >log 2>&1
        export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
        add() {
          apt-get install --yes --quiet --no-remove -o DPkg::Lock::Timeout=600 -o Dpkg::Use-Pty=0 \\
            -o Dpkg::Options::=--force-confold "$@"
        }
        dpkg --force-confold --configure --pending
        timeout 300 apt-get update --quiet
        if add --reinstall --install-recommends ./swarmd.deb; then
          ! \(addsManagerPrograms) || add --no-upgrade --no-install-recommends \(managerPrograms) netavark
          systemctl start swarmd && touch succeeded
        fi
        rm swarmd.deb
        END
        systemd-run --quiet --collect --unit \(unit) /bin/sh \(directory)/install
        """
    }

    static let awaitInstallation: String = """
        until systemctl is-active \(unit) | grep -qxE 'inactive|failed'; do sleep 0.5; done
        """

    /// Fails if the installation did.
    static let installationErrors: String = """
        cd \(directory)
        [ -e succeeded ] || { echo "The end of \(directory)/log:"; tail -n 12 log; exit 1; }
        """
}
