# Test images of Node. Sourced by scripts/images.
# shellcheck shell=bash

# make_node_context adds what the official images have around Node: an entrypoint that takes an
# unknown command for a script.
make_node_context() {
  host_ca
  mkdir -p "$work/ctx/local/bin"
  cat >"$work/ctx/local/bin/docker-entrypoint.sh" <<'S'
#!/bin/sh
command -v "$1" >/dev/null || set -- node "$@"
exec "$@"
S
  chmod 755 "$work/ctx/local/bin/docker-entrypoint.sh"
}

# make_node_image TAG FROM [COMMAND] builds an image from the context's /usr/local. Its variables keep
# tools from sending telemetry, and Prisma from downloading its migration engine.
make_node_image() {
  make_node_context
  build "$1" <<D
FROM $2
ENV NODE_EXTRA_CA_CERTS=/usr/local/share/host-ca.crt NPM_CONFIG_AUDIT=false NG_CLI_ANALYTICS=false YARN_ENABLE_TELEMETRY=0
ENV NEXT_TELEMETRY_DISABLED=1 NUXT_TELEMETRY_DISABLED=1 ASTRO_TELEMETRY_DISABLED=1 DO_NOT_TRACK=1 CHECKPOINT_DISABLE=1
ENV PRISMA_SCHEMA_ENGINE_BINARY=/bin/false
RUN useradd --uid 1000 --create-home node && ${3:-true}
COPY host-ca.crt /usr/local/share/
COPY local /usr/local
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["node"]
D
}

make_node() {
  keep node:20-slim && return
  make_debian
  if ! command -v npm >/dev/null || ! command -v node >/dev/null; then
    make_node_image node:20-slim debian:bookworm-slim "$(apt_install nodejs npm)"
    return
  fi
  local npm to=$work/ctx/local
  npm=$(dirname "$(dirname "$(readlink -f "$(command -v npm)")")")
  mkdir -p "$to/bin" "$to/lib/node_modules"
  cp "$(readlink -f "$(command -v node)")" "$to/bin/node"
  cp -a "$npm" "$to/lib/node_modules/npm"
  ln -s ../lib/node_modules/npm/bin/npm-cli.js "$to/bin/npm"
  ln -s ../lib/node_modules/npm/bin/npx-cli.js "$to/bin/npx"
  make_node_image node:20-slim debian:bookworm-slim "$(apt_install libatomic1)" # Node 26 links it
}

make_newnode() {
  if ! keep node:26-slim; then
    make_trixie
    forge nodejs=26
    make_node_image node:26-slim debian:trixie-slim
  fi
  keep node:26 && return
  make_compilers
  forge nodejs=26
  make_node_image node:26 paas-test/buildpack-deps
}
