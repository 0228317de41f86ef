"""browser.py LINK ROUNDS TASKS: how soon each view is usable, and how soon it shows a change. Run by browser.sh.

All times are taken in the page, and end once the browser has painted the frame that has the result.
"""

import re
import statistics
import sys
import time

from chromium import Chromium, wait

# The parameters and queries of the routes that need one. The views of a task get the one that runs.
PARAMETERS = {"stack": "big", "service": "big_full0", "volume": "big_data", "node": "node1"}
QUERIES = {"deploy": "?stack=big", "logs": "?service=big_db"}
# The text that shows the size of the service "big_full0" in each view.
SIZES = {
    "overview": "[data-card=attention]",
    "services": "[data-service=big_full0]",
    "service": "[data-replicas]",
}

# Runs before the page's own scripts. performance.now() counts from the start of the navigation.
PROBE = """
window.whenPainted = (isShown) => new Promise((resolve) => {
  const check = () => (isShown() ? setTimeout(() => resolve(performance.now())) : requestAnimationFrame(check));
  requestAnimationFrame(check);
});
window.isUsable = () => document.body?.matches("[data-view][data-connection=live]")
  && !document.querySelector("main .loading, [data-terminal=connecting]");
window.usableAt = whenPainted(isUsable);
"""
FOLLOW_LINK = """
await usableAt;
const startedAt = performance.now();
delete document.body.dataset.view;
location.hash = arguments[0];
return (await whenPainted(isUsable)) - startedAt;
"""
RUNNING_TASK = """
const { tasks } = (await import("/store.js")).store;
return tasks.size > arguments[0] && [...tasks.values()].find((task) => task.State === "running")?.ID;
"""
SCALE = """
const { get, post } = await import("/api.js");
const { Spec, Version } = await get("/services/big_full0");
const size = ++Spec.Mode.Replicated.Replicas;
const pattern = new RegExp(`(0/|0 of )${size.toLocaleString("en-US").replace(",", ",?")}`);
const sentAt = performance.now();
const shown = whenPainted(() => pattern.test(document.querySelector(arguments[0]).textContent));
await post("/services/big_full0/update", Spec, { query: { version: Version.Index } });
return (await shown) - sentAt;
"""


def report(name: str, samples: list[float], target: int) -> None:
    median = statistics.median(samples)
    verdict = "met" if median <= target else "MISSED"
    print(f"{name:<36}{median:>8.0f}{max(samples):>8.0f}{target:>8}  {verdict}")


def load(browser: Chromium, site: str, address: str) -> None:
    browser.open(f"{site}icon.svg")
    browser.devtools("Network.clearBrowserCache")
    browser.open(site + address)


def main() -> None:
    link, rounds = sys.argv[1], int(sys.argv[2])
    site = link.split("#")[0]
    with Chromium() as browser:
        browser.devtools("Page.addScriptToEvaluateOnNewDocument", source=PROBE)
        browser.open(link)
        browser.see("body[data-view=overview]")
        task = wait("the tasks", lambda: browser.run(RUNNING_TASK, int(sys.argv[3])))
        services, tasks = browser.run(
            "const { store } = await import('/store.js'); return [store.services.size, store.tasks.size]"
        )
        print(f"{services} services and {tasks} tasks in one stack. One task runs, and the others are pending.")
        print("A load starts with an empty cache, and ends when no part of the view is loading.")
        print("A link is followed in an open dashboard that has shown no view yet.")
        print("A change is timed from the request that scales a service.")
        print(f"{'ms':<36}{'p50':>8}{'max':>8}{'target':>8}")
        for route in browser.run("return (await import('/routes.js')).routes"):
            view = route["name"]
            address = "#" + re.sub(r":\w+", PARAMETERS.get(view, task), route["path"]) + QUERIES.get(view, "")
            loads, links = [], []
            for _ in range(rounds):
                load(browser, site, "#/no-view")
                links.append(browser.run(FOLLOW_LINK, address))
                load(browser, site, address)
                loads.append(browser.run("return usableAt"))
                errors = browser.texts("main .error-state, [data-card=missing], [data-terminal=failed]")
                assert not errors, (view, errors)
            report(f"{view}: usable after a load", loads, 500)
            report(f"{view}: usable after a link", links, 500)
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
