# Runs the open-ended searches and the benchmarks. No release waits for them.
name: search
on:
  schedule:
    - cron: "17 5 * * *"
  workflow_dispatch:
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  search:
    name: ${{ matrix.shard }}
    strategy:
      fail-fast: false
      matrix:
        # A test in test/suite/run checks that each test is in exactly one shard.
        shard:
          - SUBJECT=admission,operator,kafka,topics,traffic
          - SUBJECT=clusters,rebalance,scaling
          - SUBJECT=health
          - SUBJECT=protection,strimzi
          - SUBJECT=tls
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare-tests
        with:
          shard: ${{ matrix.shard }}
      - run: make search ${{ matrix.shard }}
  bench:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare-tests
      - run: make bench
