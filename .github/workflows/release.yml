name: Release

on:
  push:
    tags: ["[0-9]+.[0-9]+.[0-9]+"]
  # bundled.yml publishes further revisions of a release's packages.
  workflow_call:
    inputs:
      tag: { type: string, required: true }
      revision: { type: string, required: true }

env:
  TAG: ${{ inputs.tag || github.ref_name }}
  PXE_REVISION: ${{ inputs.revision || '1' }}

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
          - { directory: portable, arguments: portable }
          - { directory: portable-arm64, arguments: --arch arm64 portable }
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
        with:
          ref: ${{ env.TAG }}
          persist-credentials: false
      - name: Check that the tag is the version of the source
        run: |
          grep -qF "project(pxecluster VERSION $TAG " CMakeLists.txt ||
            { echo "The tag $TAG is not the version in CMakeLists.txt." >&2; exit 1; }
      - name: Build
        run: deploy/package ${{ matrix.arguments }}
      - name: Download the sources of the bundled libraries and boot loaders
        if: startsWith(matrix.directory, 'portable')
        working-directory: build/packages/${{ matrix.directory }}
        run: |
          name=$(basename ./*.bundled.txt .txt)-sources
          mkdir "$name"
          (cd "$name" && "$GITHUB_WORKSPACE/deploy/portable/bundled" sources ../*.bundled.txt)
          tar -cf "$name.tar" "$name"
      - uses: actions/upload-artifact@v4
        with:
          name: pxecluster-${{ matrix.directory }}
          path: |
            build/packages/${{ matrix.directory }}/*.deb
            build/packages/${{ matrix.directory }}/*.rpm
            build/packages/${{ matrix.directory }}/*.tar
            build/packages/${{ matrix.directory }}/*.tar.gz
            build/packages/${{ matrix.directory }}/*.txt
          if-no-files-found: error

  publish:
    needs: packages
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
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
            The files `*.bundled-sources.tar` have the sources of the libraries and boot loaders in the portable packages.
            For the container, `dpkg-query --show` lists the versions, whose sources are on https://snapshot.debian.org.
        run: |
          gh release view "$TAG" > /dev/null ||
            gh release create "$TAG" --verify-tag --notes "$NOTES"
          # The files of earlier revisions keep their checksums.
          if [ "$PXE_REVISION" != 1 ]; then
            gh release download "$TAG" --pattern SHA256SUMS --output earlier
            sort --stable --unique --key 2 --output SHA256SUMS SHA256SUMS earlier
          fi
          gh release upload "$TAG" --clobber assets/* SHA256SUMS
      - name: Push the container image
        env:
          TOKEN: ${{ github.token }}
        run: |
          echo "$TOKEN" | skopeo login --username "$GITHUB_ACTOR" --password-stdin ghcr.io
          skopeo copy "oci-archive:assets/pxecluster_${TAG}_amd64.oci.tar" "docker://ghcr.io/${GITHUB_REPOSITORY,,}:$TAG"
