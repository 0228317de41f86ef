#include "build_info.h"

// Scripts/package fills this section after linking, so that a new commit rebuilds nothing. The array is not const, or
// the compiler could assume that it is still empty.
__attribute__((used, section(".swarmd_commit"))) static char commit[64];

const char *build_info_commit(void) { return commit; }
