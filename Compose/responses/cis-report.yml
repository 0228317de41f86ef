# A job that writes a dated security report every night: the CIS Docker Benchmark, the last vulnerability scan, the
# backups, who has access, and what expires.
#
#   swarmctl stack deploy --wait -c cis-report.yml cis
#   swarmctl service runs --logs last cis_report >"report-$(date +%F).txt"
#
# A report is its run's log, and the last 100 stay on the managers that wrote them. Auditors ask for a year, so save
# each one as above. `--logs 7` prints an earlier one.
#
# A run fails if a required check has a problem, which fires the alert ScheduledJobFailing of the monitoring stack.
services:
  report:
    # swarmctl comes from the node, so it is upgraded with the swarm.
    image: debian:13-slim
    command:
      - sh
      - -c
      - |
        # heading TITLE ISO PCI
        heading() {
          part=$$1
          printf '\n== %s\nSupports ISO/IEC 27001:2022 Annex A %s; PCI DSS 4.0.1 %s\n' "$$@"
        }
        # gap TEXT: what is missing must not look like a clean result.
        gap() {
          echo "  $$1"
          case $$gaps in *"$$part"*) ;; *) gaps="$${gaps:+$$gaps, }$$part" ;; esac
        }
        # show TITLE COMMAND...
        show() {
          printf '\n%s\n' "$$1"
          shift
          text=$$("$$@" 2>&1) || gap "NOT READ, or only in part:"
          case $$text in *"Warning: node "*" did not respond"*) gap "INCOMPLETE: a node did not respond." ;; esac
          printf '%s\n' "$${text:-(none)}" | sed 's/^/  /'
        }
        scan() {
          runs=$$(swarmctl service runs --format '{{.Status}} {{.Run}} {{.EndedAt}} {{.Reason}}' -- "$$SCANNER" 2>&1) ||
            { gap "NOT READ: there is no scanner $$SCANNER, or it cannot be read: $$runs"; return; }
          read -r status run ended reason <<END
        $$(printf '%s\n' "$$runs" | grep -E '^(succeeded|failed) ')
        END
          [ -n "$$run" ] || { gap "NOT READ: $$SCANNER has no finished run."; return; }
          [ "$$(date -u -d "@$$(($$(date +%s) - SCAN_HOURS * 3600))" +%FT%T)~" \< "$$ended" ] ||
            gap "OUTDATED: the last scan is older than $$SCAN_HOURS hours."
          [ "$$status" = succeeded ] || gap "INCOMPLETE: the scan failed: $$reason"
          show "Run $$run of $$SCANNER ended at $$ended. Each node's last line counts its findings:" scan_log
          # A job leaves out nodes that are paused or down, although their tasks may run.
          nodes=$$(swarmctl node ls --format '{{if ne .Availability "Drain"}}{{.Hostname}}{{end}}' 2>&1) ||
            { gap "NOT READ: the nodes: $$nodes"; return; }
          for node in $$nodes; do
            printf '%s\n' "$$text" | cut -d ' ' -f 1 | grep -qxF -e "$$node:" ||
              gap "INCOMPLETE: node $$node is not in the scan."
          done
        }
        scan_log() {
          log=$$(swarmctl service runs --logs "$$run" -- "$$SCANNER" 2>&1)
          result=$$?
          printf '%s\n' "$${log:-The log of the run is empty.}"
          case $$log in *": not scanned: "* | *"lacks newer vulnerabilities"*) return 1 ;; esac
          [ "$$result" = 0 ] && [ -n "$$log" ]
        }
        volumes() {
          swarmctl volume status --format '{{.Name}}:
            {{- if .LastBackupAt}} backed up at {{.LastBackupAt}} (snapshot {{.Snapshot}}){{else}} NOT BACKED UP{{end}}
            {{- if .VerifiedAt}}; verified at {{.VerifiedAt}} (snapshot {{.VerifiedSnapshot}}: {{.Check}})
            {{- else}}; NOT VERIFIED{{end}}
            {{- with .BackupFailedAt}}; a backup FAILED at {{.}}{{end}}
            {{- with .VerifyFailedAt}}; a verification FAILED at {{.}}{{end}}'
        }
        providers() {
          names=$$(swarmctl auth provider ls -q) || return
          for name in $$names; do
            printf '%s: ' "$$name"
            swarmctl auth provider inspect --format '{{json .}}' -- "$$name" || return
          done
        }
        sockets() {
          ids=$$(swarmctl service ls -q) || return
          list=$$(swarmctl service inspect --format '{{$$spec := .Spec}}
            {{- range .Spec.TaskTemplate.ContainerSpec.Mounts}}
            {{- if or (eq .Source "/var/run/docker.sock") (eq .Source "/run/docker.sock")}}{{$$spec.Name}}: role
            {{- " "}}{{or (index $$spec.Labels "com.swarmd.api.role") "admin"}}, stacks
            {{- " "}}{{or (index $$spec.Labels "com.swarmd.api.stacks") "all"}}{{println}}{{end}}{{end}}' $$ids) || return
          printf '%s\n' "$$list" | sed '/^$$/d'
        }

        gaps=
        echo "Security report of $$(date -u +%FT%TZ), run $$SWARMD_RUN of $$JOB"
        echo "It is evidence for an assessor, and does not show compliance with any standard."

        heading "CIS Docker Benchmark" "8.9" "2.2.1, 2.2.6"
        report=$$(swarmctl doctor --cis)
        if [ -n "$$report" ]; then printf '\n%s\n' "$$report"; else gap "NOT READ: the checks did not run."; fi

        heading "Vulnerability scan" "8.8" "6.3.1, 11.3.1"
        scan

        heading "Backups" "8.13" "12.10.1"
        show "Volumes of services (bind mounts and the swarm's own state are not covered):" volumes

        heading "Access" "5.15, 5.18, 8.2" "7.2.4, 7.2.5.1"
        show "Tokens and sessions:" swarmctl token ls
        show "Roles of client certificates (any other is an admin, unless * has a role):" swarmctl certificate-role ls
        show "Sign-in providers and their rules:" providers
        show "Services with an API socket (check 5.32 also finds those that mount a node's own):" sockets
        show "Tunnels:" swarmctl tunnel ls
        show "Peered swarms:" swarmctl peer ls
        printf '\nRoot on a manager is an admin too. Accounts on the nodes are not covered.\n'

        heading "Expiry" "5.17, 8.24" "4.2.1.1, 8.6.3"
        show "Certificates and tokens with an end date (at most 100 of each kind):" swarmctl system expiries

        printf '\nEnd of the report. Parts with gaps: %s\n' "$${gaps:-none}"
        [ -n "$$report" ] || exit 2
        # This job's own socket is no reason to fail.
        own="PROBLEM  5.32  services that mount the API socket with the role admin: $$JOB"
        report=$$(printf '%s\n' "$$report" | grep -vxF "$$own")
        for check in $$REQUIRED; do
          case $$report in *"PROBLEM  $$check "*) echo "The required check $$check has a problem."; exit 1 ;; esac
        done
    user: "65534"
    cap_drop: [ALL]
    read_only: true
    environment:
      # The numbers of the checks that must pass. By default: no service is privileged, or has an admin's API socket.
      REQUIRED: "${CIS_REQUIRED-5.5 5.32}"
      # The job whose last finished run is quoted, and the age at which that counts as outdated.
      SCANNER: "${CIS_SCANNER:-scanner_scan}"
      SCAN_HOURS: "${CIS_SCAN_HOURS:-48}"
      JOB: "{{.Service.Name}}"
      SWARM_HOST: unix:///var/run/docker.sock
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - ${SWARMCTL_PATH:-/usr/bin/swarmctl}:/usr/local/bin/swarmctl:ro
    deploy:
      mode: replicated-job
      restart_policy: {condition: none}
      placement: {constraints: ["node.role == manager"]}
      resources:
        limits: {cpus: "1", memory: 256M, pids: 512}
      labels:
        com.swarmd.cron.schedule: "${CIS_SCHEDULE:-15 3 * * *}"
        com.swarmd.cron.timeout: 10m
        com.swarmd.cron.history: "100"
        # Only an admin can list tokens, certificates' roles and sign-in rules. An operator can read all the rest.
        com.swarmd.api.role: "${CIS_ROLE:-admin}"
