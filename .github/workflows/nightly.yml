name: Nightly

on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      steps: ${{ steps.list.outputs.steps }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        run: echo "steps=$(bin/nightly list | jq -Rsc 'split("\n")[:-1]')" >> "$GITHUB_OUTPUT"

  step:
    needs: list
    name: ${{ matrix.step }}
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.list.outputs.steps) }}
    runs-on: ubuntu-latest
    timeout-minutes: 350
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # bin/earlier-version builds the previous release from the history.
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          # The last version is the default. Only the step "upgrade" needs JDK 17.
          java-version: |
            17
            25
          cache: maven
      - if: matrix.step == 'tests'
        run: sudo apt-get update && sudo apt-get install -y --no-install-recommends strace prometheus
      # The step ends before the job does, so that its log is uploaded after a timeout too.
      - run: JAVA_HOME_17="$JAVA_HOME_17_X64" bin/nightly ${{ matrix.step }}
        timeout-minutes: 340
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: nightly-${{ matrix.step }}
          path: |
            target/nightly
            target/models/*.log
            **/target/*-reports
            **/target/fuzz/*-*
