"""The dashboard as its users see it. The tests share one browser and three services, and run in the order below."""

import http.server
import itertools
import json
import sys
import threading
import time
from pathlib import Path

import cluster_pages
import forms
import kept_sign_in
import terminal
from chromium import ENTER, wait
from editor import check_editor
from harness import HERE, MARKUP, ROOT, SITE, browser, check_page, cluster, ctl, go, running_task, sign_in, token
from settings import check_settings

WEB_SCRIPT = r"""
printf '%s\n' "$MARKUP"
printf '\033]0;title\007\033[2J\033[31mred\033[0m and\rplain\n'
echo "warning of slot $SLOT" >&2
echo "hello from slot $SLOT"
exec httpd -f -h /www
"""


def create(name, stack, *arguments):
    flags = ["--detach", "--no-resolve-image", "--stop-grace-period=1s", f"--label=com.docker.stack.namespace={stack}"]
    ctl("service", "create", "--name", name, *flags, *arguments)


def replicas(service):
    return json.loads(ctl("service", "inspect", service))[0]["Spec"]["Mode"]["Replicated"]["Replicas"]


class OtherSite(http.server.SimpleHTTPRequestHandler):
    """Another origin, on loopback. It serves this directory, and the page's modules for their unit tests."""

    def translate_path(self, path):
        directory = ROOT / "Sources/Server/CDashboard/Page" if path.startswith("/page/") else HERE
        return str(directory / Path(path).name)

    def log_message(self, *_):
        pass


def test_modules():
    browser.open(f"{other_site}/blank.html")
    for file in sorted(HERE.glob("*-tests.js")):
        results = browser.run("return (await import('/check.js')).runAll(arguments[0])", f"/{file.name}")
        assert results["passed"] > 0 and not results["failures"], "\n".join([file.name, *results["failures"]])


def test_sign_in():
    browser.open(SITE)
    browser.fill("input[name=token]", "swarmd_" + "0" * 64 + ENTER)
    browser.see(".sign-in [role=alert]", "not accepted")
    browser.fill("input[name=token]", token("admin") + ENTER)
    browser.see("[data-health=ok]")
    browser.click("[data-action=sign-out]")
    browser.see("body[data-view=sign-in]")
    assert browser.run("return sessionStorage.length") == 0
    sign_in("admin")
    assert "swarmd_" not in browser.command("/url")


def test_created_services_appear():
    go("#/services", "services")
    browser.see(".empty", "No services yet")
    ctl("network", "create", "--driver=overlay", "browser")
    on_worker = ["--network=browser", "--constraint=node.hostname==node4"]
    environment = ["--env=SLOT={{.Task.Slot}}", f"--env=MARKUP={MARKUP}"]
    create("shop_web", "shop", "--replicas=2", *on_worker, *environment, "busybox:latest", "sh", "-c", WEB_SCRIPT)
    loop = "seq 600; while sleep 0.5; do echo $((i += 1)) $(wget -qO- http://shop_web/); done"
    create("shop_client", "shop", "--network=browser", "--tty", "busybox:latest", "sh", "-c", loop)
    create("broken", f"{MARKUP}\n\x1b[31m", "--restart-condition=none", "busybox:latest", "<b class=injected>")
    browser.see("[data-service=shop_web]", "2/2")
    browser.see("[data-service=shop_client]", "1/1")
    browser.see("[data-service=broken]", "0/1")


def test_text_stays_text():
    go("#/services", "services")
    browser.see("h2", MARKUP)
    check_page()
    ctl("node", "update", "--label-add", f"note={MARKUP}\nsecond line", "node2")
    go("#/nodes/node2", "node")
    browser.see("main", MARKUP)
    check_page()
    ctl("node", "update", "--label-rm", "note", "node2")
    go(f"#/tasks/{ctl('service', 'ps', '--quiet', '--no-trunc', 'broken')}", "task")
    browser.see("[data-task-error]", "<b class=injected>")
    browser.see("[data-card=explanation]", "<b class=injected>")
    check_page()
    go("#/", "overview")
    browser.see("[data-card=attention]", "<b class=injected>")


