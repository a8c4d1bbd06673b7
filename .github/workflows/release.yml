# Builds the release files for x86-64 and arm64 when a version is tagged, and attaches them to a draft release.
name: release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    # The tarball must run with glibc 2.34, and the libraries of newer distributions don't.
    container: debian:12
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false

      # The release includes the source of the bundled libraries, and Debian's archive has only their current versions.
      - name: Update the image's libraries
        run: apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq upgrade --yes

      - name: Build the release files
        run: sh scripts/release --tag "$GITHUB_REF_NAME" build/release

      - name: Test the tarball and the package
        run: |
          mkdir build/unpacked
          tar -C build/unpacked --strip-components 1 -xf build/release/localhsm-*.tar.gz
          sh packaging/smoke-test.sh build/unpacked/bin/localhsm
          build/unpacked/bin/localhsm run --mode NON_FIPS --crypto-user 'alice:Passw0rd!' -- \
            cloudhsm-cli key generate-asymmetric-pair ml-dsa --mldsa-algorithm ML-DSA-65 --public-label a --private-label b
          apt-get -qq update
          DEBIAN_FRONTEND=noninteractive apt-get -qq install --yes ./build/release/localhsm_*.deb
          sh packaging/smoke-test.sh

      - uses: actions/upload-artifact@v7
        with:
          name: release-${{ matrix.runner }}
          path: build/release/
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: release-*
          merge-multiple: true

      - name: Create a draft release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          sha256sum --check --strict localhsm-*.sha256
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --draft \
            --title "localhsm ${GITHUB_REF_NAME#v}" --generate-notes localhsm*
