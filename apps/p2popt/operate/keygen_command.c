/* p2popt keygen: generates a node's key pair in CZMQ's certificate format. */
#include "commands.h"
#include "common/certificate.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

enum { OPTION_META_NAME = 256, OPTION_ROTATE, OPTION_SIGNING };

/* The signing key follows from the pair, which does not change. */
static int
print_signing_key(const char *file)
{
    char key[41];
    p2p_identity identity;
    p2p_status st = certificate_read(file, &identity);

    if (st == P2P_OK)
        st = p2p_identity_signing_key(&identity, key);
    p2p_identity_clear(&identity);
    if (st != P2P_OK)
        return command_failure(&keygen_command, st);
    puts(key);
    return command_flush(&keygen_command);
}

static int
run(int argc, char **argv)
{
    const char *path, *name = NULL;
    p2p_identity identity;
    int opt;
    bool rotate, signing;
    p2p_status st;

    while ((opt = command_next_option(&keygen_command, argc, argv)) != -1)
        if (opt == OPTION_META_NAME)
            name = optarg;
    rotate = command_is_given(OPTION_ROTATE);
    signing = command_is_given(OPTION_SIGNING);
    if (optind + 1 != argc)
        return command_usage_error(&keygen_command, "expected one FILE, found %d", argc - optind);
    if (command_is_forced() + rotate + signing > 1)
        return command_usage_error(&keygen_command, "--force, --rotate and --signing are mutually exclusive");
    if (signing && name != NULL)
        return command_usage_error(&keygen_command, "--signing: cannot be combined with --site-name");
    path = argv[optind];
    if (*path == '\0')
        return command_usage_error(&keygen_command, "FILE is empty");
    if (signing)
        return print_signing_key(path);
    if (name == NULL)
        name = strrchr(path, '/') != NULL ? strrchr(path, '/') + 1 : path;
    st = certificate_new(&identity);
    if (st == P2P_OK)
        st = rotate ? certificate_rotate(path, name, &identity)
                    : certificate_write(path, name, &identity, command_is_forced());
    sodium_memzero(identity.secret_key, sizeof identity.secret_key);
    if (st != P2P_OK)
        return command_failure(&keygen_command, st);
    puts(identity.public_key);
    return command_flush(&keygen_command);
}

static const command_option options[] = {
    OPTION_GROUP(GROUP_COMMON),
    { "site-name", OPTION_META_NAME, "TEXT", "name of the site, for p2popt init --site [FILE without its folder]" },
    { "rotate", OPTION_ROTATE, NULL, "replace the existing key pair, keeping the old one as FILE.old" },
    { "signing", OPTION_SIGNING, NULL, "only print the public signing key of FILE" },
    { "force", OPTION_FORCE, NULL, "overwrite existing files" },
    { NULL, 0, NULL, NULL },
};
const command keygen_command = {
    .name = "keygen",
    .summary = "Generate a key pair for a node",
    .usage = "[OPTION]... FILE",
    .options = options,
    .run = run,
    .examples = { { "Write site.cert and site.cert_secret", "p2popt keygen site.cert" },
                  { "Replace the key pair, and keep the old one", "p2popt keygen --rotate site.cert" } },
    .operands = "FILE",
};
