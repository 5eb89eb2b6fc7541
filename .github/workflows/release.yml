# Publishes a tag that `npm run release` has created. The jobs that test and pack run code of dependencies, so they cannot write.
name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+*']

permissions:
  contents: read

concurrency:
  group: release-${{ github.ref }}

env:
  # A version such as 1.0.0-rc.1 must not replace the latest one.
  CHANNEL: ${{ contains(github.ref_name, '-') && 'next' || 'latest' }}

jobs:
  test:
    uses: ./.github/workflows/test.yml

  release-tier:
    uses: ./.github/workflows/release-tier.yml

  audit:
    uses: ./.github/workflows/audit.yml

  pack:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - name: Check that the tag matches the version
        run: test "$GITHUB_REF_NAME" = "v$(jq -r .version package.json)"
      - name: Name the repository, which npm compares with the provenance
        run: |
          npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git" \
            --workspaces --include-workspace-root
      - run: node tools/release/pack.mjs
      - uses: actions/upload-artifact@v6
        with:
          name: packages
          path: artifacts
          if-no-files-found: error

  github:
    needs: [test, release-tier, audit, pack]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: packages
      - run: |
          sha256sum --check SHA256SUMS
          mapfile -t files < <(awk '{ print $2 }' SHA256SUMS)
          gh release create "$GITHUB_REF_NAME" "${files[@]}" SHA256SUMS \
            --verify-tag --notes-file NOTES.md --prerelease="$PRERELEASE"
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          PRERELEASE: ${{ env.CHANNEL == 'next' }}

  npm:
    needs: [test, release-tier, audit, pack]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: npm
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: packages
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      # npm never accepts a version twice, so a second attempt skips the packages that are already published.
      - run: |
          echo "$(npm config get registry | sed 's/^https://'):_authToken=$NPM_TOKEN" >> "$(npm config get userconfig)"
          for file in ./*.tgz; do
            package=$(tar -xOf "$file" package/package.json | jq -r '.name + "@" + .version')
            if [[ -n $(npm view "$package" version 2>/dev/null) ]]; then
              echo "$package is already published"
            else
              npm publish "$file" --provenance --access public --tag "$CHANNEL"
            fi
          done
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}

  pypi:
    needs: [test, release-tier, audit, pack]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: packages
      - run: mkdir dist && mv ./*.whl dist
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          skip-existing: true

  image:
    needs: [test, release-tier, audit, pack]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: docker build --file infra/Dockerfile --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" --tag das-node .
      - run: docker run --rm das-node das --version | grep --fixed-strings "${GITHUB_REF_NAME#v}"
      - run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          for tag in "${GITHUB_REF_NAME#v}" "$CHANNEL"; do
            docker tag das-node "ghcr.io/${GITHUB_REPOSITORY,,}:$tag"
            docker push "ghcr.io/${GITHUB_REPOSITORY,,}:$tag"
          done
        env:
          TOKEN: ${{ github.token }}
