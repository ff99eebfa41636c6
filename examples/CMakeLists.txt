# A project that uses an installed p2popt. Copy this folder, and run:
#     cmake -B build && cmake --build build && build/embed
# If p2popt is installed under a non-standard prefix, add -DCMAKE_PREFIX_PATH=PREFIX to the first command.
cmake_minimum_required(VERSION 4.4)
project(p2popt-examples C)
set(CMAKE_C_STANDARD 23)
set(CMAKE_CXX_STANDARD 23)

find_package(p2popt 0.6 REQUIRED)

# A plug-in for the tool: p2popt list --plugin build/libplugin.so
add_library(plugin MODULE plugin.c)
target_link_libraries(plugin PRIVATE p2popt::p2popt m)

# Every other C file is a standalone program.
file(GLOB sources *.c)
list(FILTER sources EXCLUDE REGEX "/plugin\\.c$")
foreach(source IN LISTS sources)
  cmake_path(GET source STEM program)
  add_executable(${program} "${source}")
  target_link_libraries(${program} PRIVATE p2popt::p2popt m)
endforeach()

# The C++ example, if a C++ compiler is available.
include(CheckLanguage)
check_language(CXX)
if(CMAKE_CXX_COMPILER)
  enable_language(CXX)
  add_executable(portfolio portfolio.cc)
  target_link_libraries(portfolio PRIVATE p2popt::p2popt)
endif()
