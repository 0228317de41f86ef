"""A deployer who is limited to the stack `ledger` runs PostgreSQL from the dashboard. Each step needs those before.

The command line only checks results, writes rows, and plays the other people.
"""

import base64
import json

from chromium import ENTER, ESCAPE, SHIFT, wait
from harness import MARKUP, browser, check_page, ctl, run_steps, sign_in
from keyboard import AROUND, DOWN, edit, fill, press, reach, replace, value

FILE = "stack.yml"
NOTE = f"{MARKUP} a=$b\nzwölf"


def inside(*command: str) -> str:
    return ctl("service", "exec", "ledger_db", *command)


def sql(query: str) -> str:
    # The server listens before it has recovered.
    inside("timeout", "60", "sh", "-c", "until pg_isready -q; do sleep 0.1; done")
    return inside("psql", "-U", "postgres", "-qAtc", query)


def check_rows(rows: list[str]) -> None:
    assert (found := sql("select n from entries order by n").split()) == rows, found


def see_result(text: str) -> None:
    """Waits for the end of the operation that the text's first word names."""
    badge = "[data-card=progress] .badge:not(.busy)"
    browser.see(badge, text.split()[0])
    assert browser.texts(badge) == [text]


def accept_harm(label: str) -> None:
    """The dialog shows the database's outage in red, and its button works only with consent."""
    browser.see("dialog .notice.bad", "ledger_db")
    browser.see("dialog .plan-rehearsal", "cannot know")
    press(label)
    browser.see("dialog[open] [name=accept-harm]:invalid:focus")
    browser.type(" ")
    press(label)


def open_tab() -> str:
    """Returns the tab before."""
    check_page()
    before = browser.command("/window")
    browser.command("/window", {"handle": browser.command("/window/new", {"type": "tab"})["handle"]})
    return before


def close_tab(handle: str) -> None:
    browser.devtools("Target.closeTarget", targetId=handle)
    wait("the tab to close", lambda: handle not in browser.command("/window/handles"))


def step_template() -> None:
    sign_in("deployer", "--stack=ledger")
    press("Stacks", "Deploy a stack", "Templates")
    browser.see("dialog .template")
    browser.type(DOWN * 2)
    browser.see("dialog .equivalent", "swarmctl stack init postgres")
    press("Use template")
    fill("BACKUP_TARGET", "local")
    browser.see(".diagnostics", "must begin with ledger_")
    fill("PASSWORD_SECRET", "ledger_password")
    # Debian's image, no wait after an update, and no scheduled backup between the steps.
    replace(FILE, ":17", ":debian")
    edit(FILE, "environment:", "\nPOSTGRES_HOST_AUTH_METHOD: trust")
    edit(FILE, "deploy:", "\nupdate_config: {monitor: 1ms}")
    for _ in "backup", "verification":
        replace(FILE, '* * *"', '29 2 *"')


def step_error_at_its_line() -> None:
    line = replace(FILE, ": 1m", ": <b class=injected>")
    browser.see(".diagnostics .notice.bad", f"{FILE}:{line}:")
    browser.see(f".code-mark.bad[data-line='{line}']")
    press(f"Go to line {line}")
    rest = browser.run(AROUND)[1]
    assert rest.startswith("<b class=injected>"), rest
    check_page()
    replace(FILE, "<b class=injected>", "1m")


def step_deployment_without_its_tab() -> None:
    press("Create secret ledger_password", "Generate")
    reach("Value")
    password = value()
    assert len(password) == 32 and password not in browser.texts("dialog .equivalent")[0]
    press("Create", "Review the plan")
    browser.see("dialog .plan li", "Createservice ledger_db")
    browser.see("dialog .plan-data", "ledger_data")
    browser.see("dialog .equivalent", "PASSWORD_SECRET=… swarmctl stack deploy --wait -c stack.yml ledger")
    # The deployment cannot end before the tab has closed.
    ctl("node", "update", "--availability=pause", "node1")
    press("Deploy")
    browser.see("[data-card=progress]", "Deployment running")
    close_tab(open_tab())
    ctl("node", "update", "--availability=active", "node1")
    sign_in("deployer", "--stack=ledger")
    press("Stacks", "ledger")
    see_result("Deployment succeeded")
    browser.see("[data-revision='1']", "browser-deployer")
    assert inside("cat", "/run/secrets/postgres_password") == password
    sql("create table entries as select generate_series(1, 3) as n")


