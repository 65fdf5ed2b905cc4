# Publishes the playground and the manual with GitHub Pages. In the repository's settings, the source of Pages has to be "GitHub Actions".
name: site

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: site

defaults:
  run:
    shell: bash

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      - uses: actions/configure-pages@v5
      - run: rustup toolchain install stable --profile minimal --no-self-update && rustup default stable
      # The README becomes the front page. Jekyll copies the playground unchanged, because it has no front matter.
      - name: Gather the manual and the playground
        run: |
          mkdir -p target/site
          cp -r README.md CHANGELOG.md LICENSE-APACHE LICENSE-MIT docs scenarios target/site
          src/playground/build target/site/playground.html
      - uses: actions/jekyll-build-pages@v1
        with:
          source: target/site
          destination: _site
      - uses: actions/upload-pages-artifact@v3

  deploy:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}playground.html
    steps:
      - id: deployment
        uses: actions/deploy-pages@v4
