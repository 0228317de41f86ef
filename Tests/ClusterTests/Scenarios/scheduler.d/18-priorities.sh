# The examples of priorities.md: a preemption, the queue, and an outside scheduler with a limited token.
# shellcheck shell=bash disable=SC2154 # common.sh defines `scenario_dir`.
stand_in "--reserve-cpu 4" "--reserve-cpu $(($(ctl node inspect -f '{{.Description.Resources.NanoCPUs}}' self) / 10 ** 9))"
export SSL_CERT_FILE=$scenario_dir/api.pem
since=$EPOCHSECONDS
run_examples priorities.md
is "the events" 1 "$(ctl events --since "$since" --until 0s --filter event=preempt | wc -l)"
