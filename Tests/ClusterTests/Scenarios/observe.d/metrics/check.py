"""Checks of the monitoring stack.

check.py webhook ALERT NODE                      waits until the alert fires for the node, and prints it as JSON
check.py dashboards URL PATTERN NAME=VALUE...    every query of the matching files returns numbers
"""

import glob
import http.server
import json
import pathlib
import re
import sys
import time
import urllib.parse
import urllib.request

WEBHOOK_SECONDS = 180


def webhook(name, node):
    found, wanted = [], {"alertname": name, "node_name": node}

    class Handler(http.server.BaseHTTPRequestHandler):
        timeout = 10

        def do_POST(self):
            alerts = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["alerts"]
            found.extend(a for a in alerts if a["status"] == "firing" and wanted.items() <= a["labels"].items())
            self.send_response(200)
            self.end_headers()

        def log_message(self, *_):
            pass

    with http.server.HTTPServer(("198.18.0.200", 9094), Handler) as server:
        server.timeout = 1
        deadline = time.monotonic() + WEBHOOK_SECONDS
        while not found and time.monotonic() < deadline:
            server.handle_request()
    if not found:
        sys.exit(f"no alert {name} within {WEBHOOK_SECONDS} s")
    print(json.dumps(found[0]))


def dashboards(url, pattern, *assignments):
    chosen = dict(assignment.split("=", 1) for assignment in assignments)
    empty, count = [], 0

    def query(expression, variables):
        text = re.sub(r"\$(\w+)", lambda match: variables[match[1]], expression)
        parameters = urllib.parse.urlencode({"query": text})
        with urllib.request.urlopen(f"{url}/api/v1/query?{parameters}", timeout=10) as reply:
            return json.load(reply)["data"]["result"]

    for path in sorted(map(pathlib.Path, glob.glob(pattern))):
        dashboard = json.loads(path.read_text())
        variables = [variable for variable in dashboard["templating"]["list"] if variable["type"] == "query"]
        intervals = {"__rate_interval": "2m", "__range": "1h"}
        everything = intervals | {variable["name"]: variable["allValue"] for variable in variables}
        one = intervals | {variable["name"]: chosen[variable["name"]] for variable in variables}
        if not {"stack", "service"} <= one.keys():
            empty.append(f"{path.name} lacks the variable stack or service")
        for variable in variables:
            selector, label = re.fullmatch(r"label_values\((.*), (\w+)\)", variable["query"]).groups()
            if one[variable["name"]] not in {series["metric"].get(label) for series in query(selector, one)}:
                empty.append(f"{path.name}: the variable {variable['name']} does not offer {one[variable['name']]}")
        for panel in dashboard["panels"]:
            for target in panel.get("targets", []):
                for values in (everything, one):
                    count += 1
                    if all(series["value"][1] == "NaN" for series in query(target["expr"], values)):
                        empty.append(f"{path.name}: {panel['title']} has no data with {values}")
    if empty or not count:
        sys.exit("\n".join(empty) or f"no queries in {pattern}")


{"webhook": webhook, "dashboards": dashboards}[sys.argv[1]](*sys.argv[2:])
