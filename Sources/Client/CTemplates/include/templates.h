#ifndef TEMPLATES_H
#define TEMPLATES_H
// The name and the text of a file in Compose/, for indexes from 0. Both are NULL after the last file.
const char *_Nullable template_file_name(int index);
const char *_Nullable template_file_text(int index);
#endif
