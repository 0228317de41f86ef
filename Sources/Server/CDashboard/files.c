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
BEGIN("access-tokens.js")
#embed "Page/access-tokens.js"
END
BEGIN("access-view.js")
#embed "Page/access-view.js"
END
BEGIN("actions.js")
#embed "Page/actions.js"
END
BEGIN("api.js")
#embed "Page/api.js"
END
BEGIN("audit-view.js")
#embed "Page/audit-view.js"
END
BEGIN("backup-target-list.js")
#embed "Page/backup-target-list.js"
END
BEGIN("backup-targets.js")
#embed "Page/backup-targets.js"
END
BEGIN("chart.js")
#embed "Page/chart.js"
END
BEGIN("cluster.css")
#embed "Page/cluster.css"
END
BEGIN("code-editor.js")
#embed "Page/code-editor.js"
END
BEGIN("code-mirror.js")
#embed "Page/code-mirror.js"
END
BEGIN("command.js")
#embed "Page/command.js"
END
BEGIN("components.css")
#embed "Page/components.css"
END
BEGIN("components.js")
#embed "Page/components.js"
END
BEGIN("content.js")
#embed "Page/content.js"
END
BEGIN("deploy-check.js")
#embed "Page/deploy-check.js"
END
BEGIN("deploy-files.js")
#embed "Page/deploy-files.js"
END
BEGIN("deploy-review.js")
#embed "Page/deploy-review.js"
END
BEGIN("deploy-settings.js")
#embed "Page/deploy-settings.js"
END
BEGIN("deploy-view.js")
#embed "Page/deploy-view.js"
END
BEGIN("deployment.js")
#embed "Page/deployment.js"
END
BEGIN("dialogs.js")
#embed "Page/dialogs.js"
END
BEGIN("disk-cleanup.js")
#embed "Page/disk-cleanup.js"
END
BEGIN("disks-view.js")
#embed "Page/disks-view.js"
END
BEGIN("dom.js")
#embed "Page/dom.js"
END
BEGIN("draft-passwords.js")
#embed "Page/draft-passwords.js"
END
BEGIN("draft-storage.js")
#embed "Page/draft-storage.js"
END
BEGIN("edge-actions.js")
#embed "Page/edge-actions.js"
END
BEGIN("escapes.js")
#embed "Page/escapes.js"
END
BEGIN("event-text.js")
#embed "Page/event-text.js"
END
BEGIN("events-view.js")
#embed "Page/events-view.js"
END
BEGIN("expiries.js")
#embed "Page/expiries.js"
END
BEGIN("explanation.js")
#embed "Page/explanation.js"
END
BEGIN("first-steps.js")
#embed "Page/first-steps.js"
END
BEGIN("follower.js")
#embed "Page/follower.js"
END
BEGIN("form-fields.js")
#embed "Page/form-fields.js"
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
BEGIN("hosts-view.js")
#embed "Page/hosts-view.js"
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
BEGIN("job-diagram.js")
#embed "Page/job-diagram.js"
END
BEGIN("job-graph.js")
#embed "Page/job-graph.js"
END
BEGIN("jobs-view.js")
#embed "Page/jobs-view.js"
END
BEGIN("library.js")
#embed "Page/library.js"
END
BEGIN("log-buffer.js")
#embed "Page/log-buffer.js"
END
BEGIN("log-decoder.js")
#embed "Page/log-decoder.js"
END
BEGIN("log-list.js")
#embed "Page/log-list.js"
END
BEGIN("log-text.js")
#embed "Page/log-text.js"
END
BEGIN("logs-view.js")
#embed "Page/logs-view.js"
END
BEGIN("main.js")
#embed "Page/main.js"
END
BEGIN("map-diagram.js")
#embed "Page/map-diagram.js"
END
BEGIN("map-graph.js")
#embed "Page/map-graph.js"
END
BEGIN("map-layout.js")
#embed "Page/map-layout.js"
END
BEGIN("map-view.js")
#embed "Page/map-view.js"
END
BEGIN("missing.js")
#embed "Page/missing.js"
END
BEGIN("model.js")
#embed "Page/model.js"
END
BEGIN("mounts.js")
#embed "Page/mounts.js"
END
BEGIN("name-links.js")
#embed "Page/name-links.js"
END
BEGIN("networks-view.js")
#embed "Page/networks-view.js"
END
BEGIN("node-actions.js")
#embed "Page/node-actions.js"
END
BEGIN("node-labels.js")
#embed "Page/node-labels.js"
END
BEGIN("node-view.js")
#embed "Page/node-view.js"
END
BEGIN("nodes-view.js")
#embed "Page/nodes-view.js"
END
BEGIN("operation.js")
#embed "Page/operation.js"
END
BEGIN("overview-view.js")
#embed "Page/overview-view.js"
END
BEGIN("pacing.js")
#embed "Page/pacing.js"
END
BEGIN("paging.js")
#embed "Page/paging.js"
END
BEGIN("pending-changes.js")
#embed "Page/pending-changes.js"
END
BEGIN("policy-editor.js")
#embed "Page/policy-editor.js"
END
BEGIN("record-cells.js")
#embed "Page/record-cells.js"
END
BEGIN("report.js")
#embed "Page/report.js"
END
BEGIN("revisions.js")
#embed "Page/revisions.js"
END
BEGIN("router.js")
#embed "Page/router.js"
END
BEGIN("routes.js")
#embed "Page/routes.js"
END
BEGIN("runs.js")
#embed "Page/runs.js"
END
BEGIN("scaling-view.js")
#embed "Page/scaling-view.js"
END
BEGIN("scaling.js")
#embed "Page/scaling.js"
END
BEGIN("secret-actions.js")
#embed "Page/secret-actions.js"
END
BEGIN("secret-rotation.js")
#embed "Page/secret-rotation.js"
END
BEGIN("secrets-view.js")
#embed "Page/secrets-view.js"
END
BEGIN("service-editor.js")
#embed "Page/service-editor.js"
END
BEGIN("service-settings.js")
#embed "Page/service-settings.js"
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
BEGIN("settings.css")
#embed "Page/settings.css"
END
BEGIN("shell.css")
#embed "Page/shell.css"
END
BEGIN("sign-in.js")
#embed "Page/sign-in.js"
END
BEGIN("single-sign-on.js")
#embed "Page/single-sign-on.js"
END
BEGIN("spec-edit.js")
#embed "Page/spec-edit.js"
END
BEGIN("spec-fields.js")
#embed "Page/spec-fields.js"
END
BEGIN("spec-update.js")
#embed "Page/spec-update.js"
END
BEGIN("stack-addresses.js")
#embed "Page/stack-addresses.js"
END
BEGIN("stack-draft.js")
#embed "Page/stack-draft.js"
END
BEGIN("stack-history.js")
#embed "Page/stack-history.js"
END
BEGIN("stack-plan.js")
#embed "Page/stack-plan.js"
END
BEGIN("stack-state.js")
#embed "Page/stack-state.js"
END
BEGIN("stack-view.js")
#embed "Page/stack-view.js"
END
BEGIN("stacks-view.js")
#embed "Page/stacks-view.js"
END
BEGIN("stacks.css")
#embed "Page/stacks.css"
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
BEGIN("terminal-library.js")
#embed "Page/terminal-library.js"
END
BEGIN("terminal-session.js")
#embed "Page/terminal-session.js"
END
BEGIN("terminal-view.js")
#embed "Page/terminal-view.js"
END
BEGIN("terminal-widget.js")
#embed "Page/terminal-widget.js"
END
BEGIN("text-diff.js")
#embed "Page/text-diff.js"
END
BEGIN("theme.js")
#embed "Page/theme.js"
END
BEGIN("tokens.css")
#embed "Page/tokens.css"
END
BEGIN("upload.js")
#embed "Page/upload.js"
END
BEGIN("usage.js")
#embed "Page/usage.js"
END
BEGIN("value-field.js")
#embed "Page/value-field.js"
END
BEGIN("views.css")
#embed "Page/views.css"
END
BEGIN("volume-actions.js")
#embed "Page/volume-actions.js"
END
BEGIN("volume-backups.js")
#embed "Page/volume-backups.js"
END
BEGIN("volume-operation.js")
#embed "Page/volume-operation.js"
END
BEGIN("volume-removal.js")
#embed "Page/volume-removal.js"
END
BEGIN("volume-view.js")
#embed "Page/volume-view.js"
END
BEGIN("volumes-view.js")
#embed "Page/volumes-view.js"
END
BEGIN("volumes.js")
#embed "Page/volumes.js"
END
BEGIN("yaml-completion.js")
#embed "Page/yaml-completion.js"
END
{NULL, NULL}};

static int is_listed(int index) { return index >= 0 && (size_t)index < sizeof files / sizeof *files; }

const char *dashboard_file_name(int index) { return is_listed(index) ? files[index].name : NULL; }

const char *dashboard_file_text(int index) { return is_listed(index) ? (const char *)files[index].text : NULL; }
