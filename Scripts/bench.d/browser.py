"""browser.py LINK ROUNDS: how soon the dashboard is usable, and how soon it shows a change. Run by browser.sh.

Both times are taken in the page, and end once the browser has painted the frame that has the result.
"""

import statistics
import sys
import time

from chromium import Chromium

VIEWS = {"overview": "#/", "services": "#/services", "nodes": "#/nodes", "service": "#/services/full0"}
# The text that shows the size of the service "full0" in each view.
SIZES = {
    "overview": "[data-card=attention]",
    "services": "[data-service=full0]",
    "service": "[data-replicas]",
}

# Runs before the page's own scripts. performance.now() counts from the start of the navigation.
PROBE = """
window.whenPainted = (isShown) => new Promise((resolve) => {
  const check = () => (isShown() ? setTimeout(() => resolve(performance.now())) : requestAnimationFrame(check));
  requestAnimationFrame(check);
});
window.usableAt = whenPainted(() => document.body?.matches("[data-view][data-connection=live]"));
"""
SCALE = """
const { get, post } = await import("/api.js");
const { Spec, Version } = await get("/services/full0");
const size = ++Spec.Mode.Replicated.Replicas;
const pattern = new RegExp(`(0/|0 of )${size.toLocaleString("en-US").replace(",", ",?")}`);
const sentAt = performance.now();
const shown = whenPainted(() => pattern.test(document.querySelector(arguments[0]).textContent));
await post("/services/full0/update", Spec, { query: { version: Version.Index } });
return (await shown) - sentAt;
"""


def report(name: str, samples: list[float], target: int) -> None:
    median = statistics.median(samples)
    verdict = "met" if median <= target else "MISSED"
    print(f"{name:<36}{median:>8.0f}{max(samples):>8.0f}{target:>8}  {verdict}")


def main() -> None:
    link, rounds = sys.argv[1], int(sys.argv[2])
    site = link.split("#")[0]
    with Chromium() as browser:
        browser.devtools("Page.addScriptToEvaluateOnNewDocument", source=PROBE)
        browser.open(link)
        browser.see("body[data-view=overview]")
        services, tasks = browser.run(
            "const { store } = await import('/store.js'); return [store.services.size, store.tasks.size]"
        )
        print(f"{services} services and {tasks} tasks. The tasks are pending, so no container uses the machine.")
        print("A load starts with an empty cache. A change is timed from the request that scales a service.")
        print(f"{'ms':<36}{'p50':>8}{'max':>8}{'target':>8}")
        for view, address in VIEWS.items():
            loads = []
            for _ in range(rounds):
                browser.open(f"{site}icon.svg")
                browser.devtools("Network.clearBrowserCache")
                browser.open(site + address)
                loads.append(browser.run("return usableAt"))
            report(f"{view}: usable", loads, 1000)
            if view not in SIZES:
                continue
            changes = []
            for _ in range(rounds):
                # The manager merges changes that follow each other closely.
                time.sleep(0.5)
                changes.append(browser.run(SCALE, SIZES[view]))
            report(f"{view}: shows a change", changes, 500)


if __name__ == "__main__":
    main()
