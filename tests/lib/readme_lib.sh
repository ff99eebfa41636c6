# A private installation, and a user who is not root, for the examples of the README. Sourced after swarm_lib.sh.
# shellcheck shell=sh disable=SC2154 # It shares variables with the script that sources it.
root=$work/root

installs() { MAKEFLAGS='' make -s -C "$BUILDDIR" install DESTDIR="$root"; }
check "make install succeeds" installs
# installed FILE: print the folder in which it was installed.
installed() { dirname "$(find "$root" -name "$1" ! -path '*/bash-completion/*' ! -type d)"; }

mkdir home && cp -R "$SRCDIR/examples" home && chmod -R u+w home || exit 99
[ "$PYTHON" = : ] || ln -s "$PYTHON" "$(installed p2popt)/python3"

# as_user COMMAND...: run it without root privileges (65534 is the user nobody). A network namespace keeps the default
# ports free. Without namespaces, the examples use the loopback interface of the machine.
as_user() {
    if [ "$(id -u)" = 0 ]; then
        chmod 755 "$work" && chown -R 65534 home tmp
        set -- setpriv --reuid 65534 --regid 65534 --clear-groups "$@"
        alone="unshare --net"
    else
        alone="unshare --net --map-current-user --keep-caps"
    fi
    $alone ip link set lo up 2>/dev/null && set -- $alone sh -c 'ip link set lo up && exec "$@"' sh "$@"
    "$@"
}
# runs: runs the file `script`. The variables make up for DESTDIR.
# Nothing refers to the source tree or to the build.
runs() {
    as_user timeout 600 env -i -C home HOME="$work/home" TMPDIR="$TMPDIR" PATH="$(installed p2popt):/usr/bin:/bin" \
        LD_LIBRARY_PATH="$(installed libp2popt.so)" P2POPT_DATADIR="$(dirname "$(installed heart.svm.gz)")" \
        PYTHONPATH="$(installed _p2popt_cffi.py)" PKG_CONFIG_PATH="$(installed p2popt.pc)" \
        PKG_CONFIG_SYSROOT_DIR="$root" sh -ex ../script >output 2>&1 || { tail -n 30 output; return 1; }
}
