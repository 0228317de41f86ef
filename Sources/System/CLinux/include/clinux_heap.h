// What this process keeps in memory: the C library's heap, whose defaults suit machines with many cores.
#ifndef CLINUX_HEAP_H
#define CLINUX_HEAP_H
/// One arena for all threads (glibc's default is eight for each core, each keeping what it once held). All but
/// the first grow by one mprotect(2) a page: three such calls for every four objects that a cluster stored.
void clinux_limit_heap(void);
/// Gives free memory back to the kernel.
void clinux_trim_heap(void);
/// Keeps 4 MiB of free memory, so that a copy does not pay for the page faults of each batch of its pieces again.
void clinux_pad_heap(void);
#endif
