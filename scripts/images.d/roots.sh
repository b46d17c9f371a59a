# The roots of the test images. Sourced by scripts/images.
# shellcheck shell=bash

make_busybox() {
  keep busybox:latest && return
  need busybox busybox-static
  mkdir -p "$work/ctx"
  cp "$(command -v busybox)" "$work/ctx/busybox"
  if ldd "$work/ctx/busybox" >/dev/null 2>&1; then
    echo "images: busybox is not static; apt-get install busybox-static" >&2
    exit 1
  fi
  build busybox:latest <<'D'
FROM scratch
COPY busybox /bin/busybox
RUN ["/bin/busybox", "sh", "-c", "/bin/busybox --install -s /bin; mkdir -p -m 1777 tmp; mkdir -p etc root; echo root:x:0:0:root:/root:/bin/sh > etc/passwd; echo root:x:0: > etc/group"]
CMD ["sh"]
D
}

# make_root TAG SUITE [OPTION…] makes an image with the packages of Debian's official slim image.
make_root() {
  local tag=$1 suite=$2
  shift 2
  keep "$tag" && return
  need mmdebstrap mmdebstrap
  # shellcheck disable=SC2016 # mmdebstrap sets $1
  mmdebstrap --quiet --variant=minbase "$@" \
    --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/man/*' \
    --dpkgopt='path-exclude=/usr/share/locale/*' --dpkgopt='path-exclude=/usr/share/info/*' --dpkgopt=force-unsafe-io \
    --aptopt='APT::Install-Recommends "false"' --aptopt='Acquire::Languages "none"' \
    --customize-hook='printf "#!/bin/sh\nexit 101\n" >"$1/usr/sbin/policy-rc.d"; chmod 755 "$1/usr/sbin/policy-rc.d"' \
    --customize-hook='rm -rf "$1"/var/lib/apt/lists/* "$1"/var/cache/apt/*.bin "$1"/var/log/*.log "$1"/etc/hostname "$1"/etc/resolv.conf' \
    "$suite" "$work/$suite.tar"
  docker import -c 'CMD ["bash"]' -c "LABEL $label=${revisions[$tag]}" \
    -c 'ENV PATH /usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' \
    "$work/$suite.tar" "$tag" >/dev/null
  rm -f "$work/$suite.tar"
}

make_debian() {
  make_root debian:bookworm-slim bookworm --include=usr-is-merged --hook-dir=/usr/share/mmdebstrap/hooks/merged-usr
}

make_trixie() { make_root debian:trixie-slim trixie; }

# full_packages prints what the full images have beyond the slim ones: most of buildpack-deps.
full_packages() {
  echo ca-certificates curl git gcc g++ make pkg-config libc6-dev libjpeg-dev libmariadb-dev libpq-dev libssl-dev \
    libxml2-dev libxslt1-dev libyaml-dev
}

make_compilers() {
  keep paas-test/buildpack-deps && return
  make_trixie
  build paas-test/buildpack-deps <<D
FROM debian:trixie-slim
RUN $(apt_install "$(full_packages)")
D
}
