import Foundation
import Glibc
import Testing

/// One real daemon in a network namespace of its own: real containers, names, balancing and ports.
@Suite(.enabled(if: getuid() == 0, "needs root"), .serialized) struct OneNodeTests {
    /// Runs bash and gives what it printed; no `Process`, whose waiting spins on pool threads.
    private func bash(_ script: String) -> String {
        let path = "/tmp/swarmd-test-\(getpid()).sh"
        try? script.write(toFile: path, atomically: true, encoding: .utf8)
        defer { unlink(path) }
        guard let pipe = popen("timeout 120 bash \(path) 2>&1", "r") else { return "" }
        defer { pclose(pipe) }
        var output = ""
        var line = [CChar](repeating: 0, count: 4096)
        while fgets(&line, Int32(line.count), pipe) != nil {
            output += String(decoding: line.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
        }
        return output
    }

    private let binary = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent().deletingLastPathComponent().path + "/.build/debug/swarmd"

    @Test func `a service runs, answers by name, is balanced and published, and outlives its daemon`() throws {
        let output = bash(
            """
            set -u; T=$(mktemp -d); NS=swarmd-test-$$; PATH=$PATH:/usr/sbin:/sbin
            ip netns add $NS; ip -n $NS link set lo up
            run() { nsenter --net=/run/netns/$NS "$@"; }
            daemon() { run setsid \(binary) --data-dir $T/d --run-dir $T/r --host unix://$T/s --cgroup-parent /$NS "$@" </dev/null >>$T/log 2>&1; }
            api() { curl -s -m 20 --unix-socket $T/s "$@"; }
            post() { api -X POST -H 'Content-Type: application/json' -d "$2" http://d/v1.50$1; }
            up() { daemon & for i in $(seq 300); do api http://d/_ping | grep -q OK && return; sleep 0.1; done; cat $T/log; }
            running() { api "http://d/tasks?filters=%7B%22service%22:%5B%22$1%22%5D%7D" | grep -o '"State":"running"' | wc -l; }
            until_running() { for i in $(seq 150); do [ "$(running $1)" = $2 ] && break; sleep 0.1; done; running $1; }
            pids() { for c in $(api http://d/containers/json | grep -o '"Id":"[0-9a-f]*"' | cut -d'"' -f4); do
              api http://d/containers/$c/json | grep -o '"Pid":[0-9]*' | cut -d: -f2; done | sort | tr '\\n' ' '; }
            spec() { echo "{\\"Name\\":\\"$1\\",\\"TaskTemplate\\":{\\"ContainerSpec\\":{\\"Image\\":\\"busybox:latest\\",\\"Args\\":[$2]},\\"Networks\\":[{\\"Target\\":\\"front\\"}]},\\"Mode\\":{\\"Replicated\\":{\\"Replicas\\":$3}},\\"EndpointSpec\\":{\\"Ports\\":[$4]}}"; }
            up
            R=$T/root; mkdir -p $R/bin $R/www $R/etc $R/tmp $R/proc $R/sys $R/dev; cp $(command -v busybox) $R/bin/busybox
            for a in sh httpd sleep; do ln -s busybox $R/bin/$a; done; echo hello >$R/www/index.html
            tar -C $R -c . | api -X POST -T - 'http://d/images/create?fromSrc=-&repo=busybox&tag=latest&changes=ENV%20PATH=/bin' | grep -c sha256
            echo "init $(post /swarm/init '{"ListenAddr":"0.0.0.0:2377","AdvertiseAddr":"127.0.0.1"}' | wc -c)"
            post /networks/create '{"Name":"front","Driver":"overlay"}' >/dev/null
            post /services/create "$(spec web '"httpd","-f","-p","80","-h","/www"' 3 '{"TargetPort":80,"PublishedPort":8080}')" >/dev/null
            post /services/create "$(spec client '"sleep","1000"' 1 '')" >/dev/null
            echo "web $(until_running web 3) client $(until_running client 1)"
            P=$(api "http://d/containers/json?filters=%7B%22name%22:%5B%22client.1%22%5D%7D" | grep -o '"Id":"[0-9a-f]*"' | head -1 | cut -d'"' -f4)
            P=$(api http://d/containers/$P/json | grep -o '"Pid":[0-9]*' | cut -d: -f2)
            ask() { nsenter -t $P -n dig +short +time=2 +tries=1 "$@" @127.0.0.11; }
            VIP=$(ask web); echo "names $(echo $VIP | wc -w) $(ask tasks.web | wc -l) $(ask +tcp tasks.web | wc -l) $(ask -x $VIP) aaaa:$(ask AAAA web)"
            echo "vip $(nsenter -t $P -n curl -s -m 3 http://$VIP/)"
            echo "published $(run curl -s -m 3 http://127.0.0.1:8080/)"
            BEFORE=$(pids); pkill -9 -f "swarmd --data-dir $T/d"; sleep 0.2
            echo "orphaned $(run curl -s -m 3 http://127.0.0.1:8080/)"
            up; echo "web $(until_running web 3)"; [ "$BEFORE" = "$(pids)" ] && echo "same pids" || echo "pids $BEFORE became $(pids)"
            kill -9 $(echo $BEFORE | cut -d' ' -f1 ) 2>/dev/null
            api -X DELETE http://d/services/web; api -X DELETE http://d/services/client
            for i in $(seq 200); do [ "$(api http://d/tasks)" = '[]' ] && break; sleep 0.1; done; echo "tasks $(api http://d/tasks)"
            post '/swarm/leave?force=1' '' ; for i in $(seq 100); do [ -z "$(ls $T/r/network/netns)" ] && break; sleep 0.1; done
            echo "left $(ls $T/r/network/netns | wc -l) $(api 'http://d/containers/json?all=1')"
            pkill -TERM -f "swarmd --data-dir $T/d"; for i in $(seq 100); do pgrep -f "swarmd --data-dir $T/d" >/dev/null || break; sleep 0.1; done
            daemon --remove-everything; echo "mounts $(grep -c $T /proc/mounts)"; ip netns del $NS; tail -3 $T/log; rm -rf $T
            """)
        for line in [
            "web 3 client 1", "names 1 3 3 web.front. aaaa:", "vip hello", "published hello", "orphaned hello", "web 3",
            "same pids", "tasks []", "left 0 []", "mounts 0",
        ] {
            #expect(output.contains(line + "\n"), "\(line) is missing in:\n\(output)")
        }
    }
}
