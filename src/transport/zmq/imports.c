#include "config.h"

#include "transport/zmq/imports.h"

#include <dlfcn.h>
#include <link.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

typedef struct dl_phdr_info library;
typedef ElfW(Phdr) segment;
typedef ElfW(Dyn) dynamic_entry;
typedef ElfW(Rela) relocation;
typedef ElfW(Sym) symbol;

/* Returns the segment of this type that contains the address, or NULL. */
static const segment *
segment_at(const library *self, unsigned type, uintptr_t address)
{
    for (const segment *s = self->dlpi_phdr; s < self->dlpi_phdr + self->dlpi_phnum; s++)
        if (s->p_type == type && address - (self->dlpi_addr + s->p_vaddr) < s->p_memsz)
            return s;
    return NULL;
}

typedef struct {
    uintptr_t inside;
    library found;
} search;

static int
visit(library *candidate, size_t size, void *user)
{
    search *s = user;

    (void)size;
    s->found = *candidate;
    return segment_at(candidate, PT_LOAD, s->inside) != NULL;
}

/* Returns 0 if the dynamic section does not have the tag. */
static uintptr_t
value_of(const library *self, long tag)
{
    for (const segment *s = self->dlpi_phdr; s < self->dlpi_phdr + self->dlpi_phnum; s++)
        if (s->p_type == PT_DYNAMIC)
            for (const dynamic_entry *e = (void *)(self->dlpi_addr + s->p_vaddr); e->d_tag != DT_NULL; e++)
                if (e->d_tag == tag)
                    return e->d_un.d_val;
    return 0;
}

/* Some dynamic linkers add the base address to these values, and some do not. */
static const void *
table_of(const library *self, long tag)
{
    const uintptr_t value = value_of(self, tag);

    return (void *)(value < self->dlpi_addr ? self->dlpi_addr + value : value);
}

static p2pi_function *
find_slot(const library *self, long table, long bytes, const char *name)
{
    const relocation *r = table_of(self, table);
    const symbol *symbols = table_of(self, DT_SYMTAB);
    const char *names = table_of(self, DT_STRTAB);

    for (size_t left = value_of(self, bytes) / sizeof *r; left > 0; left--, r++) {
        const symbol *s = &symbols[r->r_info >> (sizeof r->r_info == 8 ? 32 : 8)];

        if (s->st_shndx == SHN_UNDEF && strcmp(names + s->st_name, name) == 0)
            return (p2pi_function *)(self->dlpi_addr + r->r_offset);
    }
    return NULL;
}

/* The dynamic linker protects each page that ends within the segment RELRO. */
static int
write_slot(const library *self, p2pi_function *slot, p2pi_function value)
{
    const uintptr_t size = (uintptr_t)sysconf(_SC_PAGESIZE), page = (uintptr_t)slot / size * size;
    const int protected = segment_at(self, PT_GNU_RELRO, page + size - 1) != NULL;

    if (protected && mprotect((void *)page, size, PROT_READ | PROT_WRITE) != 0)
        return 0;
    __atomic_store_n(slot, value, __ATOMIC_RELEASE);
    if (protected)
        mprotect((void *)page, size, PROT_READ);
    return 1;
}

/* With lazy binding, a slot points into its own library until the first call. */
int
p2pi_import_redirect(const void *inside, const char *name, p2pi_function replacement, p2pi_function *original)
{
    search s = { .inside = (uintptr_t)inside };
    const library *self = &s.found;
    p2pi_function *slot;

    if (!dl_iterate_phdr(visit, &s) || segment_at(self, PT_LOAD, (uintptr_t)replacement) != NULL ||
        value_of(self, DT_PLTREL) == DT_REL)
        return 0;
    if ((slot = find_slot(self, DT_JMPREL, DT_PLTRELSZ, name)) == NULL &&
        (slot = find_slot(self, DT_RELA, DT_RELASZ, name)) == NULL)
        return 0;
    *original = *slot;
    if (segment_at(self, PT_LOAD, (uintptr_t)*slot) != NULL)
        *original = (p2pi_function)(uintptr_t)dlsym(RTLD_DEFAULT, name);
    return *original != NULL && write_slot(self, slot, replacement);
}
