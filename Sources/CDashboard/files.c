// The dashboard's files. Each file in Page/ needs an entry, and must be UTF-8 text.
#include "dashboard.h"
#include <stddef.h>

#pragma clang diagnostic ignored "-Wc23-extensions"

#define BEGIN(name) {name, (const unsigned char[]){
#define END , 0}},

static const struct {
    const char *name;
    const unsigned char *text;
} files[] = {
BEGIN("actions.js")
#embed "Page/actions.js"
END
BEGIN("api.js")
#embed "Page/api.js"
END
BEGIN("chart.js")
#embed "Page/chart.js"
END
BEGIN("cluster.css")
#embed "Page/cluster.css"
END
BEGIN("components.css")
#embed "Page/components.css"
END
BEGIN("components.js")
#embed "Page/components.js"
END
BEGIN("deployment.js")
#embed "Page/deployment.js"
END
BEGIN("dialogs.js")
#embed "Page/dialogs.js"
END
BEGIN("dom.js")
#embed "Page/dom.js"
END
BEGIN("explanation.js")
#embed "Page/explanation.js"
END
BEGIN("format.js")
#embed "Page/format.js"
END
BEGIN("frame.js")
#embed "Page/frame.js"
END
BEGIN("health.js")
#embed "Page/health.js"
END
BEGIN("icon.svg")
#embed "Page/icon.svg"
END
BEGIN("icons.js")
#embed "Page/icons.js"
END
BEGIN("index.html")
#embed "Page/index.html"
END
BEGIN("main.js")
#embed "Page/main.js"
END
BEGIN("missing.js")
#embed "Page/missing.js"
END
BEGIN("model.js")
#embed "Page/model.js"
END
BEGIN("node-view.js")
#embed "Page/node-view.js"
END
BEGIN("nodes-view.js")
#embed "Page/nodes-view.js"
END
BEGIN("overview-view.js")
#embed "Page/overview-view.js"
END
BEGIN("paging.js")
#embed "Page/paging.js"
END
BEGIN("router.js")
#embed "Page/router.js"
END
BEGIN("routes.js")
#embed "Page/routes.js"
END
BEGIN("service-view.js")
#embed "Page/service-view.js"
END
BEGIN("services-view.js")
#embed "Page/services-view.js"
END
BEGIN("session.js")
#embed "Page/session.js"
END
BEGIN("shell.css")
#embed "Page/shell.css"
END
BEGIN("sign-in.js")
#embed "Page/sign-in.js"
END
BEGIN("store.js")
#embed "Page/store.js"
END
BEGIN("task-view.js")
#embed "Page/task-view.js"
END
BEGIN("tasks.js")
#embed "Page/tasks.js"
END
BEGIN("theme.js")
#embed "Page/theme.js"
END
BEGIN("tokens.css")
#embed "Page/tokens.css"
END
BEGIN("usage.js")
#embed "Page/usage.js"
END
BEGIN("views.css")
#embed "Page/views.css"
END
{NULL, NULL}};

static int is_listed(int index) { return index >= 0 && (size_t)index < sizeof files / sizeof *files; }

const char *dashboard_file_name(int index) { return is_listed(index) ? files[index].name : NULL; }

const char *dashboard_file_text(int index) { return is_listed(index) ? (const char *)files[index].text : NULL; }
