"""Counts elections, and the times that the managers called a living node unresponsive or down."""

import collections
import datetime
import re
from pathlib import Path

from event_stream import EventStream
from ground import Ground
from report import Report

ELECTED = re.compile(r'^time="?([^" ]+).*(?:event=leader\.elected.* term=|became leader at term )(\d+)', re.MULTILINE)


def elections(ground: Ground) -> dict[int, float]:
    """For each term with a leader, when a manager first logged it, in seconds since 1970."""
    terms: dict[int, float] = {}
    for node in ground.managers:
        for text, term in ELECTED.findall(Path(f"{ground.folder}/n{node}/log").read_text(errors="replace")):
            logged = datetime.datetime.fromisoformat(text).timestamp()
            terms[int(term)] = min(logged, terms.get(int(term), logged))
    return terms


class Alarms:
    def __init__(self, ground: Ground) -> None:
        self.ground = ground
        self.streams = {node: EventStream(ground, node, type="node") for node in ground.managers}
        self.reported: collections.Counter[str] = collections.Counter()
        self.terms = len(elections(ground))

    def is_alarm(self, change: dict[str, str]) -> bool:
        if change.get("reachability.new") == "unreachable":
            return True
        # A new leader of Docker's calls every node unknown until it has registered again.
        if self.ground.engine == "docker":
            return change.get("state.new") == "down"
        return change.get("state.old") == "ready"

    def check(self, report: Report, phase: str, expected_elections: int, excused: int | None = None) -> None:
        """Reports what happened since the last check. Alarms about the node `excused` are true ones."""
        living = {f"node{node}" for node in self.ground.alive}
        seen: collections.Counter[str] = collections.Counter()
        for node, stream in self.streams.items():
            changes = [event["Actor"]["Attributes"] for event in stream.events]
            # Every manager reports the same changes, so the highest count stands.
            seen |= collections.Counter(c["name"] for c in changes if c.get("name") in living and self.is_alarm(c))
            if node in self.ground.alive and not stream.reader.is_alive():
                report.fault(f"{phase}: node {node} has stopped sending events")
        alarms, elected = seen - self.reported, len(elections(self.ground)) - self.terms
        self.reported, self.terms = seen, self.terms + elected
        del alarms[f"node{excused}"]
        report.note(f"{phase}: false alarms {alarms.total()}, elections {elected}")
        if alarms:
            report.fault(f"{phase}: false alarms about {dict(alarms)}")
        if elected > expected_elections:
            report.fault(f"{phase}: {elected} elections instead of {expected_elections}")
