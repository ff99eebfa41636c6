# The parts of p2popt that a build may leave out, and their packages. See p2popt-build(7).

# P2P_PARTS
# Sets each of with_blas, with_klu, with_yaml, enable_catalogue, enable_formats, enable_tool and enable_web to yes or no.
AC_DEFUN([P2P_PARTS], [
AC_ARG_ENABLE([small], [AS_HELP_STRING([--enable-small],
  [optimise for size, and turn the tool, the web page, the formats, BLAS, KLU and YAML off unless they are asked for])],
  [], [enable_small=no])
AC_ARG_ENABLE([catalogue], [AS_HELP_STRING([--disable-catalogue],
  [leave out the research methods, compressors and aggregators])], [], [enable_catalogue=yes])
AC_ARG_ENABLE([tool], [AS_HELP_STRING([--disable-tool], [leave out p2popt and p2popt-lab, which need czmq])])
AC_ARG_ENABLE([web], [AS_HELP_STRING([--disable-web], [leave out the web page and the metrics server of the tool])])
AC_ARG_ENABLE([formats], [AS_HELP_STRING([--disable-formats],
  [leave out JSON, gzip, .npz and GraphML, and therefore the tool])])
AC_ARG_WITH([blas], [AS_HELP_STRING([--without-blas], [use plain C instead of OpenBLAS and LAPACK])])
AC_ARG_WITH([klu], [AS_HELP_STRING([--without-klu], [leave out the sparse solver for large Newton attempts])])
AC_ARG_WITH([yaml], [AS_HELP_STRING([--without-yaml], [leave out the parser of swarm.yaml, and therefore the tool])])

for p2p_given in "enable-small=$enable_small" "enable-tool=$enable_tool" "enable-web=$enable_web" \
    "enable-formats=$enable_formats" "with-blas=$with_blas" "with-klu=$with_klu" "with-yaml=$with_yaml" \
    "enable-catalogue=$enable_catalogue"; do
  AS_CASE([$p2p_given], [*= | *=yes | *=no], [], [AC_MSG_ERROR([--$p2p_given: expected yes or no])])
done

dnl A part that is asked for turns on the parts that it needs. A part whose needs are off is off.
AS_IF([test "$enable_small" = yes], [p2p_default=no], [p2p_default=yes])
AS_IF([test "$enable_web" = yes], [: ${enable_tool:=yes}])
AS_IF([test "$enable_tool" = yes], [: ${enable_formats:=yes} ${with_yaml:=yes}])
: ${with_blas:=$p2p_default} ${with_klu:=$p2p_default} ${with_yaml:=$p2p_default} ${enable_formats:=$p2p_default}
AS_IF([test "$enable_formats $with_yaml" != "yes yes"], [: ${enable_tool:=no}])
: ${enable_tool:=$p2p_default}
AS_IF([test "$enable_tool" = no], [: ${enable_web:=no}])
: ${enable_web:=$p2p_default}
AS_IF([test "$enable_web $enable_tool" = "yes no"],
  [AC_MSG_ERROR([the web page needs the tool: remove --disable-tool])],
  [test "$enable_tool $enable_formats" = "yes no"],
  [AC_MSG_ERROR([the tool needs the formats: remove --disable-formats])],
  [test "$enable_tool $with_yaml" = "yes no"],
  [AC_MSG_ERROR([the tool needs YAML: remove --without-yaml])])

AM_CONDITIONAL([WITH_BLAS], [test "$with_blas" = yes])
AM_CONDITIONAL([WITH_KLU], [test "$with_klu" = yes])
AM_CONDITIONAL([WITH_YAML], [test "$with_yaml" = yes])
AM_CONDITIONAL([WITH_CATALOGUE], [test "$enable_catalogue" = yes])
AM_CONDITIONAL([WITH_FORMATS], [test "$enable_formats" = yes])
AM_CONDITIONAL([WITH_TOOL], [test "$enable_tool" = yes])
AM_CONDITIONAL([WITH_WEB], [test "$enable_web" = yes])
AM_CONDITIONAL([WITH_ALL], [test "$with_blas $with_klu $enable_web $enable_catalogue" = "yes yes yes yes"])
AM_CONDITIONAL([WITH_NO_PART], [test "$with_blas $with_klu $with_yaml $enable_formats $enable_catalogue" = "no no no no yes"])

dnl The copies of the kernels for AVX2 and AVX-512 are a quarter of the library.
AS_IF([test "$enable_small" = yes], [: ${CFLAGS="-g -Os"} ${p2p_cv_target_clones=no}])
])

