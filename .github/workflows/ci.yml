# Tests every change. The tag vVERSION also publishes a release; see RELEASING.md.
name: CI

on:
  pull_request:
  push:
    branches: [main]
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        part: [lint, sanitizers, release, extended]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      # Some tests mount file systems, create namespaces or run containers.
      options: --init --privileged --cgroupns host
    steps:
      # Without git, the checkout would lack the history that the lint and the package's version need.
      - name: Install git
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends git ca-certificates bzip2
          git config --system --add safe.directory '*'
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false

      - name: Check that the tag matches the version
        if: github.ref_type == 'tag'
        run: grep -F "project(streamld VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt

      # ./dev uses it to install GCC, CMake, Node.js and the other tools that Debian lacks.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none

      - if: matrix.part != 'extended'
        run: .ci/run ${{ matrix.part }}
      - if: matrix.part == 'extended'
        run: ./dev extended

      - name: Run clang-tidy on all new files
        if: github.ref_type == 'tag' && matrix.part == 'lint'
        run: ./dev lint --all

      - name: Build and test the release
        if: github.ref_type == 'tag' && matrix.part == 'release'
        env:
          STREAMLD_REQUIRE_SECURITY_UPDATES: "1"
        run: |
          ./dev release
          ./dev portability downloads
      - uses: actions/upload-artifact@v4
        if: github.ref_type == 'tag' && matrix.part == 'release'
        with:
          name: dist
          path: build/dist/

  debian13:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: debian:13
      options: --init
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends git ca-certificates bzip2
          git config --system --add safe.directory '*'
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: tests/portability/serve_and_publish ./dev run
      - run: ./dev test --broad

  publish:
    if: github.ref_type == 'tag'
    needs: [test, debian13]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: dist
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes ./*
