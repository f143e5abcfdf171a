name: Ubuntu and Rocky

# The tests run on Debian, so this installs pxecluster on the real systems.
on:
  schedule:
    - cron: "17 6 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # Ubuntu 24.04 builds natively, and 22.04 builds the portable packages in a container.
  setup:
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-22.04, ubuntu-24.04]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: sudo deploy/setup
      - run: sudo tests/installed-node
      - run: sudo pxecluster-uninstall

  readme:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: sudo deploy/demo
      - run: sudo tests/run

  deb:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: sudo deploy/package portable
      - uses: actions/upload-artifact@v4
        with:
          name: rpm
          path: build/packages/portable/*.rpm
      - run: sudo apt-get install --yes ./build/packages/portable/*.deb
      - run: sudo tests/installed-node
      - run: sudo apt-get purge --yes pxecluster

  # The containers have Rocky's systemd, but the runner's kernel and no SELinux.
  rpm:
    needs: deb
    if: ${{ !cancelled() }}
    strategy:
      fail-fast: false
      matrix:
        release: [8, 9, 10]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          name: rpm
      - name: Start Rocky Linux
        run: |
          sudo podman run --detach --name rocky --privileged --systemd always --volume "$PWD:/source:ro" \
            docker.io/rockylinux/rockylinux:${{ matrix.release }}-ubi-init
      - run: sudo podman exec rocky sh -c 'dnf install --assumeyes diffutils iproute /source/*.rpm'
      - run: sudo podman exec rocky /source/tests/installed-node
      - run: sudo podman exec rocky dnf remove --assumeyes pxecluster
