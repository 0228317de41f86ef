"""flows.py DIRECTORY: signs in as users and jobs do. The tests run in the order below."""

import os
import subprocess
import sys
import time
import urllib.parse
from pathlib import Path

import provider
from chromium import Chromium, wait

FILES = Path(sys.argv[1])
CLUSTER = Path(__file__).resolve().parents[5] / "Scripts/cluster"
SITE = "https://198.18.0.11:9000/"
REMOTE = ["--host=tcp://198.18.0.11:2376", "--tlsverify", f"--tlscacert={FILES}/cert.pem"]
RULES = """
Rules:
  - {Claims: {groups: platform}, Role: admin}
  - {Claims: {groups: shop}, Role: deployer, Stacks: [shop]}
"""


def socket(node):
    return [f"--host=unix://{os.environ['CLUSTER_DIR']}/n{node}/swarmd.sock"]


class Client:
    """swarmctl with the files of one user."""

    def __init__(self, user, endpoint, **variables):
        self.command = ["timeout", "90", f"{os.environ['SWARM_BIN']}/swarmctl", *endpoint]
        self.environment = {"DOCKER_CONFIG": str(FILES / user), **variables}

    def start(self, line):
        pipes = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.PIPE)
        return subprocess.Popen([*self.command, *line.split()], env=self.environment, text=True, **pipes)

    def __call__(self, line, text="", refused=""):
        process = self.start(line)
        output, errors = process.communicate(text)
        assert process.returncode == (1 if refused else 0) and refused in errors, (line, output, errors)
        return output.strip()

    def role(self):
        return self("whoami --format={{.Role}}")


def add_provider(name, settings, *, through=2, refused=""):
    text = f"Issuer: {provider.ISSUER}\n{settings}{RULES}"
    Client("root", socket(through))(f"auth provider set {name} -", text, refused)


def await_audit(result, text):
    wait(f"an audit record with {text}", lambda: text in admin(f"audit --result={result} --format=json"))


def test_providers():
    alice("auth login", refused="no identity provider")
    add_provider("corp", "ClientID: swarm", through=3, refused="unknown authority")
    (FILES / "secret").write_text(provider.SECRET + "\n")
    add_provider(f"--client-secret-file={FILES}/secret corp", "ClientID: swarm\nScopes: [openid]")
    add_provider("jobs", "Audience: swarm")
    add_provider("brief", "Audience: swarm\nExpires: 10s")
    add_provider("other", "Audience: another-swarm")
    assert provider.SECRET not in admin("auth provider inspect corp")
    Client("brief", socket(2))("auth login --provider=brief --identity-token-file=-", identities["alice"])


def test_device_flow_outlasts_a_restart():
    login = alice.start("auth login")
    page = login.stderr.readline().split()[-1]
    subprocess.run([CLUSTER, "stop", "1", "TERM"], check=True, stdout=subprocess.DEVNULL)
    assert any("retrying" in line for line in login.stderr)
    subprocess.run([CLUSTER, "start", "1"], check=True, stdout=subprocess.DEVNULL)
    accounts["alice"].approve(page)
    output, errors = login.communicate()
    assert login.returncode == 0 and "corp.alice." in output and "shop" in output, (output, errors)
    assert alice.role() == "deployer"
    Client("alice", socket(2))("auth status", refused="not signed in")
    await_audit("ok", f"at {provider.ISSUER}, role deployer, stacks shop")


def test_exchange():
    job = Client("job", REMOTE, ID_TOKEN=identities["olivia"])
    login = "auth login --identity-token-file=- --provider="
    job("auth login --identity-token-env=ID_TOKEN", refused="brief, jobs, other")
    job(login + "other", identities["alice"], refused="has the audience")
    job(login + "jobs", identities["guest"], refused="no rule of jobs")
    altered = identities["olivia"].rpartition(".")[0] + "." + identities["guest"].rpartition(".")[2]
    job(login + "jobs", altered, refused="has a signature")
    for reason in ("has the audience", "no rule of jobs", "has a signature"):
        await_audit("refused", reason)
    token = job(login + "jobs --print", identities["alice"])
    assert Client("job", socket(4), SWARMCTL_TOKEN=token).role() == "deployer"
    job("whoami", refused="needs a token")
    job("auth login --provider=jobs --identity-token-env=ID_TOKEN")
    job("token create --role=viewer forever", refused="outlives")
    job("auth logout")
    assert "jobs.olivia" not in admin("token ls")


def test_dashboard():
    def visit_provider(user):
        browser.click("[data-provider=corp]")
        wait("the provider's login page", lambda: "callback_url" in browser.command("/url"))
        query = urllib.parse.urlsplit(browser.command("/url")).query
        return accounts[user].approve(urllib.parse.parse_qs(query)["callback_url"][0])

    with Chromium() as browser:
        browser.open(f"{SITE}#/nodes")
        browser.open(visit_provider("alice").replace("state=", "state=x"))
        browser.see(".sign-in [role=alert]", "state is not that of this sign-in")
        browser.open(visit_provider("guest"))
        browser.see(".sign-in [role=alert]", "No rule of corp")
        browser.click("[name=keep]")
        callback = visit_provider("olivia")
        browser.open(callback)
        browser.see("body[data-connection=live][data-view=nodes] .caller", "corp.olivia.")
        assert browser.command("/url") == f"{SITE}#/nodes"
        # The session is kept, and a new tab knows that it must revoke it.
        browser.command("/window", {"handle": browser.command("/window/new", {"type": "tab"})["handle"]})
        browser.open(SITE)
        browser.click("[data-action=sign-out]")
        wait("the session is revoked", lambda: "corp.olivia" not in admin("token ls"))
        browser.open(callback)
        browser.see(".sign-in [role=alert]", "state belongs to no sign-in")
        errors = [each for each in browser.console() if each["level"] == "SEVERE" and each["source"] != "network"]
        assert not errors, errors
    await_audit("refused", "state is not that")


def test_expiry():
    wait("the expired session is deleted", lambda: "brief.alice" not in admin("token ls"))
    brief = Client("brief", socket(2))
    brief("service ls", refused="session")
    brief("auth logout")
    assert brief.role() == "admin"


def test_dead_provider():
    server.kill()
    server.wait()
    alice("auth login", refused="cannot reach the identity provider")
    assert alice.role() == "deployer"
    admin("auth provider rm corp jobs brief other")
    alice("auth status", refused="session that has ended")
    records = admin("audit --format=json")
    assert not any(secret in records for secret in (provider.SECRET, identities["alice"][:60]))


admin, alice = Client("root", socket(2)), Client("alice", REMOTE)
server = provider.start(FILES)
try:
    provider.configure(FILES, SITE)
    accounts = {user: provider.Account(FILES, user) for user in provider.GROUPS}
    identities = {user: account.identity_token(SITE) for user, account in accounts.items()}
    for title, test in list(globals().items()):
        if title.startswith("test_"):
            started = time.monotonic()
            test()
            print(f"{title.removeprefix('test_')}: {time.monotonic() - started:.1f} s")
finally:
    server.kill()
