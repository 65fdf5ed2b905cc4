name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  # Every archive contains the same playground.
  playground:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: rustup toolchain install stable --profile minimal --no-self-update && rustup default stable
      - run: .ci/release playground
      - uses: actions/upload-artifact@v7
        with:
          name: playground
          path: target/dist/
          if-no-files-found: error

  # Profile-guided optimisation has to run the program, so each platform builds its own.
  build:
    needs: playground
    strategy:
      matrix:
        include:
          # A program needs the glibc that it was linked with, or a later one. These containers have 2.35.
          - { os: ubuntu-24.04, container: "ubuntu:22.04" }
          - { os: ubuntu-24.04-arm, container: "ubuntu:22.04" }
          - { os: macos-latest }
          - { os: windows-latest }
    runs-on: ${{ matrix.os }}
    container: ${{ matrix.container }}
    timeout-minutes: 120
    steps:
      - name: Install a C compiler and rustup in the container
        if: matrix.container
        run: |
          apt-get update -qq
          DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends build-essential ca-certificates curl git
          curl --proto '=https' --tlsv1.2 -sSf https://sh.rustup.rs | sh -s -- -y --no-modify-path --default-toolchain none
          echo "$HOME/.cargo/bin" >>"$GITHUB_PATH"
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: playground
          path: target/dist
      - run: rustup toolchain install stable --profile minimal --no-self-update && rustup default stable
      - run: .ci/release program
      - uses: actions/upload-artifact@v7
        with:
          name: program-${{ matrix.os }}
          path: target/dist/*.tar.gz
          if-no-files-found: error

  draft:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          path: target/dist
          merge-multiple: true
      - run: .ci/release checksums
      - run: gh release create "$GITHUB_REF_NAME" target/dist/* --draft --verify-tag --notes "See CHANGELOG.md."
        env:
          GH_TOKEN: ${{ github.token }}
