name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']

permissions:
  contents: read

jobs:
  # The image copies its C library from the build machine.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    container: debian:12
    steps:
      - name: Install Git
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Check the tag
        run: mkdir target && packaging/release-notes "$GITHUB_REF_NAME" >target/notes.md
      - run: ./dev dist
      - name: Install and run the Debian package
        run: |
          apt-get install --yes --no-install-recommends ./target/dist/*.deb
          test "$(lumeo --version)" = "lumeo ${GITHUB_REF_NAME#v}"
      - uses: actions/upload-artifact@v4
        with:
          name: release
          compression-level: 0
          path: |
            target/dist/
            target/notes.md

  # Only this job may write, and it runs no code of the build.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          (cd dist && sha256sum --check SHA256SUMS)
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "Lumeo ${GITHUB_REF_NAME#v}" --notes-file notes.md dist/*
