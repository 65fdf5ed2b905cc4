name: test

on:
  push:
    branches: [main]
  pull_request:
  # A scheduled run is the full tier, and so is one that is started by hand.
  schedule:
    - cron: "47 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: test-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

defaults:
  run:
    shell: bash

env:
  CARGO_INCREMENTAL: 0
  PROPTEST_RNG_SEED: 20261123

jobs:
  # Formatting, lints, tests, the documentation, and the playground in a browser.
  linux:
    runs-on: ubuntu-latest
    # The script installs Debian's packages as root.
    container:
      # The compiler is pinned, because a new lint would fail an unrelated change. weekly.yml tries the newest.
      image: rust:1.100-trixie
      # tests/slurm/run needs a host name that resolves to loopback, and the tests of sockets make network namespaces.
      options: --hostname localhost --privileged
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: rustup component add clippy rustfmt
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends python3-pip
      - run: .ci/run ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 'full' || '' }}
        env:
          # Each weekly run tries other cases of the laws.
          PARTITA_LAW_FIRST: ${{ github.event_name == 'schedule' && format('{0}000', github.run_number) || '' }}
          CI_BASE: ${{ github.event.pull_request.base.sha || github.event.before }}

  # The golden digests of all bundled scenarios show that runs are the same on other platforms.
  platforms:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04-arm, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install stable --profile minimal --no-self-update
      # The manual quotes output with the paths of Unix.
      - run: cargo +stable test --locked --profile ci --test integration -- --skip what_the_pages_quote
      - run: cargo +stable test --locked --all-features --no-fail-fast
        if: ${{ !cancelled() }}

  minimum-rust:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - run: |
          version=$(sed -n 's/^rust-version = "\(.*\)"$/\1/p' Cargo.toml)
          rustup toolchain install "$version" --profile minimal --no-self-update
          cargo "+$version" check --locked --all-features

  licences:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - run: cargo install --locked cargo-deny --version '^0.20'
      - run: cargo deny --all-features --config .ci/deny.toml check licenses
