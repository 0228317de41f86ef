#ifndef DASHBOARD_H
#define DASHBOARD_H
// The name and the text of a file in Page/, for indexes from 0. Both are NULL after the last file.
const char *_Nullable dashboard_file_name(int index);
const char *_Nullable dashboard_file_text(int index);
#endif