# P2P_MISSING(NAME, DEBIAN-PACKAGE, [OPTION])
# Adds a line to the error of P2P_PACKAGES.
AC_DEFUN([P2P_MISSING], [p2p_missing="$p2p_missing
  $1: install $2[]m4_ifval([$3], [, or configure with $3])"])

# P2P_PACKAGE(PREFIX, MODULE, DEBIAN-PACKAGE, [OPTION])
AC_DEFUN([P2P_PACKAGE], [PKG_CHECK_MODULES([$1], [$2], [], [P2P_MISSING([$2], [$3], [$4])])])

# P2P_LAPACK
# OpenBLAS includes LAPACK unless it was built with NO_LAPACK. In that case, a separate library is added to BLAS_LIBS.
AC_DEFUN([P2P_LAPACK], [
AC_MSG_CHECKING([for LAPACK])
p2p_saved_LIBS=$LIBS p2p_lapack=no
for p2p_libs in "$BLAS_LIBS" "-llapack $BLAS_LIBS"; do
  LIBS="$p2p_libs $p2p_saved_LIBS"
  AC_LINK_IFELSE([AC_LANG_CALL([], [dsyevd_])], [p2p_lapack=yes BLAS_LIBS=$p2p_libs; break])
done
LIBS=$p2p_saved_LIBS
AC_MSG_RESULT([$p2p_lapack])
AS_IF([test "$p2p_lapack" = no], [P2P_MISSING([LAPACK], [liblapack-dev], [--without-blas])])
])

# P2P_KLU
# SuiteSparse 5, as in Debian 12, has no pkg-config file. A link test works with every version, also in a cross build.
AC_DEFUN([P2P_KLU], [
AC_ARG_VAR([KLU_LIBS], [linker flags for KLU, by default -lklu])
: ${KLU_LIBS:=-lklu}
AC_MSG_CHECKING([for KLU])
p2p_saved_LIBS=$LIBS
LIBS="$KLU_LIBS $LIBS"
AC_LINK_IFELSE([AC_LANG_PROGRAM([[#include <suitesparse/klu.h>]], [[return !klu_analyze(0, 0, 0, 0);]])],
  [p2p_klu=yes], [p2p_klu=no])
LIBS=$p2p_saved_LIBS
AC_MSG_RESULT([$p2p_klu])
AS_IF([test "$p2p_klu" = no], [P2P_MISSING([KLU], [libsuitesparse-dev], [--without-klu])])
])

# P2P_PACKAGES
# Finds the packages of the chosen parts. One error names all that are missing.
AC_DEFUN([P2P_PACKAGES], [
p2p_missing=
P2P_PACKAGE([ZMQ], [libzmq >= 4.3.4], [libzmq3-dev])
P2P_PACKAGE([SODIUM], [libsodium >= 1.0.18], [libsodium-dev])
P2P_PACKAGE([UTF8PROC], [libutf8proc], [libutf8proc-dev])
AC_CHECK_HEADER([Random123/philox.h], [], [P2P_MISSING([Random123/philox.h], [librandom123-dev])])
AS_IF([test "$with_blas" = yes], [
  P2P_PACKAGE([BLAS], [openblas], [libopenblas-dev], [--without-blas])
  AS_IF([test -n "$BLAS_LIBS"], [P2P_LAPACK])])
AS_IF([test "$with_klu" = yes], [P2P_KLU])
AS_IF([test "$with_yaml" = yes], [P2P_PACKAGE([YAML], [yaml-0.1], [libyaml-dev], [--without-yaml])])
dnl The golden tests read JSON in every build.
PKG_CHECK_MODULES([JANSSON], [jansson >= 2.13], [p2p_jansson=yes], [p2p_jansson=no])
AM_CONDITIONAL([HAVE_JANSSON], [test "$p2p_jansson" = yes])
AS_IF([test "$enable_formats" = yes], [
  AS_IF([test "$p2p_jansson" = no], [P2P_MISSING([jansson >= 2.13], [libjansson-dev], [--disable-formats])])
  P2P_PACKAGE([EXPAT], [expat], [libexpat1-dev], [--disable-formats])
  P2P_PACKAGE([ZLIB], [zlib], [zlib1g-dev], [--disable-formats])
  P2P_PACKAGE([MINIZIP], [minizip], [libminizip-dev], [--disable-formats])])
AS_IF([test "$enable_tool" = yes], [P2P_PACKAGE([CZMQ], [libczmq >= 4.2], [libczmq-dev], [--disable-tool])])
AS_IF([test "$enable_web" = yes],
  [P2P_PACKAGE([MICROHTTPD], [libmicrohttpd >= 0.9.71], [libmicrohttpd-dev], [--disable-web])])
AS_IF([test -n "$p2p_missing" && test -z "$PKG_CONFIG"], [P2P_MISSING([pkg-config], [pkg-config])])
AS_IF([test -n "$p2p_missing"], [AC_MSG_ERROR([these packages are missing (with their names in Debian):$p2p_missing
--enable-small needs only libzmq, libsodium, utf8proc and Random123. See man/p2popt-build.7.])])
])

# P2P_PACK_RELOCATIONS
# The tables of options have 12,000 pointers, and an unpacked relocation has 24 bytes. Some linkers accept the option
# although their C library cannot load the result, so the test runs a program. A build that must also run with a glibc
# before 2.36 passes p2p_cv_pack_relocations=no.
AC_DEFUN([P2P_PACK_RELOCATIONS], [
AC_CACHE_CHECK([whether packed relocations work], [p2p_cv_pack_relocations],
  [p2p_saved_LDFLAGS=$LDFLAGS
  LDFLAGS="$LDFLAGS -fPIE -pie -Wl,--fatal-warnings,-z,pack-relative-relocs"
  AC_RUN_IFELSE([AC_LANG_PROGRAM([[int one = 1, *volatile pointer = &one;]], [[return *pointer != 1;]])],
    [p2p_cv_pack_relocations=yes], [p2p_cv_pack_relocations=no], [p2p_cv_pack_relocations=no])
  LDFLAGS=$p2p_saved_LDFLAGS])
AS_IF([test "$p2p_cv_pack_relocations" = yes], [P2P_LDFLAGS="$P2P_LDFLAGS -Wl,-z,pack-relative-relocs"])
])
