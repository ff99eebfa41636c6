/* libzmq_host SWARM CERTIFICATE: makes and destroys one node. It fails if libzmq then points into libp2popt. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <link.h>
#include <p2popt.h>
#include <stdio.h>
#include <string.h>

typedef struct {
    size_t words, into_p2popt;
} counts;

static void
scan_segment(void *const *words, size_t count, counts *found)
{
    Dl_info target;

    found->words += count;
    for (size_t i = 0; i < count; i++)
        found->into_p2popt += dladdr(words[i], &target) && strstr(target.dli_fname, "libp2popt") != NULL;
}

/* The writable segments contain the table of imported functions. */
static int
scan_library(struct dl_phdr_info *library, size_t size, void *found)
{
    (void)size;
    if (strstr(library->dlpi_name, "libzmq") == NULL)
        return 0;
    for (const ElfW(Phdr) *s = library->dlpi_phdr; s < library->dlpi_phdr + library->dlpi_phnum; s++)
        if (s->p_type == PT_LOAD && (s->p_flags & PF_W))
            scan_segment((void **)(library->dlpi_addr + s->p_vaddr), s->p_filesz / sizeof(void *), found);
    return 0;
}

int
main(int argc, char **argv)
{
    double x[4] = { 0 };
    counts found = { 0 };
    p2p_node *node;

    if (argc != 3 || p2p_node_new_from_files(&node, argv[1], argv[2], (p2p_vec){ x, 4, P2P_F64 }) != P2P_OK) {
        fprintf(stderr, "no node: %s\n", p2p_last_error());
        return 2;
    }
    p2p_node_destroy(&node);
    dl_iterate_phdr(scan_library, &found);
    printf("%zu of %zu words of libzmq point into libp2popt\n", found.into_p2popt, found.words);
    return found.words == 0 || found.into_p2popt > 0;
}
