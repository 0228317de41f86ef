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
        : >log
        cat >install <<'END'
        cd \(directory)
        exec >log 2>&1
        export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 LC_ALL=C
        # A new server updates itself, and apt can wait for only one of its locks. All waits share ten minutes.
        waits=0
        patiently() {
          until "$@" 2>errors; do
            grep -E 'Could not get lock|locked by another process' errors >holder && [ $((waits += 1)) -le 120 ] ||
              { cat errors; return 1; }
            echo "Waiting for cache lock: $(sed 's/^E: //; q' holder)"
            sleep 5
          done
          cat errors
        }
        add() {
          [ $# = 0 ] || patiently apt-get install --yes --quiet --no-remove -o Dpkg::Use-Pty=0 \\
            -o Dpkg::Options::=--force-confold -o APT::Keep-Downloaded-Packages=false --no-install-recommends "$@"
        }
        # Prints the packages that the server lacks and its sources have.
        wanted() {
          for name; do
            dpkg-query --show --showformat '${db:Status-Status}' $name 2>/dev/null | grep -qx installed && continue
            apt-cache policy $name | grep -q 'Candidate: [0-9]' && echo $name ||
              echo "W: $name is not available$hint" >&2
          done
        }
        ! grep -qx ID=ubuntu /etc/os-release || hint=". Check that apt's sources include universe"
        patiently dpkg --force-confold --configure --pending
        patiently timeout 300 apt-get update --quiet
        # Our own recommendations, and none of theirs.
        add $(wanted $(dpkg-deb --field swarmd.deb Recommends | tr , ' '))
        if add --reinstall ./swarmd.deb; then
          ! \(addsManagerPrograms) || add $(wanted \(managerPrograms) netavark)
          systemctl start swarmd && touch succeeded
        fi
        rm -f swarmd.deb errors holder
        END
        systemd-run --quiet --collect --unit \(unit) /bin/sh \(directory)/install
        """
    }

    /// Waits up to 2 s for the installation's end, and prints what ``InstallationProgress`` reads.
    static func progress(afterLine count: Int) -> String {
        """
        state=running
        for try in 1 2 3 4; do
          if systemctl is-active \(unit) | grep -qxE 'inactive|failed'; then state=ended; break; fi
          sleep 0.5
        done
        total=$(wc -l <\(directory)/log)
        echo "$state ${total:=0}"
        head -n $total \(directory)/log | tail -n +\(count + 1) | tail -n 200 | cut -c -200
        """
    }

    /// Fails if the installation did.
    static let installationErrors: String = """
        cd \(directory)
        [ -e succeeded ] || { echo "The end of \(directory)/log:"; tail -n 12 log; exit 1; }
        """
}
