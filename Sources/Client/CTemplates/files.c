// The files of `stack init` and `tunnel add`. Each file in their folders needs an entry, and must be UTF-8 text.
#include "templates.h"
#include <stddef.h>

#pragma clang diagnostic ignored "-Wc23-extensions"

#define BEGIN(name) {name, (const unsigned char[]){
#define END , 0}},

static const struct {
    const char *name;
    const unsigned char *text;
} files[] = {
BEGIN("app/stack.yml")
#embed "../../../Compose/app/stack.yml"
END
BEGIN("cron/stack.yml")
#embed "../../../Compose/cron/stack.yml"
END
BEGIN("forwardauth/stack.yml")
#embed "../../../Compose/forwardauth/stack.yml"
END
BEGIN("git/deploy.sh")
#embed "../../../Compose/git/deploy.sh"
END
BEGIN("git/private.yml")
#embed "../../../Compose/git/private.yml"
END
BEGIN("git/stack.yml")
#embed "../../../Compose/git/stack.yml"
END
BEGIN("git/sync.sh")
#embed "../../../Compose/git/sync.sh"
END
BEGIN("hello/Dockerfile")
#embed "../../../Compose/hello/Dockerfile"
END
BEGIN("hello/stack.yml")
#embed "../../../Compose/hello/stack.yml"
END
BEGIN("hello/www/cgi-bin/index.cgi")
#embed "../../../Compose/hello/www/cgi-bin/index.cgi"
END
BEGIN("logs/ship-audit.sh")
#embed "../../../Compose/logs/ship-audit.sh"
END
BEGIN("logs/stack.yml")
#embed "../../../Compose/logs/stack.yml"
END
BEGIN("logs/team.sh")
#embed "../../../Compose/logs/team.sh"
END
BEGIN("monitoring/dashboards/cluster.json")
#embed "../../../Compose/monitoring/dashboards/cluster.json"
END
BEGIN("monitoring/dashboards/requests.json")
#embed "../../../Compose/monitoring/dashboards/requests.json"
END
BEGIN("monitoring/dashboards/services.json")
#embed "../../../Compose/monitoring/dashboards/services.json"
END
BEGIN("monitoring/logs.yml")
#embed "../../../Compose/monitoring/logs.yml"
END
BEGIN("monitoring/prometheus.yml")
#embed "../../../Compose/monitoring/prometheus.yml"
END
BEGIN("monitoring/rules.yml")
#embed "../../../Compose/monitoring/rules.yml"
END
BEGIN("monitoring/stack.yml")
#embed "../../../Compose/monitoring/stack.yml"
END
BEGIN("mesh/stack.yml")
#embed "../../../Compose/mesh/stack.yml"
END
BEGIN("postgres/stack.yml")
#embed "../../../Compose/postgres/stack.yml"
END
BEGIN("postgres-ha/Dockerfile")
#embed "../../../Compose/postgres-ha/Dockerfile"
END
BEGIN("postgres-ha/etcd.sh")
#embed "../../../Compose/postgres-ha/etcd.sh"
END
BEGIN("postgres-ha/member.sh")
#embed "../../../Compose/postgres-ha/member.sh"
END
BEGIN("postgres-ha/patroni.yml")
#embed "../../../Compose/postgres-ha/patroni.yml"
END
BEGIN("postgres-ha/prepare.py")
#embed "../../../Compose/postgres-ha/prepare.py"
END
BEGIN("postgres-ha/stack.yml")
#embed "../../../Compose/postgres-ha/stack.yml"
END
BEGIN("postgres-ha/watch.py")
#embed "../../../Compose/postgres-ha/watch.py"
END
BEGIN("scanner/Dockerfile")
#embed "../../../Compose/scanner/Dockerfile"
END
BEGIN("scanner/exceptions.txt")
#embed "../../../Compose/scanner/exceptions.txt"
END
BEGIN("scanner/src/database.py")
#embed "../../../Compose/scanner/src/database.py"
END
BEGIN("scanner/src/hook.py")
#embed "../../../Compose/scanner/src/hook.py"
END
BEGIN("scanner/src/nightly.py")
#embed "../../../Compose/scanner/src/nightly.py"
END
BEGIN("scanner/src/reports.py")
#embed "../../../Compose/scanner/src/reports.py"
END
BEGIN("scanner/src/rules.py")
#embed "../../../Compose/scanner/src/rules.py"
END
BEGIN("scanner/src/server.py")
#embed "../../../Compose/scanner/src/server.py"
END
BEGIN("scanner/src/trivy.py")
#embed "../../../Compose/scanner/src/trivy.py"
END
BEGIN("scanner/src/web.py")
#embed "../../../Compose/scanner/src/web.py"
END
BEGIN("scanner/stack.yml")
#embed "../../../Compose/scanner/stack.yml"
END
BEGIN("tunnel/Dockerfile")
#embed "../../../Compose/tunnel/Dockerfile"
END
BEGIN("tunnel/tunnel.sh")
#embed "../../../Compose/tunnel/tunnel.sh"
END
{NULL, NULL}};

static int is_listed(int index) { return index >= 0 && (size_t)index < sizeof files / sizeof *files; }

const char *template_file_name(int index) { return is_listed(index) ? files[index].name : NULL; }

const char *template_file_text(int index) { return is_listed(index) ? (const char *)files[index].text : NULL; }
