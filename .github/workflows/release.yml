# A tag vVERSION makes a draft of the release. A maintainer reads and publishes it.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: debian:12
      # The new systems of tools/check-release need mount namespaces.
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git debootstrap autopkgtest
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: tools/setup release
      - name: The tag names this version
        run: test -f "build/release/p2popt-${GITHUB_REF_NAME#v}.tar.gz"
      - run: tools/check-release
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: build/release
  draft:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          name: release
          path: release
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file NEWS release/*
        env:
          GH_TOKEN: ${{ github.token }}
