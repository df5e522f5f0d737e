# Runs each area of scripts/check.sh in a job of its own. Together, the areas contain every slow test file.
name: check

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:

permissions:
  contents: read

concurrency:
  group: check-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  area:
    strategy:
      fail-fast: false
      matrix:
        area: [server, web, phone, encryption, dart, kotlin, swift, python]
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      # The tests and Swift's Debian tree create mounts and namespaces. --init reaps the orphans of killed servers, and
      # the disk tests outgrow the default /dev/shm.
      options: --privileged --init --shm-size=1g
    env:
      LANG: C.UTF-8
      REQUIRE_HISTORY: 1 # a compatibility test fails, instead of being skipped, if the clone lacks its release
      # .ci/run explains these values.
      WERROR: 1
      RANDOM_FIRST: 1
      RANDOM_SEEDS: 60
      CHAOS_SEED: 1
      NODE_JOBS: 3
      FILE_SECONDS: 1200
    steps:
      # Without Git, the checkout would be an archive. The workspace belongs to another user than the container's.
      - name: Install Git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git
          git config --system safe.directory '*'
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: scripts/deps.sh test s3
      - run: scripts/check.sh ${{ matrix.area }}
      - name: Pack the logs # an artifact's paths may not contain a colon, as some of theirs do
        if: failure()
        run: tar -czf build/logs.tar.gz build/*/log
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: logs-${{ matrix.area }}
          path: build/logs.tar.gz
