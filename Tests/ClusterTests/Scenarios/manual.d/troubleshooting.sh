# The examples of troubleshooting.md.
# shellcheck shell=bash
is_unreachable() { ctl service ls --format '{{.Verdict}}' | finds unreachable; }
await_unreachable() { eventually 30 "the verdict" is_unreachable; }
block_overlays() {
  cluster run 2 nft -f - <<<'table inet filter { chain input { type filter hook input priority 0; udp dport 4789 drop; }; }'
}
run_examples troubleshooting.md
cluster run 2 nft insert rule inet filter input udp dport 4789 accept
eventually 60 "no problem after the remedy" ctl doctor --cluster --wait 2s
cluster run 2 nft delete table inet filter
ctl service rm web >/dev/null
