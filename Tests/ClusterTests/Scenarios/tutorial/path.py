"""path.py LINK WORK HOME follows "Getting started" from the link that signs in. Each step needs those before.

The command line only checks results, and runs the join command that the page shows.
"""

import base64
import json
import os
import queue
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from chromium import ENTER, ESCAPE, wait
from harness import browser, ctl, run_steps
from keyboard import edit, fill, press, reach, replace, value

LINK, WORK, HOME = sys.argv[1], Path(sys.argv[2]), Path(sys.argv[3])
FILE, HOST, OUTSIDE = "stack.yml", "app.example.com", "198.18.0.200"
passwords = {}
alerts = queue.Queue()


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self):
        for alert in json.loads(self.rfile.read(int(self.headers["Content-Length"])))["alerts"]:
            alerts.put(alert)
        self.send_response(200)
        self.end_headers()


def picture(name):
    if folder := os.environ.get("SCREENSHOTS"):
        Path(folder, f"{name}.png").write_bytes(base64.b64decode(browser.command("/screenshot")))


def application(path, *options, server="198.18.0.11"):
    """Calls Miniflux as its admin. curl trusts only the test's certificate authority."""
    login = f"admin:{passwords['app_admin_password']}"
    command = ["curl", "-q", "-fsS", "--cacert", WORK / "root.pem", "--connect-to", f"::{server}:", "--user", login]
    command += [*options, f"https://{HOST}{path}"]
    result = subprocess.run(command, capture_output=True, text=True, timeout=30)
    return result.returncode == 0 and json.loads(result.stdout)


def has_category():
    return "First hour" in [each["title"] for each in application("/v1/categories") or []]


def overview():
    """The link's name also counts what needs attention."""
    browser.click("nav.menu a[href='#/']")


def begin(step):
    overview()
    browser.click(f"[data-step={step}][data-done=false] .button")


def see_done(step):
    overview()
    browser.see(f"[data-step={step}][data-done=true]")


def deploy():
    press("Deploy")
    badge = "[data-card=progress] .badge:not(.busy)"
    browser.see(badge, "Deployment")
    assert browser.texts(badge) == ["Deployment succeeded"]


def step_sign_in():
    browser.open(LINK)
    browser.see("[data-card=first-steps]", "0 of 7 done")
    picture("first-steps")
    reach("Stay signed in")
    browser.type(" ")


def step_edge():
    begin("edge")
    press("Another certificate authority or image")
    fill("ACME directory: a URL, letsencrypt, staging or none", f"https://{OUTSIDE}:14000/dir")
    fill("Root certificates of a private ACME server, in PEM", (WORK / "pebble.pem").read_text())
    picture("edge")
    press("Enable")
    browser.see_none("dialog[open]")
    see_done("edge")
    # The manager has imported Traefik's image, so its tag needs no registry.
    browser.see_none(".toast.warn")


def step_target():
    begin("target")
    fill("Name", "bucket")
    fill("Repository", f"s3:http://{OUTSIDE}:8333/backups")
    fill("Access key ID", "key")
    fill("Secret access key", "secret")
    press("Generate")
    picture("target")
    press("Add")
    browser.see_none("dialog[open]")
    see_done("target")
    assert (WORK / "s3/backups/config").exists()


def step_application():
    begin("deploy")
    fill("DOMAIN", HOST + ENTER)
    for name in "app_db_password", "app_admin_password":
        picture("editor")
        press(f"Create secret {name}", "Generate")
        reach("Value")
        passwords[name] = value()
        press("Create")
        browser.see_none("dialog[open]")
    press("Review the plan")
    browser.see("dialog .plan li", "Createservice app_web")
    picture("plan")
    deploy()
    picture("deployed")
    see_done("deploy")
    wait("the application on HTTPS", lambda: application("/v1/me"))
    assert application("/v1/categories", "--data", '{"title": "First hour"}')


