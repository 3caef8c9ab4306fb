# Tests each change on both kinds of machines that releases are for.
name: test
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
        tier: [default, e2e]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    container:
      image: swift:6.3.1-bookworm
      options: --privileged --cgroupns=host --volume /var/lib/metallb-lab # tests make network namespaces, and run a Kubernetes in them
    env:
      METALLB_OPTIMIZE_SIMULATIONS: '1'
    steps:
    - uses: actions/checkout@v5
    - run: git config --system --add safe.directory '*' # the checkout belongs to another user
    - uses: actions/cache@v4
      with:
        path: |
          .build/scripts
          .build/kubernetes
          .build/programs
        key: scripts-${{ runner.arch }}-${{ hashFiles('Package.swift', 'hack/lib/**') }}
    - if: matrix.tier == 'default'
      run: hack/test
    - if: matrix.tier == 'e2e'
      run: hack/test e2e
    - if: failure()
      uses: actions/upload-artifact@v4
      with:
        name: logs-${{ matrix.runner }}-${{ matrix.tier }}
        path: .build/test-results
        include-hidden-files: true
  # What a Swift developer or an editor runs, without the scripts' options and packages
  swift:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: swift:6.3.1-bookworm
    steps:
    - uses: actions/checkout@v5
    - run: git config --system --add safe.directory '*' # the checkout belongs to another user
    - run: hack/lib/install-packages --build
    - uses: actions/cache@v4
      with:
        path: .build
        key: swift-${{ runner.arch }}-${{ hashFiles('Package.swift', 'hack/lib/**') }}
    - run: swift build
    - run: swift test
  containerfile:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
    - uses: actions/checkout@v5
    - run: docker build --tag metallb .
    - run: docker run --rm metallb --version
