# Releases the commit of a tag such as v1.0.0. Each architecture is tested and built where it runs; one machine joins and signs them.
#
# The repository's variable REGISTRY says where to, as HOST/PATH. The password is the workflow's own token, unless there is a secret REGISTRY_PASSWORD.
# The variable UPSTREAM_REGISTRY is the HOST/PATH of upstream MetalLB's images, which the compatibility tests run.
name: release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
jobs:
  preflight:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
    - uses: actions/checkout@v5
    - run: hack/release "${GITHUB_REF_NAME#v}" --registry "$REGISTRY" --check
      env:
        REGISTRY: ${{ vars.REGISTRY }}
  checks:
    needs: preflight
    strategy:
      fail-fast: false
      matrix:
        check: [e2e, release, upstream, oldest-kubernetes]
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: swift:6.3.1-bookworm
      options: --privileged --cgroupns=host --volume /var/lib/metallb-lab
    env:
      METALLB_TEST_ALL: '1' # run whole test matrices instead of samples
    steps:
    - uses: actions/checkout@v5
      with:
        fetch-depth: 0 # to find the previous release
    - run: git config --system --add safe.directory '*' # the checkout belongs to another user
    # Only the tests use the cache. The released binaries are built from scratch.
    - uses: actions/cache/restore@v4
      with:
        path: |
          .build/scripts
          .build/kubernetes
          .build/programs
        key: scripts-${{ runner.arch }}-${{ hashFiles('Package.swift', 'hack/lib/**') }}
    - if: matrix.check == 'e2e'
      run: hack/test e2e
    - if: matrix.check == 'release'
      run: hack/test release
    - if: matrix.check == 'upstream'
      run: hack/test upstream
      env:
        METALLB_UPSTREAM_REGISTRY: ${{ vars.UPSTREAM_REGISTRY }}
    - if: matrix.check == 'oldest-kubernetes'
      run: hack/test cluster --tier smoke
      env:
        METALLB_KUBERNETES_VERSION: oldest
    - if: failure()
      uses: actions/upload-artifact@v4
      with:
        name: logs-${{ matrix.check }}
        path: .build/test-results
        include-hidden-files: true
  parts:
    needs: preflight
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    container:
      image: swift:6.3.1-bookworm
      options: --privileged --cgroupns=host --volume /var/lib/metallb-lab
    steps:
    - uses: actions/checkout@v5
    - run: git config --system --add safe.directory '*' # the checkout belongs to another user
    - run: hack/test
      env:
        METALLB_TEST_ALL: '1'
    - run: hack/release "${GITHUB_REF_NAME#v}" --parts-only
    - uses: actions/upload-artifact@v4
      with:
        name: ${{ matrix.runner }}
        path: .build/parts
        include-hidden-files: true
  release:
    needs: [checks, parts]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write # the page of the release
      packages: write
      id-token: write # the identity that signs
    steps:
    - uses: actions/checkout@v5
    - uses: actions/download-artifact@v4
      with:
        path: .build/parts
        pattern: ubuntu-*
        merge-multiple: true
    - run: hack/release "${GITHUB_REF_NAME#v}" --registry "$REGISTRY" --keyless --publish
      env:
        REGISTRY: ${{ vars.REGISTRY }}
        REGISTRY_USER: ${{ github.actor }}
        REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
        GH_TOKEN: ${{ github.token }}
