#!/bin/sh
# Downloads the paas binary, verifies it and installs it. "paas install" then sets up a node.
#
#   PAAS_VERSION      the version to install; defaults to latest
#   PAAS_INSTALL_DIR  defaults to /usr/local/bin, or ~/.local/bin if that is not writable
#   PAAS_RELEASE_URL  the download address and the public key of the releases;
#   PAAS_RELEASE_KEY  "make release" fills both in
#
# Everything is in functions, so that a truncated download does nothing.
set -eu

fail() {
  printf 'install.sh: %s\n' "$1" >&2
  exit 1
}

download() {
  if command -v curl >/dev/null; then curl -fsSL -o "$work/$1" "$url/$1"; else wget -qO "$work/$1" "$url/$1"; fi ||
    fail "cannot download $url/$1"
}

platform() {
  case $(uname -s) in
    Linux) os=linux ;;
    Darwin) os=darwin ;;
    *) fail "$(uname -s) is not supported; on Windows, unpack the zip file of the release" ;;
  esac
  case $(uname -m) in
    x86_64 | amd64) arch=amd64 ;;
    aarch64 | arm64) arch=arm64 ;;
    *) fail "there is no binary for $(uname -m) CPUs" ;;
  esac
}

main() {
  url=${PAAS_RELEASE_URL:-}
  key=${PAAS_RELEASE_KEY:-}
  [ -n "$url" ] || fail "no download address; set PAAS_RELEASE_URL"
  [ -n "$key" ] || fail "no release key; set PAAS_RELEASE_KEY, or use the install.sh of a release"
  command -v ssh-keygen >/dev/null || fail "ssh-keygen is needed to verify the signature; install the OpenSSH client"
  version=${PAAS_VERSION:-latest}
  url=${url%/}/$version
  dir=/usr/local/bin
  [ -w "$dir" ] || dir=$HOME/.local/bin
  dir=${PAAS_INSTALL_DIR:-$dir}
  platform
  mkdir -p "$dir"
  work=$(mktemp -d "$dir/.paas-install.XXXXXX") || fail "cannot write to $dir"
  trap 'rm -rf "$work"' EXIT

  download SHA256SUMS
  download SHA256SUMS.sig
  echo "paas ssh-ed25519 ${key#ssh-ed25519 }" >"$work/signers"
  ssh-keygen -Y verify -f "$work/signers" -I paas -n paas-release -s "$work/SHA256SUMS.sig" \
    <"$work/SHA256SUMS" >/dev/null || fail "the signature of $url/SHA256SUMS is not valid"
  [ "$version" != latest ] || version='[^_/]*'
  line=$(grep "  paas_${version}_${os}_$arch\.tar\.gz\$" "$work/SHA256SUMS") ||
    fail "$url has no binary of this version for $os/$arch"
  archive=${line##* }
  download "$archive"
  if command -v sha256sum >/dev/null; then sum=$(sha256sum <"$work/$archive"); else sum=$(shasum -a 256 <"$work/$archive"); fi
  [ "${sum%% *}" = "${line%% *}" ] || fail "$archive is corrupt: its checksum differs from the signed one"

  tar -xzf "$work/$archive" -C "$work" paas
  mv -f "$work/paas" "$dir/paas"
  echo "installed $archive as $dir/paas"
  case :$PATH: in *:"$dir":*) ;; *) echo "add it to your PATH: export PATH=\"$dir:\$PATH\"" ;; esac
  [ "$os" != linux ] || echo "to make this host a server: sudo $dir/paas install" # sudo has a PATH of its own
}

main
