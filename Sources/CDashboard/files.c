// The dashboard's files. Each file in Page/ needs an entry, and must be UTF-8 text.
#include "dashboard.h"
#include <stddef.h>

#pragma clang diagnostic ignored "-Wc23-extensions"

#define BEGIN(name) {name, (const unsigned char[]){
#define END , 0}},

static const struct {
    const char *name;
    const unsigned char *text;
} files[] = {
// BEGIN("name.js")
// #embed "Page/name.js"
// END
{NULL, NULL}};

static int is_listed(int index) { return index >= 0 && (size_t)index < sizeof files / sizeof *files; }

const char *dashboard_file_name(int index) { return is_listed(index) ? files[index].name : NULL; }

const char *dashboard_file_text(int index) { return is_listed(index) ? (const char *)files[index].text : NULL; }
