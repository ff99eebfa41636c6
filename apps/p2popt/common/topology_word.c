/* Accepts the name of an existing file as a topology on the command line. */
#include "common/topology_word.h"

#include <p2popt/internal/all.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* A sweep keeps several results. */
static struct kept_spec {
    struct kept_spec *earlier;
    char text[];
} * kept;

char *
topology_word(char *word)
{
    const size_t size = sizeof "file:()" + strlen(word);
    struct kept_spec *spec;
    struct stat about;

    if (stat(word, &about) != 0 || S_ISDIR(about.st_mode) ||
        p2p_spec_parse("topology", word, &(p2p_spec){ 0 }) == P2P_OK)
        return word;
    if ((spec = malloc(sizeof *spec + size)) == NULL)
        return word; /* the library then refuses it */
    snprintf(spec->text, size, strpbrk(word, ",(") != NULL ? "file:(%s)" : "file:%s", word);
    spec->earlier = kept;
    kept = spec;
    return spec->text;
}
