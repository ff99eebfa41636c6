#!/bin/bash
set -eu

# Only the tool needs czmq, for its certificates, so it is linked statically.
cd "$SRC_DIR/czmq"
./autogen.sh
./configure --prefix="$SRC_DIR/static" --disable-shared --with-pic --disable-drafts --disable-Werror \
    --without-{docs,uuid,libsystemd,liblz4,libcurl,nss,libmicrohttpd} CFLAGS="$CFLAGS -std=gnu11"
make -j"$CPU_COUNT" install

cd "$SRC_DIR/p2popt"
./configure --prefix="$PREFIX" --disable-static CPPFLAGS="$CPPFLAGS -isystem $SRC_DIR/random123/include" \
    CZMQ_CFLAGS="-I$SRC_DIR/static/include" CZMQ_LIBS="$SRC_DIR/static/lib/libczmq.a" \
    PYTHON="$PYTHON" pythondir="$SP_DIR" p2p_cv_pack_relocations=no
make -j"$CPU_COUNT" install systemdunit_DATA= dist_sysusers_DATA=
