# Tests every push and pull request, and tries new seeds once a week. To repeat a job locally, run its last command.
name: ci

on:
  push:
    branches: ['**']
  pull_request:
  schedule:
    - cron: '17 3 * * 1'

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ubuntu:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # The x86-64 job keeps Ubuntu's restriction on user namespaces, because that is what users have.
      - if: matrix.runner == 'ubuntu-24.04-arm'
        run: sudo sh .ci/allow-namespaces
      # If CI is set, an unavailable package fails the run. Ubuntu 24.04 has no awscli package, so skip its tests instead.
      - run: env -u CI sh scripts/test

  debian:
    strategy:
      fail-fast: false
      matrix:
        # The image gcc:16 is based on Debian. The other two have no GCC 16, so they build with Clang.
        image: ['gcc:16', 'debian:12', 'debian:13']
    runs-on: ubuntu-24.04
    container:
      image: ${{ matrix.image }}
      # The tests create mount and network namespaces, and start daemons that an init process must reap.
      options: --privileged --init
      # The drill's overlay mounts can't store their changes on the container's own overlay file system.
      volumes: [/tmp]
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: sh .ci/allow-namespaces
      # GCC reports some warnings only when it optimizes.
      - run: LOCALHSM_OPTIMIZATION=2 sh scripts/test

  parts:
    strategy:
      fail-fast: false
      matrix:
        # 'static' checks that 'gcc' and 'thorough' raised every error, so these three parts share a job.
        parts: [gcc thorough static, exhaustive, postgres, browser, sanitize, tsan]
    runs-on: ubuntu-24.04
    container:
      image: gcc:16
      options: --privileged --init
      volumes: [/tmp]
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: sh .ci/allow-namespaces
      - run: .ci/run ${{ matrix.parts }}

  # To repeat this job locally, run 'sudo sh tests/fresh bare', because tests/bare changes the system that it runs on.
  bare:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --init
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: sh tests/bare

  action:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # Locally, 'sh scripts/package --install' does the same, without the cache.
      - uses: ./
      - run: sh packaging/smoke-test.sh

  # Each of these parts prints the seed with which you can repeat it.
  new-seeds:
    if: github.event_name == 'schedule'
    strategy:
      fail-fast: false
      matrix:
        part: [seeds, fuzz]
    runs-on: ubuntu-24.04
    container:
      image: gcc:16
      options: --privileged --init
      volumes: [/tmp]
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: sh .ci/allow-namespaces
      - run: .ci/run ${{ matrix.part }}
