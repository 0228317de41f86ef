// The bpf system call, which the C library does not wrap.
#ifndef CLINUX_BPF_H
#define CLINUX_BPF_H
#include <stddef.h>
#include <stdint.h>
/// Loads a traffic control program. Returns its descriptor, or -1 with errno.
int clinux_bpf_load_classifier(const uint64_t *instructions, size_t count);
#endif
