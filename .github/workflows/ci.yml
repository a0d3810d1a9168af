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
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: |
            25
            17
          cache: maven
      # The script installs these packages itself only when it runs as root.
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends strace prometheus
      - run: JAVA_HOME_17="$JAVA_HOME_17_X64" JAVA_HOME_25="$JAVA_HOME_25_X64" bash .ci/run

  jdk-25:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends strace prometheus
      - run: bash .ci/run jdk-25
