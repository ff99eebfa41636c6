# All checks of tools/setup, each on its own new Debian system, and the commands of the README on Debian 13.
name: check
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: check-${{ github.ref }}
  cancel-in-progress: true
jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        check: [abi, arm64, bench, claims, clang, frameworks, launchers, lint, long, quick, sanitize, small, systems, untrusted, valgrind, wheels]
    name: ${{ matrix.check }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      # The tests make network and mount namespaces.
      options: --privileged --init
    env:
      CONFIGURE_FLAGS: --enable-werror
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      # The check lint needs the history, to find the changed files.
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      # With the sysroot /, the compilers of conda-forge use Debian's headers and libraries.
      - name: GCC 16 and CMake 4.4
        run: |
          micromamba create -y -p /opt/gcc --override-channels -c conda-forge gxx_impl_linux-64=16
          micromamba create -y -p /opt/cmake --override-channels -c conda-forge cmake=4.4
          for name in cc gcc c++ g++; do
              printf '#!/bin/sh\nexec /opt/gcc/bin/x86_64-conda-linux-gnu-%s --sysroot=/ "$@"\n' $name >/usr/local/bin/$name
              chmod +x /usr/local/bin/$name
          done
          ln -s /opt/cmake/bin/cmake /usr/local/bin/
          echo /opt/gcc/lib >/etc/ld.so.conf.d/00-gcc.conf && ldconfig
      - if: matrix.check == 'quick'
        run: tools/setup demo
      - run: tools/setup check-all ${{ matrix.check }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ matrix.check }}
          path: |
            build/*.out
            build/*/*.log
            build/*/tests/**/*.log
  # As a new user runs them: root only installs the packages, and warnings are not errors.
  debian-13:
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    container:
      image: debian:13
      options: --init
    steps:
      - uses: actions/checkout@v4
      - run: tools/setup deps
      - run: useradd --create-home guest && chown -R guest .
      - run: runuser -u guest -- tools/setup demo
      - run: runuser -u guest -- tools/setup check
      - run: runuser -u guest -- tools/setup install
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-debian-13
          path: |
            build/*.out
            build/*/*.log
            build/*/tests/**/*.log
