# `tools/setup package` copies this folder and the source archive to build/packages/conda. Build it there:
#     rattler-build build --channel conda-forge
context:
  version: 0.12.0

package:
  name: p2popt
  version: ${{ version }}

source:
  - path: p2popt-${{ version }}.tar.gz
    target_directory: p2popt
  - git: https://github.com/zeromq/czmq.git
    tag: v4.2.1
    target_directory: czmq
  - git: https://github.com/DEShawResearch/random123.git
    tag: v1.14.0
    target_directory: random123

build:
  skip: not linux

requirements:
  build:
    - gcc_${{ target_platform }} >=16
    - autoconf
    - automake
    - libtool
    - make
    - pkg-config
  host: [cffi, expat, jansson, libklu, libmicrohttpd, libsodium, libutf8proc, minizip, openblas, python >=3.11, yaml, zeromq >=4.3.4, zlib]
  run: [cffi, libopenblas, numpy, python]

tests:
  - script:
      - p2popt run --nodes 4 --problem logistic:lambda=1e-2 --data sample:heart --tolerance 1e-10
      - p2popt-lab claim --short marina
      - python -c "import p2popt"
  - package_contents:
      files:
        - lib/cmake/p2popt/p2popt-config.cmake
        - share/doc/p2popt/examples/CMakeLists.txt
        - share/man/man3/p2p_node_new.3

about:
  summary: Decentralised optimisation over slow links
  description: The library is linked dynamically against KLU from SuiteSparse (LGPL-2.1-or-later).
  license: MIT AND MPL-2.0 AND BSD-3-Clause
  license_file: [p2popt/LICENSE, czmq/LICENSE, random123/LICENSE]
