name: Systems by name

# Publishers move files and change keys. No test contacts them, so this does.
on:
  schedule:
    - cron: "17 5 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container:
      image: debian:12
    outputs:
      downloads: ${{ steps.list.outputs.downloads }}
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git gpgv jq
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Build the programs
        run: |
          deploy/install build
          cmake -S . -B build/check -G Ninja -DPXE_TESTS=OFF
          cmake --build build/check --target pxectl pxed
          tar -chf programs.tar build/check/ctl/pxectl build/check/node/pxed build/check/lib build/check/share
      - uses: actions/upload-artifact@v4
        with:
          name: programs
          path: programs.tar
      - name: List the downloads for amd64
        id: list
        run: |
          build/check/ctl/pxectl -o json system list > systems.json
          jq -r '[.systems[] | select(.arch == "amd64") | {name, image: .installer.image, option: ""}, {name, image: .disk.image, option: "--disk"}
                  | select(.image)] | "downloads=" + tojson' systems.json >> "$GITHUB_OUTPUT"
      - name: Check every address and signature
        run: build/check/ctl/pxectl system check

  install:
    name: ${{ matrix.image }}
    needs: check
    # One wrong address must not keep the other systems from being tried.
    if: ${{ !cancelled() && needs.check.outputs.downloads }}
    runs-on: ubuntu-24.04
    timeout-minutes: 200
    # The privileges are for network namespaces and KVM. The runner's /mnt has room for the nodes' copies of a medium.
    container:
      image: debian:12
      options: --privileged --init
      volumes: ["/mnt:/var/tmp"]
    strategy:
      fail-fast: false
      max-parallel: 4
      matrix:
        include: ${{ fromJSON(needs.check.outputs.downloads) }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          name: programs
      - name: Install the system and log in
        run: |
          tar -xf programs.tar
          deploy/install build lab loaders agent try
          timeout 3h deploy/try-system ${{ matrix.name }} ${{ matrix.option }} --build build/check
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: ${{ matrix.image }}
          path: |
            try-system.out/*.log
            try-system.out/screen.png
