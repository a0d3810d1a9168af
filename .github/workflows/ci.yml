name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # bin/earlier-version builds the previous release from the history.
      - uses: actions/cache@v5
        with:
          path: testing/compatibility/src/test/earlier/*/*.jar
          key: earlier-${{ hashFiles('testing/compatibility/src/test/earlier/releases.txt', 'bin/earlier-version') }}
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      # The script installs these packages itself only when it runs as root.
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends strace prometheus
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/setup-python@v6
        with:
          python-version: '3.13'
      - run: pip install -r docs/site/requirements.txt
      - run: bash .ci/run all
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: reports-check
          path: '**/target/*-reports'

  default-build:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - run: mvn -B -ntp verify
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: reports-${{ matrix.os }}
          path: '**/target/*-reports'
