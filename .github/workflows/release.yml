# Publishes the packages and their checksums for a tag such as v0.4.0. A run by hand publishes nothing.
name: release
on:
  push:
    tags: ["v[0-9]*"]
  workflow_dispatch:
concurrency: release-${{ github.ref }}
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  test:
    runs-on: ubuntu-24.04
    container:
      image: swift:6.3-bookworm
      # The tests make namespaces and cgroups. Their containers' files cannot be on this container's overlay.
      options: --privileged --cgroupns host --init --volume /tmp --volume /var/tmp
      # The container runs on the runner's kernel, and its modprobe needs that kernel's modules.
      volumes:
        - /lib/modules:/lib/modules:ro
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # Lint compares the files with those of earlier releases.
          fetch-depth: 0
      # The kernel loads any other module on first use, with the runner's own modprobe.
      - name: Load the kernel modules that a node needs
        run: |
          # This installs kmod, whose modprobe reads the runner's compressed modules.
          Scripts/install-dependencies --run-only
          modprobe --all bridge br_netfilter veth vxlan nf_tables nf_conntrack nf_conntrack_netlink nf_nat overlay
      - name: Run the first tier of tests
        run: |
          git config --global --add safe.directory "$PWD"
          Scripts/test

  build:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    # A package needs at least the libraries that it was built with, and Debian 12 has the oldest.
    container: swift:6.3-bookworm
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Compare the tag with the version
        if: github.ref_type == 'tag'
        run: |
          file=Sources/Base/APITypes/Release.swift
          grep -qF "let version: String = \"${GITHUB_REF_NAME#v}\"" "$file" ||
            { echo "::error::The tag $GITHUB_REF_NAME is not the version in $file."; exit 1; }
      - name: Build the package
        run: |
          # The checkout belongs to the runner's user, and this is root.
          git config --global --add safe.directory "$PWD"
          package=$(Scripts/package)
          # The name loses its +COMMIT part, which a URL would have to escape.
          name=${package##*/}
          install -D -m 644 "$package" "packages/${name%%+*}_${name##*_}"
      - uses: actions/upload-artifact@v7
        with:
          name: package-${{ runner.arch }}
          path: packages
          if-no-files-found: error

  install:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
        system: ["debian:12", "debian:13", "ubuntu:24.04"]
    runs-on: ${{ matrix.runner }}
    container: ${{ matrix.system }}
    timeout-minutes: 20
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: package-${{ runner.arch }}
      - name: Install the package on a bare system
        env:
          DEBIAN_FRONTEND: noninteractive
        run: |
          apt-get update
          dpkg-deb --field swarmd_*.deb Recommends | tr -d , |
            xargs apt-get install --yes --no-install-recommends ./swarmd_*.deb
          swarmd --version
          swarmctl --version

  publish:
    if: github.event_name == 'push'
    needs: [test, install]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: package-*
          merge-multiple: true
      - name: Publish the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum "swarmd_${GITHUB_REF_NAME#v}"_{amd64,arm64}.deb >SHA256SUMS
          # A release that was made on GitHub's page exists already. No published file is replaced.
          if gh release view "$GITHUB_REF_NAME" >/dev/null; then
            gh release upload "$GITHUB_REF_NAME" swarmd_*.deb SHA256SUMS
          else
            gh release create "$GITHUB_REF_NAME" swarmd_*.deb SHA256SUMS --verify-tag \
              --notes "Verify a download with: sha256sum --check --ignore-missing SHA256SUMS"
          fi