def step_backup():
    begin("backup")
    press("Back up")
    browser.see("dialog .equivalent", "swarmctl volume backup")
    press("Back up")
    browser.see("[data-card=operation]", "Backed up app_data")
    press("Verify")
    browser.see("dialog .equivalent", "swarmctl volume verify")
    press("Verify")
    browser.see("[data-card=operation]", "Verified")
    picture("verified")
    see_done("backup")


def scale(service, replicas):
    press("Services", service, "Scale")
    fill("Replicas", f"{replicas}{ENTER}")
    browser.see_none("dialog[open]")


def step_alert():
    threading.Thread(target=HTTPServer((OUTSIDE, 8090), Webhook).serve_forever, daemon=True).start()
    begin("alerts")
    fill("GRAFANA_PASSWORD", "a password")
    press("Review the plan")
    browser.see("dialog .plan li", "Createservice monitoring_prometheus")
    deploy()
    browser.see("[data-card=addresses]", "only at 127.0.0.1")
    overview()
    browser.see("[data-step=alerts][data-done=false]", "Alerts go nowhere")
    begin("alerts")
    press("Edit")
    fill("ALERT_URL", f"http://{OUTSIDE}:8090/")
    press("Review the plan")
    reach("I accept this")
    browser.type(" ")
    deploy()
    see_done("alerts")
    scale("app_db", 0)
    alert = alerts.get(timeout=300)
    assert (alert["status"], alert["labels"].get("service")) == ("firing", "app_web"), alert
    overview()
    browser.see("[data-card=attention]", "app_web")
    picture("outage")
    scale("app_db", 1)
    wait("the application is back", has_category)


def step_change():
    begin("change")
    press("Edit")
    edit(FILE, "environment:", '\nPOLLING_FREQUENCY: "30"')
    press("Review the plan")
    browser.see("dialog .plan-rehearsal", "no harm")
    picture("harmless")
    before, results, is_over = ctl("service", "ps", "--quiet", "app_web").split(), [], threading.Event()

    def load():
        while not is_over.wait(0.2):
            results.append(has_category())

    thread = threading.Thread(target=load, daemon=True)
    thread.start()
    deploy()
    states = ["service", "ps", "--format={{.CurrentState}}", "app_web"]
    wait("the old task stops", lambda: ctl(*states).count("Running") == 1)
    is_over.set()
    thread.join()
    assert results and all(results), results
    assert ctl("service", "ps", "--quiet", "app_web").split() != before
    assert ctl("service", "exec", "app_web", "sh", "-c", "echo $POLLING_FREQUENCY") == "30"

    press("Edit")
    edit(FILE, "POSTGRES_PASSWORD_FILE: /run/secrets/db_password", "\nTZ: UTC")
    press("Review the plan")
    browser.see("dialog .notice.bad", "app_db")
    picture("harmful")
    press("Back", "Discard draft", "Discard")
    see_done("change")


def step_three_servers():
    begin("servers")
    browser.see("[data-role=manager] code", "swarmctl swarm join")
    picture("join")
    command = browser.texts("[data-role=manager] code")[0]
    for server in "root@server2", "root@server3":
        subprocess.run([HOME / "bin/ssh", server, command], check=True, timeout=90)
    browser.type(ESCAPE)
    browser.see(".figure", "Managers3 / 3")
    browser.see_none("[data-card=first-steps]")
    press("Stacks", "app", "Edit")
    replace(FILE, "replicas: 1", "replicas: 3")
    press("Review the plan")
    browser.see("dialog .plan-rehearsal", "no harm")
    deploy()
    nodes = ctl("service", "ps", "--filter=desired-state=running", "--format={{.Node}}", "app_web").split()
    assert len(nodes) == 3 and len(set(nodes)) > 1, nodes
    for address in "198.18.0.12", "198.18.0.13":
        wait(f"HTTPS on {address}", lambda to=address: application("/v1/me", server=to))
    overview()
    browser.see(".verdict", "The cluster is healthy")
    picture("three-servers")


run_steps(globals(), on_failure=lambda: picture("failure"))
