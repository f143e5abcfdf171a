name: Release

on:
  push:
    tags: ["[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  packages:
    name: ${{ matrix.directory }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # deploy/package needs a Debian host, and privileges for the mounts of its root trees.
    container:
      image: debian:12
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        include:
          - { directory: bookworm, arguments: --image bookworm }
          - { directory: trixie, arguments: trixie }
          - { directory: bookworm-arm64, arguments: --arch arm64 bookworm }
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Check that the tag is the version of the source
        run: |
          grep -qF "project(pxecluster VERSION $GITHUB_REF_NAME " CMakeLists.txt ||
            { echo "The tag $GITHUB_REF_NAME is not the version in CMakeLists.txt." >&2; exit 1; }
      - name: Build
        run: deploy/package ${{ matrix.arguments }}
      - uses: actions/upload-artifact@v4
        with:
          name: pxecluster-${{ github.ref_name }}-${{ matrix.directory }}
          path: |
            build/packages/${{ matrix.directory }}/*.deb
            build/packages/${{ matrix.directory }}/*.oci.tar
            build/packages/${{ matrix.directory }}/*.sources.txt
          if-no-files-found: error

  publish:
    needs: packages
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          path: built
          merge-multiple: true
      # GitHub replaces the ~ in an asset's name, and the list must have the names that are downloaded.
      - name: List the checksums
        run: |
          mkdir assets
          for file in built/*; do mv "$file" "assets/$(basename "$file" | tr '~' .)"; done
          (cd assets && sha256sum -- *) > SHA256SUMS
      - name: Attach the files to the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          NOTES: >-
            The changes are in deploy/docs/changelog.md.
            The agent's packages and the container image contain software from Debian, partly under the GPL, and non-free firmware.
            The files `*.sources.txt` link to the exact sources of each agent.
            For the container, `dpkg-query --show` lists the versions, whose sources are on https://snapshot.debian.org.
        run: |
          gh release view "$GITHUB_REF_NAME" > /dev/null ||
            gh release create "$GITHUB_REF_NAME" --verify-tag --notes "$NOTES"
          gh release upload "$GITHUB_REF_NAME" --clobber assets/* SHA256SUMS
