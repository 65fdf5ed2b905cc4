name: weekly

on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # The lints of the newest compiler. The property tests try new cases here, unlike in test.yml, which runs the full tier weekly.
  newest-rust:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install stable --profile minimal --component clippy --no-self-update
      - run: cargo +stable test --locked --all-features --no-fail-fast
      - run: cargo +stable clippy --locked --workspace --all-targets --all-features -- -D warnings
        if: ${{ !cancelled() }}

  # partita-tokio and its examples, with the newest tokio: its unstable interfaces may change.
  async:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install stable --profile default --no-self-update && rustup default stable
      - run: cargo update --manifest-path examples/async/Cargo.toml tokio
      # The tests of sockets make network namespaces.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: PARTITA_CASES=500 examples/async/check

  # The real programs beside their templates. The table is for reading: the timings of a shared runner decide nothing.
  real-programs:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    container:
      image: debian:bookworm
      options: --privileged --shm-size=2g
    steps:
      - uses: actions/checkout@v7
      - run: tests/real/run measure --jobs 2
