# Tests a tag and builds its packages. It publishes nothing; see docs/internals/releasing.md.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        suite: [default, extended, cli, process, interop, kafka, deploy]
    uses: ./.github/workflows/test.yml
    with:
      arguments: --suite ${{ matrix.suite }}

  packages:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/build-tools
      - name: Build the packages
        run: |
          ./daybook package
          mvn -B --version >dist/target/packages/BUILD-TOOLS.txt
      - name: Check that the program identifies the tag and its commit
        run: |
          tar -x -f dist/target/packages/daybook-*.tar.gz --strip-components=1 -C "$RUNNER_TEMP"
          commit=$(git rev-parse HEAD)
          "$RUNNER_TEMP/bin/daybook" --version | diff - <(echo "daybook ${GITHUB_REF_NAME#v}+${commit:0:12}")
      - name: Check that the exported sources give the same packages
        run: |
          git archive --prefix=again/ HEAD | tar -x -C "$RUNNER_TEMP"
          again=$("$RUNNER_TEMP/again/daybook" package)
          diff --recursive --exclude='maven-metadata.xml*' --exclude=BUILD-TOOLS.txt dist/target/packages "$again"
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: dist/target/packages
          if-no-files-found: error
