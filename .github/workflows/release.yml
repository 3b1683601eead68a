name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  # This job runs code from the repository and its dependencies, so it gets no secrets and cannot publish.
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    outputs:
      sha256: ${{ steps.tarball.outputs.sha256 }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
          # test/upgrade runs the code of an earlier commit.
          fetch-depth: 0
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: 26
      - name: The tag, the version and the changelog agree
        run: |
          version=$(node -p "require('./package.json').version")
          test "$GITHUB_REF_NAME" = "v$version"
          grep -qF "## [$version]" CHANGELOG.md
          test -f "test/upgrade/releases/$version/commit.txt"
      # npm skips an optional dependency that does not exist, but Yarn fails the whole install, and so does an app's `npm ci`.
      - name: Every optional dependency exists
        run: |
          packages=$(node -p "Object.entries(require('./package.json').optionalDependencies).map((each) => each.join('@')).join(' ')")
          for package in $packages; do
            if [ -z "$(npm view "$package" version)" ]; then
              echo "::error::$package is not in the registry. Name a version that exists for all five engines."
              missing=true
            fi
          done
          test -z "$missing"
      - run: bash .ci/run
      - run: bash .ci/run before-release
      # npm checks the provenance against `repository.url`. package.json has none, because its host is not known yet.
      - run: npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: npm run try-package -- --out release
      - id: tarball
        run: |
          hash=$(sha256sum release/*.tgz | cut -d ' ' -f 1)
          echo "sha256=$hash" >> "$GITHUB_OUTPUT"
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: tarball
          path: release/*.tgz
          if-no-files-found: error

  # This job can publish, so it runs none of the repository's code: no checkout, no install and no package script.
  publish:
    needs: check
    runs-on: ubuntu-latest
    timeout-minutes: 10
    environment: npm
    permissions:
      # This token tells npm which workflow and commit made the package.
      id-token: write
    steps:
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: 26
      - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
        with:
          name: tarball
      - name: It is the tarball that was checked
        run: echo "$SHA256  $(ls ./*.tgz)" | sha256sum --check --strict
        env:
          SHA256: ${{ needs.check.outputs.sha256 }}
      - name: npm is 11.5.1 or later, as trusted publishing requires
        run: test "$(printf '%s\n' 11.5.1 "$(npm --version)" | sort --version-sort | head -1)" = 11.5.1
      - run: npm publish ./*.tgz --provenance --access public --ignore-scripts
