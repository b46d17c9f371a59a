# The test builder for Cloud Native Buildpacks. Sourced by scripts/images.
# shellcheck shell=bash

# The lifecycle comes from its Go module, which asks for a newer Go than it needs.
make_buildpacks() {
  keep paas-test/builder && return
  make_busybox
  make_debian
  need unzip unzip
  local module=github.com/buildpacks/lifecycle@v0.21.31 zip
  zip=$(cd "$work" && { go mod download -json $module || true; } | sed -n 's/.*"Zip": "\(.*\)",/\1/p')
  unzip -q "$zip" -d "$work"
  sed -i "s/^go 1\..*/go $(go env GOVERSION | cut -c3-)/" "$work/$module/go.mod"
  rm "$work/$module/cmd/lifecycle/extender.go" # builds use no image extensions, which need a whole image builder
  sed -i /extendCmd/d "$work/$module/cmd/lifecycle/main.go"
  build paas-test/run <<'D'
FROM busybox
LABEL io.buildpacks.base.distro.name=busybox io.buildpacks.base.distro.version=1
USER 1000:1000
D
  CGO_ENABLED=0 go -C "$work/$module" build -trimpath -ldflags '-s -w' -o "$work/ctx/lifecycle/" ./cmd/lifecycle ./cmd/launcher
  cp -a "$(dirname "$0")/samples/buildpack" "$work/ctx/"
  build paas-test/builder <<'D'
FROM debian:bookworm-slim
COPY lifecycle /cnb/lifecycle
COPY buildpack /cnb/buildpacks/paas_pages/1.0.0
RUN ln -s lifecycle /cnb/lifecycle/creator && echo cnb:x:1000:1000::/tmp:/bin/sh >>/etc/passwd \
 && printf '[[order]]\n[[order.group]]\nid = "paas/pages"\nversion = "1.0.0"\n' >/cnb/order.toml \
 && printf '[[images]]\nimage = "paas-test/run"\n' >/cnb/run.toml
ENV CNB_USER_ID=1000 CNB_GROUP_ID=1000
LABEL io.buildpacks.builder.metadata='{"images": [{"image": "paas-test/run"}], "lifecycle": {"apis": {"platform": {"supported": ["0.12", "0.13", "0.14", "0.15"]}}}}'
USER 1000:1000
D
}
