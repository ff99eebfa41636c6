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
