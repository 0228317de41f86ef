#ifndef ALLOCATION_COUNT_H
#define ALLOCATION_COUNT_H
// How often this thread has called malloc. Only the tests link this module.
long allocation_count(void);
// How many more blocks this thread has allocated than it has freed.
long allocation_balance(void);
#endif
