"""Decides which findings count, and puts them into words."""

import re
from dataclasses import dataclass
from datetime import date, datetime, timedelta, timezone
from os import environ
from pathlib import Path

SEVERITIES: list[str] = ["UNKNOWN", "LOW", "MEDIUM", "HIGH", "CRITICAL"]
STALE_AFTER: timedelta = timedelta(days=3)


@dataclass(frozen=True)
class Finding:
    id: str
    severity: str
    package: str
    version: str
    # Empty while there is no fix.
    fixed_version: str

    def __str__(self) -> str:
        fix: str = f"fixed in {self.fixed_version}" if self.fixed_version else "no fix yet"
        return f"{self.id} ({self.severity}) in {self.package} {self.version}, {fix}"


class Rules:
    def __init__(self, severity: str, exceptions: str) -> None:
        if severity.upper() not in SEVERITIES:
            raise ValueError(f"SEVERITY is {severity!r}. Use one of {', '.join(SEVERITIES)}")
        self.lowest: int = SEVERITIES.index(severity.upper())
        self.last_days: dict[tuple[str, str], date] = {}
        for number, line in enumerate(exceptions.split("\n"), 1):
            words: list[str] = line.split()
            if not words or words[0].startswith("#"):
                continue
            try:
                if not re.fullmatch(r"[A-Za-z]+-[\w:.-]+ (\*|[\w.-]+) \d{4}-\d\d-\d\d", " ".join(words[:3])):
                    raise ValueError("it needs a vulnerability, a stack or *, and a last day")
                key: tuple[str, str] = (words[0].upper(), words[1])
                self.last_days[key] = max(date.fromisoformat(words[2]), self.last_days.get(key, date.min))
            except ValueError as error:
                example: str = "CVE-2027-12345 shop 2027-03-31 REASON"
                raise ValueError(f"exceptions.txt, line {number}: {error}. Write it as: {example}") from None

    @classmethod
    def load(cls) -> "Rules":
        """Ends the program if they are wrong, so that the deployment fails and is rolled back."""
        try:
            return cls(environ["SEVERITY"], Path("/exceptions").read_text("utf-8-sig", errors="replace"))
        except ValueError as error:
            raise SystemExit(str(error)) from None

    def severe(self, findings: list[Finding]) -> list[Finding]:
        """The worst come first."""
        kept: list[Finding] = [each for each in findings if SEVERITIES.index(each.severity) >= self.lowest]
        return sorted(kept, key=lambda each: (not each.fixed_version, -SEVERITIES.index(each.severity), str(each)))

    def last_day(self, finding: Finding, stack: str) -> date:
        return max(self.last_days.get((finding.id.upper(), scope), date.min) for scope in (stack, "*"))

    def is_excepted(self, finding: Finding, stack: str) -> bool:
        return self.last_day(finding, stack) >= datetime.now(timezone.utc).date()

    def counts(self, finding: Finding, stack: str) -> bool:
        """Without a fix, no build could pass: most distributions always have some such findings."""
        return bool(finding.fixed_version) and not self.is_excepted(finding, stack)

    def describe(self, finding: Finding, stack: str) -> str:
        day: date = self.last_day(finding, stack)
        if day == date.min:
            return str(finding)
        return f"{finding}, {'excepted until' if self.is_excepted(finding, stack) else 'exception ended on'} {day}"


def staleness(updated: datetime) -> list[str]:
    if datetime.now(timezone.utc) - updated <= STALE_AFTER:
        return []
    return [f"the database is from {updated.date()} and lacks newer vulnerabilities: see the log of scanner_server"]
