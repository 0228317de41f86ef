"""Runs one trial on a fresh cluster and prints what it found. Called by Scripts/trials."""
import argparse, concurrent.futures, os, subprocess, sys, traceback
import deaths, endurance, failover, followers, lossless, outages, security, speed, volume_moves, volume_speed, wide
import chaos, year
from ground import Ground, Late, Refused
from report import Report

# name: (function, nodes, managers, rounds by default, what it shows)
TRIALS = {
    "ordinary-faults": (outages.ordinary_faults, 4, 3, 50, "blips, freezes, daemon restarts, upgrades (RELEASED_BIN), a reboot"),
    "leader-death": (deaths.leader_death, 5, 3, 20, "the leader's node dies"),
    "worker-death": (deaths.worker_death, 5, 3, 20, "a worker dies"),
    "worker-cut": (deaths.worker_cut, 5, 3, 20, "a worker is partitioned for 60 s (--seconds)"),
    "leader-pause": (deaths.leader_pause, 5, 3, 20, "the leader's daemon is paused for 20 s (--seconds)"),
    "managers-down": (deaths.managers_down, 5, 3, 20, "all managers stop for 90 s (--seconds); even rounds move them"),
    "load": (deaths.load, 5, 3, 1, "300 requests/s through each node's port during the first four trials"),
    "rolling-kill": (endurance.rolling_kill, 5, 3, 1, "kill -9 of daemons in turn for 600 s (--seconds) under writes"),
    "chaos": (chaos.chaos, 4, 3, 22, "kills, freezes, cuts, full disks and power losses (--seed) under writes"),
    "lossless": (lossless.rolling_updates, 3, 3, 100, "rolling updates, with 2,000 requests for each; none may fail"),
    "quorum-loss": (endurance.quorum_loss, 5, 3, 1, "two of three managers are lost for good; force-new-cluster"),
    "volume-moves": (volume_moves.moves, 3, 3, 20, "PostgreSQL moves under writes and random kills (--seed); then SQLite"),
    "volume-speed": (volume_speed.speed, 3, 3, 3, "moves and backups beside bare rsync and restic (BENCH_VOLUME_MB)"),
    "failover": (failover.failover, 5, 3, 20, "postgres-ha loses its primary, is updated and drained; beside HAProxy"),
    "sealing": (security.sealing, 5, 3, 1, "searches LAN traffic and data directories for unencrypted secrets"),
    "bad-join": (security.bad_join, 3, 1, 1, "joins, demotions and promotions that must fail with a clear error"),
    "spread-of-change": (speed.spread_of_change, 5, 3, 20, "time until a new task is in every node's DNS and balancer"),
    "start-100": (speed.start_100, 3, 3, 5, "100 tasks over three nodes"),
    "wide": (wide.wide, 30, 3, 1, "30 nodes (--nodes): joins, idle cost, an update, and the loss of several"),
    "year": (year.year, 5, 3, 1000, "deployments, replaced nodes and clock jumps of a year; nothing may keep growing"),
    "log-followers": (followers.log_followers, 3, 3, 3, "1,000 followers of logs, and creations meanwhile"),
    "etcd": (speed.etcd, 3, 3, 5, "committed small writes, 1 and 64 clients, beside etcd 3.4 with three members"),
}


def play(options):
    """The report of all rounds on one fresh cluster."""
    function, nodes, managers, _, _ = TRIALS[options.name]
    nodes = options.nodes = options.nodes or nodes
    if function is wide.wide:
        nodes = managers        # it measures the joins of the others
    report = Report(options.name)
    try:
        with Ground(options.engine, nodes, min(managers, nodes)) as ground:
            try:
                report.note(ground.versions())
                function(report, ground, options)
            finally:
                ground.keep_logs()
                ground.kept = options.keep
    except (Late, Refused, OSError, subprocess.TimeoutExpired) as error:
        traceback.print_exc()
        report.fault(f"the trial did not end: {error}")
    except KeyboardInterrupt:
        report.fault("the trial was interrupted")
    return report


def play_lane(options, lane):
    """In a process of its own: the report of one lane's share of the rounds."""
    for variable in "CLUSTER_NAME", "CLUSTER_DIR":
        os.environ[variable] += f"-lane{lane}"
    options.count = len(range(lane - 1, options.count, options.lanes))
    return play(options)


def play_side_by_side(options):
    """One report of all lanes."""
    report = Report(f"{options.name}, {options.lanes} clusters side by side")
    with concurrent.futures.ProcessPoolExecutor(options.lanes, max_tasks_per_child=1) as pool:
        lanes = {lane: pool.submit(play_lane, options, lane) for lane in range(1, options.lanes + 1)}
        for lane, outcome in lanes.items():
            report.add(outcome.result(), f"lane {lane}")
    return report


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="Scripts/trials", description="Black-box trials of a cluster.",
                                     formatter_class=argparse.RawDescriptionHelpFormatter,
                                     epilog="NAME, its default number of rounds, and what it tests:\n" + "\n".join(
                                         f"  {n:<17}{t[3]:>4}  {t[4]}" for n, t in TRIALS.items()))
    parser.add_argument("name", choices=list(TRIALS), metavar="NAME")
    parser.add_argument("--count", type=int, help="number of rounds")
    parser.add_argument("--lanes", type=int, default=1,
                        help="clusters that run rounds in parallel; they share the cores, which skews timings")
    parser.add_argument("--check", action="store_true", help="fail if a target is missed")
    parser.add_argument("--seconds", type=float, help="duration of the fault")
    parser.add_argument("--rate", type=float, default=0, help="requests a second meanwhile, summed over all nodes' ports")
    parser.add_argument("--moved", action="store_true", help="managers-down, one round: restart at other addresses")
    parser.add_argument("--engine", choices=["ours", "docker"], default="ours", help="docker: against Docker Swarm")
    parser.add_argument("--seed", type=int, help="chaos, volume-moves: repeat the choices of an earlier run")
    parser.add_argument("--keep", action="store_true", help="keep the cluster afterwards")
    parser.add_argument("--nodes", type=int, help="number of nodes")
    wide.add_options(parser)
    options = parser.parse_args()
    if options.name == "wide":
        wide.prepare(parser, options)
    if options.name == "chaos":
        chaos.prepare(parser, options)
    if options.name == "year":
        year.prepare(parser, options)
    options.count = options.count or TRIALS[options.name][3]
    if not 1 <= options.lanes <= options.count:
        parser.error(f"--lanes wants a number from 1 to that of the rounds, {options.count}")
    report = play(options) if options.lanes == 1 else play_side_by_side(options)
    report.show(options.engine, os.environ.get("SWARM_BIN", ""))
    sys.exit(1 if report.faults or (options.check and report.failed) else 0)