def step_backup() -> None:
    press("ledger_data", "Back up")
    browser.see("dialog .equivalent", "swarmctl volume backup")
    press("Back up")
    browser.see("[data-card=operation]", "Backed up ledger_data")
    sql("update entries set n = 4 where n = 1")


def step_change_and_conflict() -> None:
    press("ledger", "Edit")
    reach("BACKUP_TARGET")
    assert value() == "", "a stored value is shown"
    edit(FILE, "environment:", "\nNOTE: ${NOTE}")
    first_line, second_line = NOTE.split("\n")
    fill("NOTE", first_line)
    browser.type(ENTER, holding=SHIFT)
    browser.type(second_line)
    press("ledger")
    browser.see("[data-card=history]")

    first = open_tab()
    sign_in("operator", "--stack=ledger")
    press("Stacks", "ledger", "Edit")
    edit(FILE, "labels:", "\n<b class=injected>owner: <b class=injected>")
    press("Review the plan", "Deploy")
    see_result("Deployment succeeded")
    browser.command("/window", {"handle": first})

    press("Edit", "Review the plan")
    browser.see("dialog .notice", "browser-operator")
    browser.see("dialog .text-diff del", "owner: <b class=injected>")
    browser.see("dialog .text-diff ins", "NOTE: ${NOTE}")
    check_page()
    press("Plan with my version")
    browser.see("dialog .plan ins", "<redacted>")
    check_page()
    accept_harm("Deploy")
    see_result("Deployment succeeded")
    assert inside("sh", "-c", 'echo "$NOTE"') == NOTE


def step_config() -> None:
    press("Secrets", "Edit ledger_motd")
    replace("Content", "old", "<b class=injected>")
    browser.type(ESCAPE)
    press("Review changes")
    browser.see("dialog .text-diff")
    assert browser.texts("dialog :is(del, ins)") == ["old\r", "<b class=injected>\r"]
    check_page()
    press("Apply")
    see_result("Config update succeeded")
    data = json.loads(ctl("config", "inspect", "ledger_motd.2"))[0]["Spec"]["Data"]
    assert base64.b64decode(data).decode() == "zwölf\r\n<b class=injected>\r\n"
    assert browser.texts("[data-card=secrets] .name") == ["ledger_password"]


def step_rollback() -> None:
    press("Stacks", "ledger", "Changes of revision 3")
    browser.see("[data-revision='1'] .badge", "Converged")
    browser.see("dialog .plan dt", "<b class=injected>")
    browser.see("dialog .plan del", "<redacted>")
    reach("From")
    browser.type(DOWN)
    browser.see("dialog .equivalent", "swarmctl stack diff ledger 1 3")
    assert browser.texts("dialog .plan dt") == ["environment.NOTE"]
    browser.type(ESCAPE)
    press("Roll back to revision 1")
    browser.see("dialog .plan del", "<redacted>")
    accept_harm("Roll back")
    see_result("Rollback succeeded")
    assert "NOTE" not in inside("env")
    ctl("config", "inspect", "ledger_motd.2")
    check_rows(["2", "3", "4"])


def step_restore() -> None:
    press("ledger_data", "Restore")
    fill("Type ledger_data to confirm", "ledger_data" + ENTER)
    browser.see("[data-card=operation]", "Restored ledger_data")
    browser.see("[data-card=operation]", "ledger_db is running")
    check_rows(["1", "2", "3"])


def step_rotation() -> None:
    press("Secrets", "Rotate ledger_password")
    fill("Value", NOTE)
    press("Rotate")
    browser.see("[data-card=rotation] [data-id=ledger_db]", "HealthyNo task has the old value")
    assert inside("cat", "/run/secrets/postgres_password") == NOTE


def step_removal() -> None:
    press("Stacks", "ledger", "Remove")
    browser.see("dialog .facts", "ledger_password")
    fill("Type ledger to confirm", "ledger" + ENTER)
    see_result("Removal succeeded")


run_steps(globals())
