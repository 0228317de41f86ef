"""The sign-in that holds in every tab, if the user asks for it."""

import contextlib

from chromium import ENTER
from harness import SITE, browser, check_page, ctl, go, sign_in, token

SIGN_OUT = ".sidebar [data-action=sign-out]"
KEEP = ".sidebar .sign-in-state input"


def switch_to(handle):
    browser.command("/window", {"handle": handle})


@contextlib.contextmanager
def other_tab():
    """Opens the page in a new tab, and gives the handles of the old tab and the new one."""
    first = browser.command("/window")
    second = browser.command("/window/new", {"type": "tab"})["handle"]
    switch_to(second)
    browser.open(SITE)
    yield first, second
    check_page()
    switch_to(first)
    browser.devtools("Target.closeTarget", targetId=second)


def see_caller(name):
    browser.see("body[data-connection=live] .caller", name)


def see_signed_out(reason=""):
    browser.see("body[data-view=sign-in] form", reason)
    browser.see_none("[data-action=resume]")
    assert "swarmd_" not in browser.run("return JSON.stringify([localStorage, sessionStorage, document.cookie])")


def keep(secret):
    browser.click("[name=keep]")
    browser.fill("[name=token]", secret + ENTER)


def create(name, *flags):
    return ctl("token", "create", "--quiet", "--role=viewer", *flags, name)


def check_password_manager():
    """A manager finds the fields by these attributes, and fills them without key events."""
    fields = "return [...document.querySelectorAll('form[method=post] [autocomplete]')]"
    found = browser.run(fields + ".map((field) => `${field.type} ${field.autocomplete}`)")
    assert found == ["text username", "password current-password"], found
    browser.run("document.forms[0].username.value = 'me'; document.forms[0].token.value = arguments[0]", token("admin"))
    browser.click("[data-action=sign-in]")
    see_caller("browser-admin")
    assert browser.command("/url").startswith(SITE) and "swarmd_" not in browser.command("/url")


def check_only_on_request():
    browser.command("/refresh", {})
    see_caller("browser-admin")
    with other_tab() as (first, second):
        see_signed_out()
        switch_to(first)
        browser.click(KEEP)
        switch_to(second)
        see_caller("browser-admin")
        switch_to(first)
        browser.click(KEEP)
        switch_to(second)
        see_signed_out("stopped keeping")
    see_caller("browser-admin")
    browser.click(SIGN_OUT)


def check_sign_out():
    keep("swarmd_" + "0" * 64)
    see_signed_out("not accepted")
    browser.fill("[name=username]", "not-stored")
    keep(token("admin"))
    see_caller("browser-admin")
    browser.see(".sign-in-state", "Ends in")
    assert "not-stored" not in browser.run("return JSON.stringify([localStorage, sessionStorage])")
    # As after a restart of the browser, the tab has no storage of its own.
    browser.run("sessionStorage.clear()")
    browser.command("/refresh", {})
    see_caller("browser-admin")
    browser.run("sessionStorage.setItem('swarmd.draft.test', '{}')")
    with other_tab():
        see_caller("browser-admin")
        # A link changes only its own tab.
        sign_in("viewer")
        browser.click(SIGN_OUT)
        browser.click("[data-action=resume]")
        see_caller("browser-admin")
        browser.click(SIGN_OUT)
        see_signed_out()
    see_signed_out()
    assert browser.run("return sessionStorage.length") == 0, "a draft has outlived the sign-out"


def check_revocation():
    keep(create("revoked"))
    browser.see(".sign-in-state", "does not expire")
    with other_tab():
        see_caller("revoked")
        ctl("token", "rm", "revoked")
        see_signed_out("Your session has ended")
    see_signed_out("Your session has ended")

    keep(create("closed"))
    see_caller("closed")
    browser.open("about:blank")
    ctl("token", "rm", "closed")
    browser.open(SITE)
    see_signed_out("Your session has ended")


def check_expiry():
    keep(create("brief", "--expires=8s"))
    see_caller("brief")
    with other_tab():
        see_signed_out("expired at")
    see_signed_out("expired at")
    ctl("token", "rm", "brief")


def check_longer_token():
    sign_in("admin")
    browser.click(".sidebar .sign-in-state a")
    browser.click("[data-action=create-token]")
    browser.insert("longer")
    browser.click("dialog[open] option[value=admin]")
    browser.click("dialog[open] [data-action=confirm]")
    browser.click("[data-action=use-token]")
    see_caller("longer")
    with other_tab():
        see_caller("longer")
    ctl("token", "rm", "longer")
    see_signed_out()


def check_all():
    go("#/", "overview")
    browser.click(SIGN_OUT)
    see_signed_out()
    check_password_manager()
    check_only_on_request()
    check_sign_out()
    check_revocation()
    check_expiry()
    check_longer_token()
    sign_in("admin")
