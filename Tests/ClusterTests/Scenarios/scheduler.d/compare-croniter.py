"""compare-croniter.py SOCKET COUNT: compares the daemon's schedules with croniter's, over generated expressions.

croniter does the calendar, on the wall clock. Python's zoneinfo turns its times into instants by the manual's rules for
daylight saving, which are not croniter's.
"""

import http.client
import json
import random
import socket
import sys
from datetime import datetime, timedelta, timezone
from urllib.parse import urlencode
from zoneinfo import ZoneInfo

from croniter import CroniterBadDateError, croniter

ZONES = ["UTC", "Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "Africa/Casablanca", "America/Santiago"]
ZONES += ["Asia/Kathmandu", "Europe/Dublin", "America/Nuuk"]
MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"]
DAYS = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"]
INSTANTS = 12
chance = random.Random(1)


def field(low, high, any_share, names=None):
    def text(value):
        return names[value - low] if names and chance.random() < 0.4 else str(value)

    def item():
        # croniter reads a list of all values as `*`, so lists stay short of that.
        first = chance.randint(low, high - 2)
        last = chance.randint(first + 1, min(high, first + (high - low) // 3))
        return chance.choice([text(first), text(last), f"{text(first)}-{text(last)}", f"{first}-{last}/2"])

    if chance.random() < any_share:
        return "*"
    if chance.random() < 0.2:
        return f"*/{chance.randint(2, (high - low) // 2)}"
    return ",".join(item() for _ in range(chance.randint(1, 2)))


def instants(wall, zone, is_fixed):
    both = sorted({int(wall.replace(tzinfo=zone, fold=fold).timestamp()) for fold in (0, 1)})
    real = [time for time in both if datetime.fromtimestamp(time, zone).replace(tzinfo=None) == wall]
    if real or not is_fixed:
        return real[:1] if is_fixed else real
    return instants(wall + timedelta(minutes=1), zone, is_fixed)


def expected(fields, zone, start):
    is_fixed = not any(text.startswith("*") for text in fields[:2])
    times = croniter(" ".join(fields), datetime.fromtimestamp(start, zone).replace(tzinfo=None) - timedelta(hours=2))
    found, end = set(), None
    while (wall := times.get_next(datetime)) and (end is None or wall < end):
        found.update(time for time in instants(wall, zone, is_fixed) if time > start)
        if end is None and len(found) >= INSTANTS:
            end = wall + timedelta(hours=2)
    return sorted(found)[:INSTANTS]


def start_time(zone):
    """Mostly in the hours before a change of the clock."""
    time = chance.randint(1_800_000_000, 2_400_000_000)
    offset = datetime.fromtimestamp(time, zone).utcoffset()
    for later in range(time, time + 300 * 86400 * (chance.random() < 0.7), 21600):
        if datetime.fromtimestamp(later, zone).utcoffset() != offset:
            return later - 21600 - chance.randint(0, 3600)
    return time


def main():
    connection = http.client.HTTPConnection("engine")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.settimeout(30)
    connection.sock.connect(sys.argv[1])
    for _ in range(int(sys.argv[2])):
        fields = [field(0, 59, 0.1), field(0, chance.choice([6, 23]), 0.2), field(1, 31, 0.6)]
        fields += [field(1, 12, 0.7, MONTHS), field(0, 6, 0.6, DAYS)]
        zone = ZoneInfo(chance.choice(ZONES))
        start = start_time(zone)
        after = datetime.fromtimestamp(start, timezone.utc).isoformat()
        query = {"schedule": " ".join(fields), "timezone": zone.key, "after": after, "count": INSTANTS}
        connection.request("GET", "/swarmd/schedule?" + urlencode(query))
        answer = json.load(connection.getresponse())
        ours = [int(datetime.fromisoformat(text).timestamp()) for text in answer.get("Next", [])]
        try:
            theirs = expected(fields, zone, start)
        except CroniterBadDateError:
            theirs = []
        if ours != theirs:
            sys.exit(f"{query}: the daemon answers {answer}, which is {ours}; expected {theirs}")
    print(f"{sys.argv[2]} schedules agree with croniter")


main()
