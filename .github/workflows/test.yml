# Runs .ci/run. The other workflows call this one.
name: Test

on:
  workflow_call:
    inputs:
      arguments:
        description: The arguments of .ci/run.
        type: string
        default: ""

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    # .ci/run installs Debian's packages. The deploy suite needs root, and creates network and mount namespaces.
    container:
      image: debian:12
      options: --privileged --init --shm-size 1g
    defaults:
      run:
        shell: bash
    env:
      LANG: C.UTF-8
    steps:
      # Without Git, the checkout would have no history.
      - name: Install Git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends bzip2 ca-certificates curl git libatomic1 openssl procps python3 unzip
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          # Tests build earlier commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/build-tools
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/cache@v4
        with:
          path: /root/.m2/repository
          key: maven-${{ hashFiles('pom.xml') }}
          restore-keys: maven-
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Test
        env:
          ARGUMENTS: ${{ inputs.arguments }}
        run: |
          read -r -a arguments <<<"$ARGUMENTS"
          .ci/run "${arguments[@]}"
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: reports ${{ inputs.arguments }}
          path: target/tests