def test_logs():
    go("#/logs?service=shop_web", "logs")
    wait("four lines of each task", lambda: len(browser.texts(".log-line")) == 8)
    lines = browser.texts(".log-text")
    assert lines.count(MARKUP) == 2 and lines.count("red and␍plain") == 2, lines
    assert browser.command("/title") == "Logs of shop_web · swarmd"
    assert sorted(browser.texts(".stderr .log-task")) == ["shop_web.1", "shop_web.2"]
    assert set(browser.texts(".log-node")) == {"node4"}
    check_page()
    browser.fill("input[type=search]", "HELLO from")
    wait("the matches", lambda: browser.texts(".log-text mark") == ["hello from"] * 2)
    browser.click(f"select[aria-label=Task] option[value='{running_task('shop_web', 2)}']")
    wait("one task's match", lambda: browser.texts(".log-text") == ["hello from slot 2"])

    # This service has a terminal, so its lines come without frames. It writes one for each request.
    go("#/logs?service=shop_client", "logs")
    browser.see(".log-text", "hello from busybox")
    browser.run("document.querySelector('.log-list').scrollTop = 0")
    browser.see("[data-action=resume]")
    paused = browser.texts(".log-line")
    browser.see("[data-action=resume]", "new line")
    assert browser.texts(".log-line") == paused and len(paused) == 500
    browser.click(".log-list > .button")
    wait("the earlier lines", lambda: len(browser.texts(".log-line")) > 500)
    browser.click("[data-action=resume]")
    browser.see_none("[data-action=resume]")
    assert browser.texts(".log-line")[-1] != paused[-1]


def test_log_search():
    """The match is older than the lines that the page loads, and then its task is removed."""
    script = 'echo "Needle $0"; seq 1500; exec sleep 600'
    create("haystack", "hay", "--constraint=node.hostname==node4", "busybox:latest", "sh", "-c", script, MARKUP)
    running_task("haystack", 1)
    wait("the last line", lambda: ctl("service", "logs", "--raw", "--tail=1", "haystack") == "1500")
    ctl("service", "scale", "--detach", "haystack=0")
    wait("the task's removal", lambda: not ctl("service", "ps", "--quiet", "haystack"))
    go("#/logs?service=haystack", "logs")
    browser.see(".log-text", "1500")
    browser.fill("input[type=search]", "needle <img")
    wait("the match", lambda: browser.texts(".log-text") == [f"Needle {MARKUP}"])
    assert browser.texts(".log-task") == ["haystack.1"]
    browser.fill("input[type=search]", "absent")
    browser.see(".empty", "The nodes search all stored lines")
    ctl("service", "rm", "haystack")


def test_terminal():
    terminal.check_all()


def test_map():
    go("#/map", "map")
    browser.see("[data-card=connections] tr[data-id='shop_client shop_web']", "80/tcp")
    browser.see("[data-card=alone]", "broken")
    browser.click("[data-box=shop_web]")
    browser.see("[data-box=shop_web][aria-pressed=true]")
    browser.see("[data-box=shop_client]")


def see_in_console(text):
    wait(f"{text} in the console", lambda: any(text in each["message"] for each in browser.console()))


def test_other_site_cannot_act():
    """Even a page that has the token gets no further, while the dashboard's own page does."""
    container = json.loads(ctl("inspect", running_task("shop_web", 1)))[0]["Status"]["ContainerStatus"]["ContainerID"]
    command = browser.run(
        "const { post } = await import('/api.js');"
        "return (await post(`/containers/${arguments[0]}/exec`, { Cmd: ['true'], AttachStdout: true })).Id",
        container,
    )
    attempts = (HERE / "cross-site.js").read_text() + "return attempt(...arguments)"
    check_page()
    browser.open(f"{other_site}/blank.html")
    results = browser.run(attempts, SITE, token("admin"), command)
    assert results == {"withoutToken": "blocked", "withToken": "blocked", "socket": "refused"}, results
    # The manager's response did that, not a failure to connect.
    see_in_console("ERR_BLOCKED_BY_RESPONSE")
    assert "cross-site" not in ctl("volume", "ls")
    browser.run("document.body.append(Object.assign(document.createElement('iframe'), { src: arguments[0] }))", SITE)
    see_in_console("frame-ancestors")
    sign_in("admin")
    browser.console()  # Discards the other site's remaining errors.
    results = browser.run(attempts, SITE, token("admin"), command)
    assert results == {"withoutToken": 401, "withToken": 201, "socket": "open"}, results
    ctl("volume", "rm", "cross-site")


def test_update():
    go("#/services/shop_web", "service")
    ctl("service", "update", "--detach", "--env-add=VERSION=2", "--canary-steps=25%:manual", "shop_web")
    browser.see("[data-card=deployment] [data-update=updating]", "Awaiting promotion")
    browser.see("[data-card=deployment]", "25% of new connections")
    browser.click("[data-action=promote]")
    browser.click("dialog[open] [data-action=confirm]")
    browser.see("[data-card=deployment] [data-update=completed]")


def test_scale():
    go("#/services/shop_web", "service")
    browser.click("[data-action=scale]")
    browser.fill("dialog[open] input[name=replicas]", "9")
    browser.click("dialog[open] [data-action=cancel]")
    browser.see_none("dialog")
    browser.click("[data-action=scale]")
    browser.fill("dialog[open] input[name=replicas]", "3")
    assert replicas("shop_web") == 2
    browser.click("dialog[open] [data-action=confirm]")
    browser.see("[data-replicas]", "3/3")
    assert replicas("shop_web") == 3


