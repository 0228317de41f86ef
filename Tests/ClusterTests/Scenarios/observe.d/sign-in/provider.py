"""A real OpenID Connect provider for the tests: Debian's glewlwyd, with TLS, one client and three users."""

import json
import sqlite3
import ssl
import subprocess
import urllib.parse
import urllib.request
from pathlib import Path

from chromium import wait

HOST = "198.18.0.200"
API = f"https://{HOST}:4593/api"
ISSUER = f"{API}/oidc"
CLIENT, SECRET = "swarm", "secret-of-the-client"
# The package's database gives its admin this one.
PASSWORD = "password"
GROUPS = {"alice": ["staff", "shop"], "olivia": ["platform"], "guest": ["visitors"]}
SETTINGS = """
port=4593
bind_address="{host}"
external_url="https://{host}:4593"
api_prefix="api"
login_url="login.html"
log_mode="console"
log_level="ERROR"
cookie_secure=1
admin_scope="g_admin"
profile_scope="g_profile"
user_module_path="/usr/lib/glewlwyd/user"
client_module_path="/usr/lib/glewlwyd/client"
user_auth_scheme_module_path="/usr/lib/glewlwyd/scheme"
plugin_module_path="/usr/lib/glewlwyd/plugin"
use_secure_connection=true
secure_connection_key_file="{directory}/key.pem"
secure_connection_pem_file="{directory}/cert.pem"
hash_algorithm="SHA512"
database={{ type="sqlite3"; path="{directory}/db"; }}
"""


class Account:
    """A user who is logged in at the provider."""

    def __init__(self, directory, name):
        tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=directory / "cert.pem"))
        self.opener = urllib.request.OpenerDirector()
        self.opener.add_handler(tls)
        self.opener.add_handler(urllib.request.HTTPCookieProcessor())
        self.send("POST", f"{API}/auth/", {"username": name, "password": PASSWORD})

    def send(self, method, url, body=None):
        """Returns the target of a redirect, or else the body."""
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(url, data, {"Content-Type": "application/json"}, method=method)
        with self.opener.open(request, timeout=30) as response:
            assert response.status < 400, (url, response.status, response.read())
            return response.headers["Location"] or response.read()

    def approve(self, url):
        """Does what the provider's login page does, and returns where it sends the browser."""
        self.send("PUT", f"{API}/auth/grant/{CLIENT}", {"scope": "openid"})
        return self.send("GET", f"{url}&g_continue")

    def identity_token(self, redirect):
        fields = {"response_type": "id_token", "client_id": CLIENT, "scope": "openid", "nonce": "job"}
        target = self.approve(f"{ISSUER}/auth?{urllib.parse.urlencode({**fields, 'redirect_uri': redirect})}")
        return urllib.parse.parse_qs(urllib.parse.urlsplit(target).fragment)["id_token"][0]


def start(directory):
    """The directory has cert.pem and key.pem. The caller stops the process."""
    database = sqlite3.connect(directory / "db")
    schema = Path("/usr/share/dbconfig-common/data/glewlwyd/install/sqlite3").read_text()
    database.executescript(f"PRAGMA synchronous=OFF; {schema}")
    database.close()
    (directory / "settings").write_text(SETTINGS.format(host=HOST, directory=directory))
    return subprocess.Popen(["glewlwyd", f"--config-file={directory}/settings"], stdin=subprocess.DEVNULL)


def configure(directory, redirect, email_claim="no"):
    def log_in():
        try:
            return Account(directory, "admin")
        except OSError:
            return None

    admin = wait("the provider listens", log_in)
    users = json.loads(admin.send("GET", f"{API}/mod/user/database"))
    users["parameters"]["data-format"]["groups"] = {"multiple": True, "read": True, "write": True}
    admin.send("PUT", f"{API}/mod/user/database", users)
    admin.send("PUT", f"{API}/mod/user/database/reset")
    claims = {"groups": "groups", "preferred_username": "username"}
    parameters = {
        "iss": ISSUER,
        "jwt-type": "rsa",
        "jwt-key-size": "256",
        "key": (directory / "key.pem").read_text(),
        "cert": subprocess.check_output(["openssl", "pkey", "-pubout", "-in", directory / "key.pem"], text=True),
        "email-claim": email_claim,
        "jwks-show": True,
        "pkce-allowed": True,
        "device-authorization-interval": 1,
        "claims": [{"name": name, "user-property": field, "mandatory": True} for name, field in claims.items()],
        **{f"auth-type-{flow}-enabled": True for flow in ("code", "id-token", "device", "refresh")},
    }
    admin.send("POST", f"{API}/mod/plugin/", {"module": "oidc", "name": "oidc", "parameters": parameters})
    client = {
        "client_id": CLIENT,
        "client_secret": SECRET,
        "confidential": True,
        "redirect_uri": [redirect],
        "authorization_type": ["code", "id_token", "device_authorization"],
        "token_endpoint_auth_method": ["client_secret_basic"],
        "scope": [],
    }
    admin.send("POST", f"{API}/client/", client)
    for name, groups in GROUPS.items():
        user = {"username": name, "password": PASSWORD, "scope": ["openid"], "groups": groups}
        user["email"] = f"{name}@example.{'org' if name == 'guest' else 'com'}"
        admin.send("POST", f"{API}/user/", user)
