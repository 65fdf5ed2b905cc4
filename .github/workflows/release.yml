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
  # Profile-guided optimisation has to run the program, so each platform builds its own.
  build:
    strategy:
      matrix:
        include:
          - { os: ubuntu-22.04, part: program }
          - { os: ubuntu-22.04-arm, part: program }
          - { os: macos-latest, part: program }
          - { os: windows-latest, part: program }
          - { os: ubuntu-latest, part: playground }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        if: matrix.part == 'playground'
        with:
          node-version: 22
      - run: rustup toolchain install stable --profile minimal --no-self-update && rustup default stable
      - run: .ci/release ${{ matrix.part }}
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.part }}-${{ matrix.os }}
          path: target/dist/
          if-no-files-found: error

  draft:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          path: target/dist
          merge-multiple: true
      - run: .ci/release checksums
      - run: gh release create "$GITHUB_REF_NAME" target/dist/* --draft --verify-tag --notes "See CHANGELOG.md."
        env:
          GH_TOKEN: ${{ github.token }}
