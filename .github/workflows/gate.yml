name: Gate

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # tests read released commits
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
      - run: .ci/in-debian .ci/run
