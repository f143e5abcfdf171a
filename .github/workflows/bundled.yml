name: Bundled libraries

# A host does not update the libraries in the portable packages. When Debian does, the latest release gets a new revision.
on:
  schedule:
    - cron: "17 4 * * 1"
  workflow_dispatch:

permissions:
  contents: read

concurrency: bundled

jobs:
  compare:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    container:
      image: debian:12
    outputs:
      tag: ${{ steps.compare.outputs.tag }}
      revision: ${{ steps.compare.outputs.revision }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Compare the latest revision with Debian's archive
        id: compare
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates gh
          tag=$(gh release view --json tagName --jq .tagName)
          gh release download "$tag" --pattern '*.bundled.txt' --dir lists
          revision=$(find lists -type f | cut -d- -f3 | sort -n | tail -n 1)
          deploy/portable/bundled outdated "lists/pxecluster-$tag-$revision"-* > report
          if [ -s report ]; then
            echo "::warning::pxecluster $tag-$revision has outdated libraries or boot loaders."
            sed 's/^/- /' report | tee -a "$GITHUB_STEP_SUMMARY"
            printf 'tag=%s\nrevision=%s\n' "$tag" "$((revision + 1))" >> "$GITHUB_OUTPUT"
          fi

  revise:
    needs: compare
    if: needs.compare.outputs.revision
    permissions:
      contents: write
      packages: write
    uses: ./.github/workflows/release.yml
    with:
      tag: ${{ needs.compare.outputs.tag }}
      revision: ${{ needs.compare.outputs.revision }}
