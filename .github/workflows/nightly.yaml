name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}

jobs:
  coverage:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      options: --privileged --init --cgroupns=host --volume /dev:/dev
    steps:
      - name: Install Git
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # For quality/rig/fetch-tools.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: ./dev coverage

  check:
    strategy:
      fail-fast: false
      matrix:
        # Defined in quality/check/nightly-parts.
        part:
          - modules
          - servers
          - simulator-models
          - simulator-scenarios
          - cluster-overload
          - cluster-faults
          - cluster-masters
          - cluster-clients
          - hosts
          - packages
          - mounts
          - pools
          - compatibility
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      options: --privileged --init --cgroupns=host --volume /dev:/dev
    steps:
      - name: Install Git
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # The upgrade test builds the last release from its commit.
          fetch-depth: 0
      # For quality/rig/fetch-tools.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: ./dev check --nightly ${{ matrix.part }}
        # Leaves time to upload the logs of a run that hangs.
        timeout-minutes: 82
      - name: Keep the logs and reports
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: nightly-${{ matrix.part }}-${{ github.run_attempt }}
          retention-days: 30
          path: |
            target/check.log
            */*/target/surefire-reports/
            */*/target/failsafe-reports/
            quality/simulation/target/*.txt
            quality/compatibility/target/faults/
            quality/compatibility/target/overload/
            quality/compatibility/target/times/
            quality/compatibility/target/upgrade/