def test_settings():
    check_settings()


def test_errors_lead_with_their_cause():
    go(f"#/tasks/{ctl('service', 'ps', '--quiet', '--no-trunc', 'broken')}", "task")
    browser.see(".full-error", "OCI runtime create failed")
    cause = 'exec: "<b class=injected>": executable file not found in $PATH'
    assert browser.texts("[data-task-error]") == [cause]
    browser.see("[data-card=explanation]", f"Error: {cause}")
    assert cause[:20] in ctl("service", "ps", "broken")


def test_phone_menu():
    browser.devtools("Emulation.setDeviceMetricsOverride", width=320, height=640, deviceScaleFactor=1, mobile=False)
    go("#/services/shop_web", "service")
    browser.see("[data-card=settings]", "SLOT")
    labels = browser.run(
        "return [...document.querySelectorAll('.menu > *')].filter((each) => each.checkVisibility()).map((each) => {"
        "const range = new Range(); range.selectNode(each.childNodes[1]); return range.getBoundingClientRect() })"
    )
    assert len(labels) == 5 and all(b["left"] - a["right"] >= 6 for a, b in itertools.pairwise(labels)), labels
    assert browser.run("return document.documentElement.scrollWidth") <= 320
    browser.click(".menu-more")
    browser.click("dialog[open] a[href='#/volumes']")
    browser.see("body[data-view=volumes] .menu-more[aria-current]")
    browser.see_none("dialog")
    browser.devtools("Emulation.clearDeviceMetricsOverride")


def test_viewer_is_refused():
    sign_in("viewer")
    go("#/services/shop_web", "service")
    assert not browser.texts("[data-action=scale], .menu [href='#/logs'], .menu [href='#/audit']")
    go("#/access", "access")
    browser.see("[data-card=policies] [data-id=shop]")
    assert not browser.texts("[data-card=tokens], main [data-action]")
    pages = {"logs": "#/logs?service=shop_web", "terminal": f"#/tasks/{running_task('shop_web', 1)}/terminal"}
    for view, address in {**pages, "audit": "#/audit"}.items():
        go(address, view)
        browser.see("[data-card=refusal]", "your token has the role viewer")
    # The manager refuses too, if the page does not know the role.
    browser.run("(await import('/session.js')).session.caller.Role = 'admin'")
    go("#/services/shop_web", "service")
    before = replicas("shop_web")
    browser.click("[data-action=scale]")
    browser.fill("dialog[open] input[name=replicas]", "0" + ENTER)
    browser.see("dialog[open] [role=alert]", "permission denied")
    assert replicas("shop_web") == before
    for view, address in pages.items():
        go(address, view)
        browser.see("main [role=alert]", "ermission denied")
    sign_in("admin")


def test_stack_limit():
    sign_in("deployer", "--stack=shop")
    go("#/services", "services")
    assert browser.texts("[data-service] a.name") == ["shop_client", "shop_web"]
    go("#/events", "events")
    ctl("service", "update", "--detach", "--label-add=seen=no", "broken")
    ctl("service", "scale", "--detach", "shop_client=0")
    browser.see("[data-card=events] tr", "shop_clientScaledreplicas 1 → 0")
    assert "broken" not in browser.texts("main")[0]
    ctl("token", "rm", "browser-deployer")
    browser.see(".sign-in [role=alert]", "Your session has ended")
    sign_in("admin")


def test_events_and_audit():
    go("#/events", "events")
    browser.see("[data-card=events] tr", "shop_webCreated")
    browser.fill("input[type=search]", "injected")
    wait("the failed task alone", lambda: browser.texts("[data-card=events] .name") == ["broken.1"])
    check_page()
    go("#/audit", "audit")
    browser.fill("input[name=action]", "service.remove" + ENTER)
    browser.run(
        "const { request } = await import('/api.js');"
        "await request('DELETE', `/services/${encodeURIComponent(arguments[0])}`).catch(() => {})",
        "<b class=injected>\n\x1b[2J",
    )
    browser.see("[data-card=audit] tbody tr:first-child", "<b class=injected>␊␛[2J")
    assert set(browser.texts("[data-card=audit] button.link")) == {"service.remove"}
    browser.click("[data-card=audit] button.link")
    browser.see("dialog[open]", "token:browser-admin")


def create_job(name, option, *arguments):
    flags = ["--mode=replicated-job", "--restart-condition=none", f"--label=com.swarmd.cron.{option}"]
    create(name, "night", *flags, *arguments, "busybox:latest", "sh", "-c", "echo working; exit ${CODE:-0}")


def test_terminal_of_other_systems():
    """It restarts the manager, which forgets the events that the test above needs."""
    terminal.check_other_systems()


