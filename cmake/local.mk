# The package for find_package(p2popt).
cmakedir = $(libdir)/cmake/p2popt
cmake_DATA = p2popt-config.cmake p2popt-config-version.cmake
EXTRA_DIST += %D%/p2popt-config.cmake.in %D%/p2popt-config-version.cmake.in
CLEANFILES += $(cmake_DATA)

# p2popt.pc changes with the folders of the installation.
p2popt-config.cmake: %D%/p2popt-config.cmake.in p2popt.pc
	$(AM_V_GEN)$(substitute) $(srcdir)/%D%/$@.in >$@
p2popt-config-version.cmake: %D%/p2popt-config-version.cmake.in p2popt.pc
	$(AM_V_GEN)$(substitute) $(srcdir)/%D%/$@.in >$@
