name: Nightly

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        run: echo "parts=$(scripts/nightly --json)" >>"$GITHUB_OUTPUT"

  # The parts include govulncheck, and the tests on the official images.
  part:
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # tests build released commits
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
      - run: .ci/in-debian make nightly PART="$PART"
        env:
          PART: ${{ matrix.part }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.part }}
          path: |
            bin/nightly
            bin/faults
            bin/simulation/*.trace
            **/testdata/fuzz
