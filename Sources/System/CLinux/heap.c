#include "clinux_heap.h"
#include <malloc.h>

void clinux_limit_heap(void) { mallopt(M_ARENA_MAX, 1); }
void clinux_trim_heap(void) { malloc_trim(0); }
void clinux_pad_heap(void) { mallopt(M_TRIM_THRESHOLD, 4 << 20), mallopt(M_MMAP_THRESHOLD, 2 << 20); }
