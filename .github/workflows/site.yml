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
    # A new repository or a fork has no site yet, and its pushes should not fail for that.
    if: github.event.repository.has_pages || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/configure-pages@v6
      - run: rustup toolchain install stable --profile minimal --no-self-update && rustup default stable
      # The book gets a folder, because it has a page that is also named playground.html.
      - name: Build the book and the playground
        run: |
          .ci/book --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_SHA"
          mkdir _site
          mv target/book _site/docs
          echo '<!doctype html><meta http-equiv="refresh" content="0; url=docs/"><a href="docs/">The manual</a>' > _site/index.html
          src/playground/build _site/playground.html
      - uses: actions/upload-pages-artifact@v5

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
        uses: actions/deploy-pages@v5
