#define _GNU_SOURCE
#include "clinux_bpf.h"
#include <linux/bpf.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

int clinux_bpf_load_classifier(const uint64_t *instructions, size_t count) {
    union bpf_attr request;
    memset(&request, 0, sizeof request);
    request.prog_type = BPF_PROG_TYPE_SCHED_CLS;
    request.insns = (uintptr_t)instructions;
    request.insn_cnt = (uint32_t)count;
    // Only some helpers require a licence.
    request.license = (uintptr_t)"";
    return (int)syscall(SYS_bpf, BPF_PROG_LOAD, &request, sizeof request);
}
