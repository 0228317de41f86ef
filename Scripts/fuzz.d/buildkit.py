#!/usr/bin/python3
"""Plays BuildKit clients that make mistakes or disappear, and looks for crashes, hangs, stray files and leaks.

  Scripts/fuzz buildkit [SECONDS [SEED]]     valid builds, then SECONDS (600) of new cases
  Scripts/fuzz buildkit --replay CASE...     only these, as a finding names them

The node and the checks between rounds are those of api.py. A case repeats its choices, but not the daemon's timing.
The first round lasts until a caller has been refused the session of another, which takes 30 s.
"""

import collections
import concurrent.futures
import os
import random
import sys
import time

import api
from buildkit_client import ANSWERED, ESCAPE, Client, exceptions


class Fuzz(api.Fuzz):
    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self.outside = self.daemon.dir / "outside"
        self.jobs = self.daemon.dir / "data/builds/jobs"
        self.latest: collections.deque[str] = collections.deque(maxlen=3 * api.WORKERS)

    def play(self, name: str) -> None:
        self.latest.append(name)
        try:
            client = Client(self.daemon.path, name, str(self.outside))
            try:
                client.open_session()
                client.build()
            except exceptions.ProtocolError:
                # After a fault, the two ends may disagree about the connection's state.
                if client.fault in ANSWERED:
                    raise
            finally:
                client.leave()
            outcome = client.outcome()
            self.outcomes[client.fault] += 1
            self.failures[api.shape(outcome)[:100]] += 1
            is_valid = client.fault == "none" and client.dockerfile != "login"
            if is_valid and outcome != "built" or client.fault in ANSWERED and outcome == "unanswered":
                self.found(f"a build with the fault '{client.fault}' ended with: {outcome}", name, None)
        except (OSError, exceptions.ProtocolError) as error:
            self.found(f"the conversation broke off: {error!r}", name, None)
        if self.daemon.alive() != self.daemon.life:
            self.dead.set()

    def work(self, deadline: float) -> None:
        while time.monotonic() < deadline and not self.dead.is_set():
            with self.lock:
                self.index += 1
                name = f"{self.seed}-{self.index}"
            self.play(name)

    def revive(self) -> None:
        log = self.daemon.new_log()
        trap = api.TRAP.search(log)
        self.found("the daemon died: " + log[trap.start() if trap else -1500 :][:4000], " ".join(self.latest), None)
        self.restart()

    def build_validly(self) -> None:
        """Shows that the cases start from conversations that work, and that these reach each of the session's calls."""
        dockerfiles = {"DiffCopy": "copy", "Pull": "copy", "GetSecret": "secret", "Credentials": "login"}
        for call, dockerfile in dockerfiles.items():
            client = Client(self.daemon.path, call, fault="none")
            client.dockerfile, client.uploads, client.is_nested = dockerfile, call == "Pull", call == "GetSecret"
            client.open_session()
            client.build()
            client.leave()
            if call not in client.asked or (client.outcome() == "built") == (dockerfile == "login"):
                self.found(f"a valid build called {client.asked} and ended with: {client.outcome()}", call, None)

    def borrow_session(self) -> None:
        """Two tokens with the same rights name one session. Only the one that opened it may build with it."""
        tokens = [self.daemon.must("POST", "/swarmd/tokens", {"Name": name, "Role": "admin"}) for name in ("a", "b")]
        owner, other = (Client(self.daemon.path, "shared", fault="none", token=token["Token"]) for token in tokens)
        owner.dockerfile, owner.is_nested = "copy", False
        owner.open_session()
        # The other caller serves the session meanwhile, so that a daemon that uses it is noticed at once.
        other.session, other.is_nested = owner.session, False
        other.links |= {link: peer for link, peer in owner.links.items() if peer is owner.session}
        other.build()
        owner.build()
        # The daemon checks a session's health when it opens.
        has_borrowed = bool(set(other.asked) - {"Check"})
        if has_borrowed or "session did not reach" not in other.outcome() or owner.outcome() != "built":
            self.found(f"a session's owner got '{owner.outcome()}', and another '{other.outcome()}'", "shared", None)
        for link in owner.links | other.links:
            link.close()

    def outside_state(self) -> list[object]:
        changes = [(path.name, path.lstat().st_ctime_ns) for path in [self.outside, *self.outside.iterdir()]]
        return [*changes, *(folder for folder in self.jobs.parents if os.path.lexists(folder / ESCAPE))]

    def fuzz(self, seconds: int, replayed: list[str]) -> None:
        self.outside.mkdir()
        (self.outside / "kept").write_text("FROM scratch\n")
        untouched = self.outside_state()
        self.build_validly()
        if not self.jobs.is_dir():
            raise SystemExit(f"fuzz: the builds have not used {self.jobs}")
        start = self.check(None)
        print(f"fuzz: seed {self.seed}, at the start {start}", flush=True)
        end = time.monotonic() + seconds
        with concurrent.futures.ThreadPoolExecutor(api.WORKERS) as pool:
            beside = [pool.submit(self.play, name) for name in replayed] or [pool.submit(self.borrow_session)]
            while beside or time.monotonic() < end:
                self.round(min(api.CHECK_SECONDS, end - time.monotonic()))
                while beside:
                    if error := beside.pop().exception():
                        self.found(f"the check beside the first round failed: {error!r}", "shared", None)
                name = f"{self.seed} before {self.index}"
                deadline = time.monotonic() + api.SETTLE_SECONDS
                while (left := list(self.jobs.glob("*"))) and time.monotonic() < deadline:
                    time.sleep(0.1)
                if left:
                    self.found(f"{len(left)} folders of jobs are left", name, None)
                if (state := self.outside_state()) != untouched:
                    self.found(f"a build has changed files outside its folder: {state}", name, None)
                print(f"fuzz: {self.index} cases, {self.check(start)}", flush=True)


def main(arguments: list[str]) -> int:
    if {"-h", "--help"} & set(arguments):
        print(__doc__)
        return 0
    replayed = arguments[1:] if arguments[:1] == ["--replay"] else []
    numbers = [0, 0] if replayed else [int(word) for word in arguments]
    fuzz = Fuzz(numbers[1] if len(numbers) > 1 else random.randrange(1 << 32))
    try:
        fuzz.daemon.up()
        fuzz.fuzz(numbers[0] if numbers else 600, replayed)
    finally:
        fuzz.daemon.down()
    for outcome, count in fuzz.failures.most_common(25):
        print(f"  {count:5} x {outcome!r}")
    print(f"fuzz: seed {fuzz.seed}, cases by fault {dict(fuzz.outcomes)}, {len(fuzz.findings)} kinds of findings")
    return 1 if fuzz.findings else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
