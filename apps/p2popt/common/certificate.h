/* Key files in CZMQ's CURVE certificate format: NAME holds the public key, and NAME_secret (mode 0600) both keys. */
#ifndef CERTIFICATE_H
#define CERTIFICATE_H

#include "common/command.h"

/** As p2p_identity_new. After this function and after certificate_read, the process writes no core dump. */
p2p_status certificate_new(p2p_identity *identity);

/**
 * Save both files of a key pair, all or nothing.
 *
 * @param path  of the public file.
 * @param name  goes into the certificate as its metadata "name", beside the public "signing-key".
 * @param force replace files that exist; otherwise they are an error.
 * @return P2P_OK; P2P_EIO (the message names the file).
 */
p2p_status certificate_write(const char *path, const char *name, const p2p_identity *identity, bool force);
/** Like certificate_write, as a part of a save. */
p2p_status certificate_save(p2p_save *save, const char *path, const char *name, const p2p_identity *identity,
                            bool force);

/** Returns the name of a site from the fields `name` and `exact-name` of its certificate. Either may be "". */
p2p_text certificate_name(const char *shown, const char *hex);

/**
 * Replace a key pair by a new one and keep the old one as PATH.old and PATH.old_secret.
 * An earlier backup moves to PATH.old-N, with the first free N.
 *
 * @return as certificate_write; P2P_EPARSE, P2P_EREFUSED as p2p_identity_read of the pair that is there.
 */
p2p_status certificate_rotate(const char *path, const char *name, const p2p_identity *identity);

/**
 * For a configuration with public keys, returns the only *.cert_secret file in its folder or, failing that, in the
 * working directory. Otherwise returns NULL.
 */
const char *certificate_find(const char *swarm_file);

/** Returns the name of a site as a part of file names, which needs no quotes in a shell. Without a name: its rank. */
p2p_text site_file_name(const p2p_swarm *swarm, size_t rank);

/** Remove both files. */
void certificate_remove(const char *path);

/**
 * The key pair of what a user names: from FILE_secret where there is one, else from FILE itself. As
 * p2p_identity_read.
 */
p2p_status certificate_read(const char *file, p2p_identity *identity);

#endif
