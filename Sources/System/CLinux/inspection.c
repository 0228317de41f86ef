#include "clinux_inspection.h"
#include <sys/timex.h>

// The test that timedatectl uses: some time services leave STA_UNSYNC set, but all bound the maximum error.
int clinux_clock_is_synchronized(void) {
    struct timex state = {0};
    return adjtimex(&state) >= 0 && state.maxerror < 16000000;
}
