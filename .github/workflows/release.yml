# Publishes and signs a release. Signatures contain the name of this file: see docs/contributing/releases.md.
name: release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  test:
    uses: ./.github/workflows/nightly.yml
  publish:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write # the release
      packages: write # the image and the chart
      id-token: write # the certificate for the signatures
    env:
      REGISTRY: ghcr.io/sluice-kafka
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: 1.26.x
          check-latest: true
          # Other jobs can write to the cache.
          cache: false
      - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2

      # The Action and the pre-commit hook download the version that the chart names.
      - name: Compare the tag with the chart
        run: |
          if [[ "v$(make -s version)" != "$GITHUB_REF_NAME" ]]; then
            echo "::error::appVersion in charts/sluice/Chart.yaml does not match the tag: change it, and tag that commit"
            exit 1
          fi
      - run: make release

      # crane, Helm and cosign read Docker's credentials.
      - name: Log in to the registry
        env:
          TOKEN: ${{ github.token }}
        run: docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
      - name: Push and sign the image
        run: |
          make push-image IMAGE="$REGISTRY/sluice"
          cosign sign --yes --recursive "$(cat out/pushed-image.txt)"
      - name: Push and sign the chart
        run: |
          "$(make -s helm-path)" push out/release/sluice-*.tgz "oci://$REGISTRY/charts" 2>&1 | tee out/pushed-chart.txt
          cosign sign --yes "$REGISTRY/charts/sluice@$(sed -n 's/^Digest: //p' out/pushed-chart.txt)"
      - name: Sign the checksums
        run: cosign sign-blob --yes --bundle out/release/checksums.txt.sigstore.json out/release/checksums.txt
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
          PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: |
          gh release create "$GITHUB_REF_NAME" out/release/* --verify-tag --prerelease="$PRERELEASE" --generate-notes \
            --notes "Image: $(cat out/pushed-image.txt), built with $(go env GOVERSION)"
