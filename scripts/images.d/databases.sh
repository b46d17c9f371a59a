# Test images of the databases. Sourced by scripts/images.
# shellcheck shell=bash

# make_database TAG USER PACKAGES [INSTRUCTION] makes an image with the user and the programs of
# the official one. Debian 13 has the versions.
make_database() {
  keep "$1" && return
  make_debian
  build "$1" <<D
FROM debian:bookworm-slim
RUN echo $2:x:999: >>/etc/group && echo $2:x:999:999::/tmp:/bin/sh >>/etc/passwd \\
 && mkdir -p /etc/postgresql-common /usr/share/man/man1 /usr/share/man/man7 && echo create_main_cluster = false >/etc/postgresql-common/createcluster.conf \\
 && sed -i s/bookworm/trixie/ /etc/apt/sources.list && apt-get update -qq \\
 && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq -o Dpkg::Options::=--force-unsafe-io $3 \\
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/lib/mysql/* /var/lib/mariadb/* /usr/lib/*/libLLVM* /usr/lib/*/libz3* /usr/lib/postgresql/*/lib/llvm* /usr/lib/postgresql/*/lib/bitcode \\
    /usr/share/i18n /usr/share/perl /usr/lib/*/perl
ENV PATH=/usr/lib/postgresql/17/bin:\$PATH LANG=C.UTF-8
${4:-}
D
}

make_postgres() { make_database postgres:17-trixie postgres postgresql-17 'STOPSIGNAL SIGINT'; }
make_postgres18() { # no release of Debian has it
  keep postgres:18-trixie && return
  make_postgres
  micromamba create -q -y -p "$work/ctx/18" --relocate-prefix /usr/lib/postgresql/18 --override-channels -c conda-forge postgresql=18 >/dev/null
  build postgres:18-trixie <<D
FROM postgres:17-trixie
COPY 18 /usr/lib/postgresql/18
D
}
make_valkey() { make_database valkey/valkey:8 valkey valkey-server; }
make_valkey9() { # no release of Debian has it
  keep valkey/valkey:9 && return
  make_valkey
  micromamba create -q -y -p "$work/ctx/9" --relocate-prefix /opt/valkey --override-channels -c conda-forge valkey-server=9 >/dev/null
  build valkey/valkey:9 <<'D'
FROM valkey/valkey:8
COPY 9 /opt/valkey
RUN ln -s /opt/valkey/bin/valkey-* /usr/local/bin/
D
}
make_mariadb() { make_database mariadb:11.8 mysql mariadb-server; }
