# P2P_COMPILER: the sources are C23. An older compiler would stop at an obscure error in the middle of the build.
AC_DEFUN([P2P_COMPILER], [
  AC_MSG_CHECKING([whether $CC is GCC 16, Clang 22 or later])
  AC_COMPILE_IFELSE([AC_LANG_SOURCE([[
    #if __GNUC__ < 16 && __clang_major__ < 22
    #error too old
    #endif
    int recent;]])], [AC_MSG_RESULT([yes])], [
    AC_MSG_RESULT([no])
    AC_MSG_ERROR([CC=$CC: expected GCC 16, Clang 22 or later; on Debian, install clang-22 and set CC=clang-22])])])

# P2P_RUNPATH: comes before LT_INIT. Some linkers write RPATH by default, which LD_LIBRARY_PATH cannot override. libtool
# would then link each program again when it first runs, and p2popt-lab would start a p2popt that finds no library.
AC_DEFUN([P2P_RUNPATH], [
  p2p_saved_LDFLAGS=$LDFLAGS
  LDFLAGS="-Wl,--enable-new-dtags $LDFLAGS"
  AC_LINK_IFELSE([AC_LANG_PROGRAM([], [])], [], [LDFLAGS=$p2p_saved_LDFLAGS])])