def test_jobs():
    create_job("night_dump", "schedule=@daily", "--label=com.swarmd.cron.suspend=true")
    create_job("night_load", "after=dump", "--env=CODE=3")
    create_job("night_report", "after=dump,load")
    run_now = "tr[data-job=night_dump] [data-action=run-now]"
    sign_in("viewer")
    go("#/jobs", "jobs")
    browser.see("tr[data-job=night_dump]")
    assert not browser.texts(run_now)
    sign_in("admin")
    go("#/jobs", "jobs")
    browser.see("[data-edge='night_load night_report']")
    browser.click(run_now)
    browser.click("dialog[open] [data-action=confirm]")
    browser.see(".job-box[data-job=night_load]", "Failed")
    browser.see(".job-box[data-job=night_report]", "Skipped")
    go("#/", "overview")
    browser.see("[data-card=attention]", "Run 1 of night_load has failed")
    go("#/jobs", "jobs")
    ctl("service", "update", "--detach", "--env-rm=CODE", "night_load")
    browser.click(".job-box[data-job=night_load] [data-action=retry]")
    browser.click("dialog[open] [data-action=confirm]")
    browser.see(".job-box[data-job=night_report]", "Succeeded")
    go("#/services/night_dump", "service")
    browser.see("[data-card=runs] tbody tr", "Succeeded")
    assert len(browser.texts("[data-card=runs] tbody tr")) == 1, "the retry ran the parent again"
    browser.click("[data-card=runs] tbody a")
    browser.see(".log-text", "working")


def test_alert_run_is_cancelled():
    flags = ["--mode=replicated-job", "--label=com.swarmd.cron.alerts=true"]
    create("respond", "night", *flags, "busybox:latest", "sleep", "999")
    go("#/jobs", "jobs")
    browser.see("tr[data-job=respond]", "on alerts")
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    alert = {"status": "firing", "labels": {"alertname": "DiskFull"}, "startsAt": now, "fingerprint": "1" * 16}
    send = "await (await import('/api.js')).post('/swarmd/services/respond/alert', arguments[0])"
    browser.run(send, {"version": "4", "alerts": [alert]})
    go("#/services/respond", "service")
    browser.see("[data-card=runs] tbody tr", "Alert: DiskFull")
    browser.click("[data-action=cancel-run]")
    browser.click("dialog[open] [data-action=confirm]")
    browser.see("[data-card=runs] tr:has([data-action=retry])", "Cancelled")


def test_autoscaling():
    labels = [f"--label=com.swarmd.autoscale.{option}" for option in ("max=2", "cpu=50%", "interval=1s")]
    busy = ["busybox:latest", "sh", "-c", "while :; do :; done"]
    create("busy", "load", *labels, "--reserve-cpu=0.01", "--limit-cpu=0.05", *busy)
    go("#/scaling", "scaling")
    browser.see("[data-card=decisions] tr", "busyScaled up from 1 to 2CPU was")
    go("#/services/busy", "service")
    browser.see("[data-card=autoscaling]", "for a target of 50%")
    go("#/events", "events")
    browser.see("[data-card=events] tr", "busyAutoscaled")
    ctl("service", "rm", "busy")


def test_editor():
    check_editor()


def test_access():
    cluster_pages.check_tokens()
    cluster_pages.check_policy()


def test_hosts_networks_and_disks():
    cluster_pages.check_lists()


def test_forms():
    forms.check_all()


def test_kept_sign_in():
    kept_sign_in.check_all()


def test_node_loss():
    cluster_pages.move_volume_to("node4")
    go("#/nodes", "nodes")
    browser.see("[data-node=node4][data-state=ready] [data-task]")
    cluster("kill", "4")
    browser.see("[data-node=node4][data-state=down]")
    go("#/", "overview")
    browser.see("[data-card=attention]", "node4 is down")
    browser.see("[data-card=attention]", "shop_web is down")
    go("#/events?problems=1", "events")
    browser.see("[data-card=events] tr", "node4Went down")
    go("#/logs?service=shop_web&q=hello", "logs")
    browser.see("main .notice", "no answer from node4")
    cluster_pages.recover_volume_from("node4")


tests = {name.removeprefix("test_"): test for name, test in list(globals().items()) if name.startswith("test_")}
chosen = ["sign_in", "created_services_appear", *sys.argv[1:]] if sys.argv[1:] else tests
server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), OtherSite)
threading.Thread(target=server.serve_forever, daemon=True).start()
other_site = f"http://127.0.0.1:{server.server_port}"
with browser:
    for name in chosen:
        started = time.monotonic()
        try:
            tests[name]()
            check_page()
        except Exception:
            print(f"{name} failed. The page:", browser.run("return document.body.innerText.slice(-1500)"), sep="\n")
            print("The console:", browser.console()[-5:])
            raise
        print(f"{name}: {time.monotonic() - started:.1f} s")
