#!/bin/sh
# The wheels in build/wheel. FRAMEWORKS is an environment of conda with numpy, pyzmq and torch.
. "$SRCDIR/tests/lib/swarm_lib.sh"
wheels=$SRCDIR/build/wheel
unset P2POPT_DATADIR P2POPT_LIBRARY PYTHONPATH

# pip install . builds this wheel, and installs it.
plain() {
    /usr/bin/python3 -m pip install --quiet --no-index --no-deps --target plain "$wheels"/plain/*.whl &&
        PYTHONPATH=$work/plain /usr/bin/python3 -c "import sys, p2popt; p2popt.fit([[0], [1], [3]], [0, 1, 2], 'ridge', 3)
assert not {'torch', 'sklearn', 'networkx'} & set(sys.modules)" &&
        PYTHONPATH=$work/plain plain/bin/p2popt run --data sample:heart --nodes 3
}
check "the package of pip install has the library, the command and the data" plain

# CHOLMOD, UMFPACK and several other parts of SuiteSparse are under the GPL.
bundles_klu() {
    /usr/bin/python3 -m zipfile --list "$wheels"/*.whl >files || return 1
    for library in klu amd btf colamd suitesparseconfig; do
        said files "p2popt.libs/lib$library-" "licences/lib$library" || return 1
    done
    said files common-licenses/LGPL-2.1 && ! grep -E 'cholmod|umfpack|spqr|rbio|mongoose' files
}
check "the wheel has KLU with its licence, and no GPL part of SuiteSparse" bundles_klu

root=$work/root
# The new system has a shell and the C and C++ libraries, and nothing else of Debian.
make_system() {
    mkdir -p "$root/usr/lib" "$root/usr/lib64" "$root/usr/bin" "$root/proc" "$root/dev" "$root/etc" "$root$FRAMEWORKS" || return 1
    ln -s usr/lib usr/lib64 usr/bin "$root" || return 1
    mkdir -p "$root/tmp" "$root/guest" || return 1
    chmod 1777 "$root/tmp" "$root/guest" || return 1
    cp /etc/passwd /etc/hosts "$root/etc" || return 1
    cp /bin/dash "$root/bin/sh" || return 1
    cp "$wheels"/*.whl "$SRCDIR/tests/wheel/use_package.py" "$root/guest" || return 1
    dpkg-query --listfiles libc6 libgcc-s1 libstdc++6 zlib1g | grep '\.so' | grep -v 'gconv\|gdb' | while read -r file; do
        [ ! -f "$file" ] || { mkdir -p "$root$(dirname "$file")" && cp -L "$file" "$root$file"; }
    done
    chmod -R a+rX "$root"
}
# as_guest SCRIPT: run it in $root as the user nobody (65534). The mounts end with their namespace.
as_guest() {
    unshare --mount sh -ec 'mount -t proc proc "$0/proc"; mount --rbind /dev "$0/dev"; mount --bind -o ro "$1" "$0$1"
        exec env -i HOME=/guest PATH="/guest/new/bin:$1/bin" OMP_NUM_THREADS=1 \
            /usr/sbin/chroot --userspec=65534:65534 "$0" /bin/sh -ec "cd /guest; $2"' "$root" "$FRAMEWORKS" "$1"
}

if [ "$(id -u)" = 0 ] && unshare --mount true && make_system; then
    check "a user installs the wheel on a system without our libraries" as_guest \
        'python -m venv --system-site-packages new; new/bin/python -m pip install --no-index p2popt-*.whl'
    check "the command runs a swarm on sample data" as_guest 'p2popt run --data sample:heart --nodes 3; p2popt-lab --version'
    check "Python makes keys and trains, next to numpy, pyzmq and torch" as_guest 'python use_package.py'
else
    echo "ok $((n += 1)) - a system without our libraries # SKIP needs root and a mount namespace"
fi
plan
