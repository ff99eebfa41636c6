AC_PREREQ([2.71])
AC_INIT([p2popt], [0.12.0], [], [p2popt])
AC_CONFIG_SRCDIR([include/p2popt.h])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_MACRO_DIRS([m4])
AC_CONFIG_HEADERS([config.h])
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects tar-ustar -Wall -Werror])
AM_SILENT_RULES([yes])
AC_REQUIRE_AUX_FILE([tap-driver.sh])
P2P_PARTS
AC_PROG_CC
AC_USE_SYSTEM_EXTENSIONS
P2P_COMPILER
P2P_RUNPATH
AM_PROG_AR
LT_INIT
AC_PROG_AWK
AC_PROG_SED
AC_SYS_LARGEFILE
AC_C_BIGENDIAN([AC_MSG_ERROR([big-endian machines are not supported: files and messages are little-endian])])
PKG_PROG_PKG_CONFIG
PKG_INSTALLDIR

# current:revision:age of libtool. The soname is current - age; see "Compatibility" in CONTRIBUTING.md.
AC_SUBST([P2P_VERSION_INFO], [8:0:1])

P2P_PACKAGES
PKG_CHECK_MODULES([CHECK], [check >= 0.15], [],
  [AC_MSG_NOTICE([no Check: install it and run configure again before make check])])
AC_SEARCH_LIBS([sqrt], [m], [], [AC_MSG_ERROR([no math library])])
AC_SEARCH_LIBS([iconv_open], [iconv], [], [AC_MSG_ERROR([no iconv])])
AC_SEARCH_LIBS([dlopen], [dl], [], [AC_MSG_ERROR([no dlopen])])
P2P_SYSTEM
AS_CASE([$CC], [*clang*], [AC_CHECK_PROGS([CXX], [clang++-22 clang++])], [AC_CHECK_PROGS([CXX], [g++ c++])])
AM_CONDITIONAL([HAVE_CXX], [test -n "$CXX"])
AC_CHECK_PROGS([MANDOC], [mandoc], [:])
AC_CHECK_PROGS([DOT], [dot], [:])

AC_ARG_VAR([PYTHON], [Python 3.11 or later with cffi, for the Python package; ":" leaves the package out])
AC_ARG_VAR([pythondir], [folder in which the Python package is installed])
AS_IF([test "x$prefix" = xNONE], [p2p_prefix=$ac_default_prefix], [p2p_prefix=$prefix])
# AM_PATH_PYTHON takes the first Python, and a folder that neither Debian nor pyenv searches.
AC_MSG_CHECKING([for Python 3.11 or later with cffi])
p2p_python=$("$srcdir/tools/choose-python" "$p2p_prefix" "$PYTHON")
PYTHON=$(echo "$p2p_python" | sed -n 1p)
AS_IF([test -z "$pythondir"], [pythondir='${prefix}'/$(echo "$p2p_python" | sed -n 2p)])
AC_MSG_RESULT([$PYTHON])
AM_CONDITIONAL([HAVE_PYTHON], [test "$PYTHON" != :])

AC_ARG_ENABLE([werror],
  [AS_HELP_STRING([--enable-werror], [treat compiler warnings as errors])], [], [enable_werror=no])
AC_ARG_ENABLE([sanitize],
  [AS_HELP_STRING([--enable-sanitize], [build with the address and undefined-behaviour sanitizers])],
  [], [enable_sanitize=no])
AC_ARG_ENABLE([fuzz],
  [AS_HELP_STRING([--enable-fuzz], [build the fuzz targets as libFuzzer programs (needs clang)])],
  [], [enable_fuzz=no])

# Rounding is part of the contract: no fused multiply-add (doc/PORTABILITY.md).
P2P_CFLAGS="-std=gnu23 -Wall -Wextra -fvisibility=hidden -fexceptions -ffp-contract=off"
P2P_LDFLAGS=
AS_IF([test "x$enable_werror" = xyes], [P2P_CFLAGS="$P2P_CFLAGS -Werror"])
AS_IF([test "x$enable_sanitize" = xyes], [
  P2P_CFLAGS="$P2P_CFLAGS -fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer"
  P2P_LDFLAGS="-fsanitize=address,undefined"])
AS_IF([test "x$enable_fuzz" = xyes], [
  P2P_CFLAGS="$P2P_CFLAGS -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all -Wno-pass-failed"
  P2P_LDFLAGS="-fsanitize=address,undefined"])
P2P_PACK_RELOCATIONS
AM_CONDITIONAL([LINUX], [test "${host_os#linux}" != "$host_os"])
AM_CONDITIONAL([SANITIZE], [test "x$enable_sanitize" = xyes])
AM_CONDITIONAL([FUZZ], [test "x$enable_fuzz" = xyes])
AC_SUBST([P2P_CFLAGS])

# Kernels for several instruction sets in one library (src/core/base/numeric/clones.h).
AC_CACHE_CHECK([whether $CC takes target_clones], [p2p_cv_target_clones],
  [p2p_saved_CFLAGS=$CFLAGS
  CFLAGS="$CFLAGS $P2P_CFLAGS -Werror"
  AC_LINK_IFELSE([AC_LANG_PROGRAM([[
    #include <limits.h>
    #if defined __linux__ && !defined __GLIBC__
    #error the loader of musl has no indirect functions
    #endif
    __attribute__((target_clones("default", "avx2", "arch=x86-64-v4"))) static float
    twice(float x)
    {
        return x + x;
    }]], [[return twice(0) != 0;]])], [p2p_cv_target_clones=yes], [p2p_cv_target_clones=no])
  CFLAGS=$p2p_saved_CFLAGS])
AS_IF([test "x$p2p_cv_target_clones" = xyes],
  [AC_DEFINE([HAVE_TARGET_CLONES], [1], [Whether the compiler takes __attribute__((target_clones(...))).])])
AC_SUBST([P2P_LDFLAGS])

AC_CONFIG_FILES([Makefile])
AC_OUTPUT
p2p_libraries="BLAS: $with_blas, KLU: $with_klu, YAML: $with_yaml"
AC_MSG_NOTICE([$p2p_libraries, formats: $enable_formats, tool: $enable_tool, web page: $enable_web, catalogue: $enable_catalogue])
