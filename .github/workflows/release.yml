# Releases the commit of a tag such as v1.0.0. Each architecture is tested and built where it runs; one machine joins and signs them.
# A manual run tests and builds, but publishes nothing.
#
# The repository's variable REGISTRY says where to, as HOST/PATH. The password is the workflow's own token, unless there is a secret REGISTRY_PASSWORD.
# The variable UPSTREAM_REGISTRY is the HOST/PATH of upstream MetalLB's images, which the compatibility tests run.
name: release
on:
  push:
    tags: ['v*']
  workflow_dispatch:
    inputs:
      version:
        description: The version of the selected commit. Nothing is published.
        required: true
env:
  RELEASE_VERSION: ${{ inputs.version || github.ref_name }}
permissions:
  contents: read
jobs:
  preflight:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
    - uses: actions/checkout@v5
    - run: hack/release "${RELEASE_VERSION#v}" --registry "$REGISTRY" --check
      env:
        REGISTRY: ${{ vars.REGISTRY }}
  checks:
    needs: preflight
    strategy:
      fail-fast: false
      matrix:
        check: [e2e, release, upstream, oldest-kubernetes]
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    container:
      image: swift:6.3.1-bookworm
      options: --privileged --cgroupns=host --volume /var/lib/metallb-lab
    env:
      METALLB_TEST_ALL: '1' # run whole test matrices instead of samples
      METALLB_OPTIMIZE_SIMULATIONS: '1'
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
  amd64:
    needs: preflight
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container: &container
      image: swift:6.3.1-bookworm
      options: --privileged --cgroupns=host --volume /var/lib/metallb-lab
    steps: &build-parts
    - uses: actions/checkout@v5
    - run: git config --system --add safe.directory '*' # the checkout belongs to another user
    - run: hack/test
      env:
        METALLB_TEST_ALL: '1'
        METALLB_OPTIMIZE_SIMULATIONS: '1'
    - run: hack/release "${RELEASE_VERSION#v}" --parts-only
    # Put the lab next to the binaries that were just packaged, and run the packaged image on its nodes.
    - run: hack/build
      env:
        METALLB_PRODUCT: metallb-lab
    - run: hack/test cluster --tier smoke
      env:
        METALLB_BINARIES: .build/scripts/release/stripped
        METALLB_IMAGE_ARCHIVE: .build/parts/metallb-linux-${{ github.job }}.tar
    - uses: actions/upload-artifact@v4
      with:
        name: parts-${{ github.job }}
        path: .build/parts
        include-hidden-files: true
    - if: failure()
      uses: actions/upload-artifact@v4
      with:
        name: logs-${{ github.job }}
        path: .build/test-results
        include-hidden-files: true
  arm64:
    needs: preflight
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 180
    container: *container
    steps: *build-parts
  release:
    needs: [checks, amd64, arm64]
    # If arm64 fails or times out, it uploads no parts, and the release is only for amd64.
    if: ${{ !cancelled() && github.event_name == 'push' && needs.checks.result == 'success' && needs.amd64.result == 'success' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write # the page of the release
      packages: write
      id-token: write # the identity that signs
    steps:
    - uses: actions/checkout@v5
    # A pattern would also match an artifact from the job `checks`, which runs other projects' images.
    - uses: actions/download-artifact@v4
      with:
        name: parts-amd64
        path: .build/parts
    - if: needs.arm64.result == 'success'
      uses: actions/download-artifact@v4
      with:
        name: parts-arm64
        path: .build/parts
    - run: hack/release "${RELEASE_VERSION#v}" --registry "$REGISTRY" --keyless --publish
      env:
        REGISTRY: ${{ vars.REGISTRY }}
        REGISTRY_USER: ${{ github.actor }}
        REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
        GH_TOKEN: ${{ github.token }}
