# Runs the tiers that a release requires, so that a failure is found before the tag. Also fails if upstream has a new release.
# Each shard also runs locally, for example with `hack/test release --shard 3/8`.
name: nightly
on:
  schedule:
  - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  upstream-release:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
    - uses: actions/checkout@v5
    - run: hack/check-upstream
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container: &container
      image: swift:6.3.1-bookworm
      options: --privileged --cgroupns=host --volume /var/lib/metallb-lab
    steps:
    - uses: actions/checkout@v5
    - run: git config --system --add safe.directory '*' # the checkout belongs to another user
    - uses: actions/cache@v4
      with: &build
        path: .build/scripts
        key: release-${{ runner.arch }}-${{ github.sha }}
    - run: hack/build
    - run: hack/build
      env:
        METALLB_PRODUCT: kubectl-metallb
    - run: hack/build
      env:
        METALLB_PRODUCT: metallb-lab
  test:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        shard:
        - release --shard 1/8
        - release --shard 2/8
        - release --shard 3/8
        - release --shard 4/8
        - release --shard 5/8
        - release --shard 6/8
        - release --shard 7/8
        - release --shard 8/8
        - upstream --shard 1/4
        - upstream --shard 2/4
        - upstream --shard 3/4
        - upstream --shard 4/4
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container: *container
    env:
      METALLB_BINARIES: .build/scripts/release/stripped
      METALLB_RELEASE_BINARIES: .build/scripts/release/stripped
      METALLB_UPSTREAM_REGISTRY: ${{ vars.UPSTREAM_REGISTRY }}
    steps:
    - uses: actions/checkout@v5
    - run: git config --system --add safe.directory '*' # the checkout belongs to another user
    - uses: actions/cache/restore@v4
      with: *build
    - run: hack/test ${{ matrix.shard }}
    - if: failure()
      uses: actions/upload-artifact@v4
      with:
        name: logs-${{ strategy.job-index }}
        path: .build/test-results
        include-hidden-files: true
