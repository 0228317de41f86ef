#define _GNU_SOURCE
#include "private.h"
#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

extern char *swift_demangle(const char *name, size_t length, char *buffer, size_t *size, uint32_t flags);

// The program's own file, which still opens after an upgrade has replaced it. It is not read before a crash.
static const char *program(void) {
    static const char *mapped;
    if (mapped) return mapped;
    int file = open("/proc/thread-self/exe", O_RDONLY | O_CLOEXEC);
    if (file < 0) return NULL;
    void *bytes = mmap(NULL, lseek(file, 0, SEEK_END), PROT_READ, MAP_PRIVATE, file, 0);
    close(file);
    return mapped = bytes == MAP_FAILED ? NULL : bytes;
}

// Most of the program's functions are only in its symbol table, which dladdr does not read.
static const char *own_function(uintptr_t offset) {
    const char *file = program();
    if (!file) return NULL;
    const ElfW(Ehdr) *header = (const void *)file;
    const ElfW(Shdr) *sections = (const void *)(file + header->e_shoff);
    for (const ElfW(Shdr) *table = sections; table < sections + header->e_shnum; table++) {
        if (table->sh_type != SHT_SYMTAB) continue;
        const ElfW(Sym) *symbol = (const void *)(file + table->sh_offset);
        for (size_t left = table->sh_size / sizeof *symbol; left > 0; left--, symbol++) {
            if (ELF64_ST_TYPE(symbol->st_info) == STT_FUNC && offset - symbol->st_value < symbol->st_size) {
                return file + sections[table->sh_link].sh_offset + symbol->st_name;
            }
        }
    }
    return NULL;
}

void crash_report_describe(uintptr_t address, char *text, size_t size) {
    const char *name = NULL, *file = "";
    Dl_info found;
    struct link_map *object;
    if (dladdr1((void *)address, &found, (void **)&object, RTLD_DL_LINKMAP)) {
        address -= object->l_addr;
        // The program itself has no name in the loader's list.
        file = object->l_name;
        name = *file ? found.dli_sname : own_function(address);
    }
    if (!name) name = "unknown";
    // The process is about to end, so nothing is freed.
    const char *readable = swift_demangle(name, strlen(name), NULL, NULL, 0);
    snprintf(text, size, "%.400s [%s%s0x%lx]", readable ? readable : name, file, *file ? " " : "",
             (unsigned long)address);
}
