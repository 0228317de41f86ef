#ifndef ALLOCATION_COUNT_H
#define ALLOCATION_COUNT_H
// How often this thread has called malloc. Only the tests link this module.
long allocation_count(void);
#endif
