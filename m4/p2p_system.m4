# What the operating system, its C library and its linker offer beyond POSIX. src/core/base/os/ replaces what is missing.

# P2P_CHECK_FEATURE(NAME, HEADERS, STATEMENTS): define HAVE_NAME if the statements compile and link.
AC_DEFUN([P2P_CHECK_FEATURE], [
  AC_CACHE_CHECK([for $1], [p2p_cv_$1],
    [AC_LINK_IFELSE([AC_LANG_PROGRAM([m4_foreach_w([header], [$2], [@%:@include <header>
])], [[$3]])], [p2p_cv_$1=yes], [p2p_cv_$1=no])])
  AS_IF([test "$p2p_cv_$1" = yes], [AC_DEFINE(AS_TR_CPP([HAVE_$1]), [1], [Whether to use $1.])])])

# P2P_CHECK_LINKER(NAME, OPTION): add the option to those of the shared library, if the linker takes it.
AC_DEFUN([P2P_CHECK_LINKER], [
  AC_CACHE_CHECK([whether the linker takes $1], [p2p_cv_linker_$1],
    [p2p_saved_LDFLAGS=$LDFLAGS
    LDFLAGS="$LDFLAGS -shared $2"
    AC_LINK_IFELSE([AC_LANG_PROGRAM], [p2p_cv_linker_$1=yes], [p2p_cv_linker_$1=no])
    LDFLAGS=$p2p_saved_LDFLAGS])
  AS_IF([test "$p2p_cv_linker_$1" = yes], [P2P_LIBRARY_LDFLAGS="$P2P_LIBRARY_LDFLAGS $2"])])

# The features that have a replacement. A test names each function without a call, so a missing declaration is an error.
AC_DEFUN([P2P_REPLACEABLE_FEATURES], [
  P2P_CHECK_FEATURE([accept4], [sys/socket.h], [(void)accept4; return accept4(0, 0, 0, SOCK_CLOEXEC);])
  P2P_CHECK_FEATURE([epoll], [sys/epoll.h], [return epoll_create1(EPOLL_CLOEXEC);])
  P2P_CHECK_FEATURE([eventfd], [sys/eventfd.h], [return eventfd_write(eventfd(0, EFD_CLOEXEC), 1);])
  P2P_CHECK_FEATURE([lgamma_r], [math.h], [(void)lgamma_r; return lgamma_r(1.5, &(int){ 0 });])
  P2P_CHECK_FEATURE([linux_madvise], [sys/mman.h], [return madvise(0, 0, MADV_HUGEPAGE | MADV_DONTNEED);])
  P2P_CHECK_FEATURE([malloc_trim], [malloc.h], [(void)malloc_trim; return mallopt(M_TRIM_THRESHOLD, 0);])
  P2P_CHECK_FEATURE([memfd_create], [sys/mman.h], [return memfd_create("", MFD_CLOEXEC);])
  P2P_CHECK_FEATURE([pipe2], [unistd.h], [(void)pipe2; return pipe2((int[2]){ 0 }, 0);])
  P2P_CHECK_FEATURE([prctl], [sys/prctl.h], [return prctl(PR_SET_PDEATHSIG | PR_SET_DUMPABLE, 0);])
  P2P_CHECK_FEATURE([sched_getaffinity], [sched.h],
    [cpu_set_t set; return sched_getaffinity(0, sizeof set, &set) + CPU_COUNT(&set);])
  P2P_CHECK_FEATURE([sock_cloexec], [sys/socket.h], [return SOCK_CLOEXEC;])
  P2P_CHECK_FEATURE([tcp_byte_counts], [linux/tcp.h], [return sizeof((struct tcp_info *)0)->tcpi_segs_in;])
  P2P_CHECK_FEATURE([tcp_user_timeout], [netinet/in.h netinet/tcp.h], [return TCP_USER_TIMEOUT;])
  # No program can test these two in a cross build.
  AS_CASE([$host_os], [linux*], [
    AC_DEFINE([HAVE_PROC_SELF], [1], [Whether to use the files in /proc.])
    AC_DEFINE([HAVE_SOCKET_INODES], [1], [Whether each socket has an inode.])])])

AC_DEFUN([P2P_SYSTEM], [
  AC_ARG_ENABLE([portable],
    [AS_HELP_STRING([--enable-portable], [use the portable replacements of the calls of Linux, to test them])],
    [], [enable_portable=no])
  AC_SEARCH_LIBS([pthread_create], [pthread], [], [AC_MSG_ERROR([no POSIX threads])])
  AS_IF([test "x$enable_portable" != xyes], [P2P_REPLACEABLE_FEATURES])
  # POSIX cannot name the user at the other end of a socket. Each system has one of these two.
  P2P_CHECK_FEATURE([so_peercred], [sys/socket.h], [return SO_PEERCRED + sizeof(struct ucred);])
  P2P_CHECK_FEATURE([getpeereid], [sys/types.h unistd.h], [(void)getpeereid; return getpeereid(0, 0, 0);])

  # An application may unload the library, as plugins do at exit, while its node threads are still running.
  P2P_CHECK_LINKER([nodelete], [-Wl,-z,nodelete])
  # clang gives the resolvers of target_clones default visibility, hence the pattern of the script beside P2P_API.
  echo '{ local: p2pi_*; };' >libp2popt.map
  P2P_CHECK_LINKER([version_script], [-Wl,--version-script=libp2popt.map])
  rm -f libp2popt.map
  AC_SUBST([P2P_LIBRARY_LDFLAGS])])
