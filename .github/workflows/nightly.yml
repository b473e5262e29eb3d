# Runs everything that a release requires.
name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: 1.26.x
          check-latest: true
          cache-dependency-path: "**/go.sum"
      - run: make --keep-going verify lint chart vulnerabilities
  test-all:
    name: ${{ matrix.shard }}
    strategy:
      fail-fast: false
      matrix:
        # A test in test/suite/run checks that each test is in exactly one shard.
        shard:
          - SUBJECT=admission,operator,harness
          - SUBJECT=clusters
          - SUBJECT=docs
          - SUBJECT=health,traffic
          - SUBJECT=install,gitops
          - SUBJECT=kafka,tls
          - SUBJECT=kubernetes
          - SUBJECT=machines
          - SUBJECT=protection
          - SUBJECT=rebalance
          - SUBJECT=release
          - SUBJECT=scaling
          - SUBJECT=strimzi,older-strimzi SHARD=1/2
          - SUBJECT=strimzi,older-strimzi SHARD=2/2
          - SUBJECT=topics
        # These runners lack cgroup v1, so a maintainer runs this shard before a release.
        exclude:
          - shard: SUBJECT=machines
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare-tests
        with:
          shard: ${{ matrix.shard }}
      - run: make test-all ${{ matrix.shard }}
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        if: ${{ !cancelled() }}
        with:
          name: results-${{ strategy.job-index }}
          path: |
            out/tests/*/*/calls
            out/tests/**/log
            out/tests/**/_artifacts/**/*.log
            !out/tests/**/nodes/**
  permissions:
    needs: test-all
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: 1.26.x
          check-latest: true
          cache-dependency-path: "**/go.sum"
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          path: out/tests
          merge-multiple: true
      - run: mkdir out/calls && cp out/tests/*/*/calls/* out/calls && go run ./test/permissions out/calls
