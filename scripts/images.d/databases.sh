# Test images of the databases. Sourced by scripts/images.
# shellcheck shell=bash

# database_base USER HOME PACKAGES prints the start of a Dockerfile with the user and the programs of an official image.
# Debian 13 has the versions. LLVM is removed for its size, so Postgres has no JIT. paas replaces the entrypoint.
database_base() {
  cat <<D
FROM debian:trixie-slim
RUN echo $1:x:999: >>/etc/group && echo $1:x:999:999::$2:/bin/sh >>/etc/passwd \\
 && mkdir -p /etc/postgresql-common /usr/share/man/man1 /usr/share/man/man7 && echo create_main_cluster = false >/etc/postgresql-common/createcluster.conf \\
 && apt-get update -qq \\
 && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq -o Dpkg::Options::=--force-unsafe-io tzdata $3 \\
 && if [ $1 = postgres ]; then localedef -i en_US -f UTF-8 en_US.UTF-8; fi \\
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/lib/mysql/* /var/lib/mariadb/* /usr/lib/*/libLLVM* /usr/lib/*/libz3* /usr/lib/postgresql/*/lib/llvm* /usr/lib/postgresql/*/lib/bitcode \\
    /usr/share/i18n /usr/share/perl /usr/lib/*/perl \\
 && printf '#!/bin/sh\\nexec "\$@"\\n' >/usr/local/bin/docker-entrypoint.sh && chmod 755 /usr/local/bin/docker-entrypoint.sh \\
 && install -d -o $1 -g $1 -m 1777 $2
ENTRYPOINT ["docker-entrypoint.sh"]
D
}

# postgres_base VERSION PGDATA
postgres_base() {
  database_base postgres /var/lib/postgresql "postgresql-17 locales less zstd"
  cat <<D
RUN install -d -o postgres -g postgres -m 3777 /run/postgresql
ENV PG_MAJOR=$1 PGDATA=$2 PATH=/usr/lib/postgresql/$1/bin:\$PATH LANG=en_US.utf8
STOPSIGNAL SIGINT
EXPOSE 5432
CMD ["postgres"]
D
}

make_postgres() {
  keep postgres:17-trixie && return
  make_trixie
  build postgres:17-trixie <<D
$(postgres_base 17 /var/lib/postgresql/data)
RUN install -d -o postgres -g postgres -m 1777 /var/lib/postgresql/data
VOLUME /var/lib/postgresql/data
D
}

# No release of Debian has Postgres 18. The official image has PostgreSQL's package source; here a local one offers
# conda-forge's pgvector under the same package name. It has no PostGIS.
make_postgres18() {
  keep postgres:18-trixie && return
  make_trixie
  local root=$work/ctx/18 package=$work/pgvector/usr/lib/postgresql/18
  micromamba create -q -y -p "$root" --relocate-prefix /usr/lib/postgresql/18 --override-channels -c conda-forge postgresql=18 pgvector >/dev/null
  mkdir -p "$package/lib" "$package/share/extension" "$work/pgvector/DEBIAN" "$work/ctx/packages"
  mv "$root"/lib/vector.so "$package/lib"
  mv "$root"/share/extension/vector* "$package/share/extension"
  printf '%s\n' "Package: postgresql-18-pgvector" "Version: 1" "Architecture: all" "Maintainer: paas" "Description: pgvector" >"$work/pgvector/DEBIAN/control"
  dpkg-deb --build "$work/pgvector" "$work/ctx/packages/pgvector.deb" >/dev/null
  (cd "$work/ctx/packages" && cat "$work/pgvector/DEBIAN/control" - >Packages <<<"Filename: ./pgvector.deb
Size: $(stat -c %s pgvector.deb)
SHA256: $(sha256sum pgvector.deb | cut -c-64)")
  rm -rf "$root/share/zoneinfo"
  ln -s /usr/share/zoneinfo "$root/share/zoneinfo"
  build postgres:18-trixie <<D
$(postgres_base 18 /var/lib/postgresql/18/docker)
COPY 18 /usr/lib/postgresql/18
COPY packages /opt/packages
RUN rm -r /usr/lib/postgresql/17 && ln -s /usr/lib/postgresql/18/share /usr/share/postgresql/18 \\
 && echo 'deb [trusted=yes] file:/opt/packages ./' >/etc/apt/sources.list.d/pgdg.list
VOLUME /var/lib/postgresql
D
}

valkey_base() {
  database_base valkey /data valkey-server
  printf '%s\n' 'WORKDIR /data' 'EXPOSE 6379' 'CMD ["valkey-server"]'
}

make_valkey() {
  keep valkey/valkey:8 && return
  make_trixie
  build valkey/valkey:8 <<D
$(valkey_base)
RUN ln -s /usr/bin/valkey-* /usr/local/bin/ && rm -r /etc/valkey
D
}

make_valkey9() { # no release of Debian has it
  keep valkey/valkey:9 && return
  make_trixie
  micromamba create -q -y -p "$work/ctx/9" --relocate-prefix /opt/valkey --override-channels -c conda-forge valkey-server=9 >/dev/null
  build valkey/valkey:9 <<D
$(valkey_base)
COPY 9 /opt/valkey
RUN ln -s /opt/valkey/bin/valkey-* /usr/local/bin/ && rm -r /etc/valkey
D
}

make_mariadb() {
  keep mariadb:11.8 && return
  make_trixie
  build mariadb:11.8 <<D
$(database_base mysql /run/mysqld mariadb-server)
RUN install -d -o mysql -g mysql /var/lib/mysql
ENV LANG=C.UTF-8
VOLUME /var/lib/mysql
EXPOSE 3306
CMD ["mariadbd"]
D
}

# The programs that the official image lacks are removed. The template of Ghost uses the entrypoint.
make_mysql() {
  keep mysql:8.4 && return
  make_trixie
  forge mysql-server=8.4 mysql-client=8.4
  find "$work/ctx/local/bin" -mindepth 1 -regextype egrep ! -regex '.*/mysql(|d|admin|dump|_tzinfo_to_sql)' -delete
  context_file /usr/local/bin/docker-entrypoint.sh <<'S'
#!/bin/sh -e
[ "$1" = mysqld ] || exec "$@"
chown mysql: /var/lib/mysql
set -- "$@" --user=mysql --datadir=/var/lib/mysql
if [ ! -e /var/lib/mysql/mysql ]; then
  printf "CREATE DATABASE %s;\nCREATE USER %s IDENTIFIED BY '%s';\nGRANT ALL ON %s.* TO %s;\n" \
    "$MYSQL_DATABASE" "$MYSQL_USER" "$MYSQL_PASSWORD" "$MYSQL_DATABASE" "$MYSQL_USER" >/tmp/init.sql
  "$@" --initialize-insecure --init-file=/tmp/init.sql
fi
exec "$@"
S
  # Oracle Linux has the former names of time zones in its package tzdata.
  build mysql:8.4 <<D
FROM debian:trixie-slim
RUN $(apt_install tzdata-legacy)
RUN useradd --uid 999 mysql && install -d -o mysql -g mysql -m 1777 /var/lib/mysql /run/mysqld \\
 && cd /usr/bin && rm -f flock setpriv renice cmp diff perl
COPY local /usr/local
COPY root /
VOLUME /var/lib/mysql
EXPOSE 3306 33060
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["mysqld"]
D
}

make_mongodb() { keep mongo:8.0 || mongodb_image 8.0; }
make_mongodb7() { keep mongo:7.0 || mongodb_image 7.0; }

# mongodb_image VERSION. conda-forge has no mongosh, so it is its makers' npm package, on Node.
mongodb_image() {
  make_trixie
  micromamba create -q -y -p "$work/ctx/node" --relocate-prefix /opt/node --override-channels -c conda-forge nodejs=24 >/dev/null
  forge "mongodb=$1" mongo-tools
  rm -rf "$work"/ctx/local/bin/{mongos,mongofiles,mongotop,bsondump} "$work"/ctx/node/{include,conda-meta,share,lib/node_modules,lib/*.a}
  npm_here install --prefix "$work/ctx/node/mongosh" --omit=optional mongosh@2
  context_file /usr/local/bin/mongosh <<'S'
#!/bin/sh
exec /opt/node/bin/node /opt/node/mongosh/node_modules/.bin/mongosh "$@"
S
  printf '#!/bin/sh\nexec "$@"\n' | context_file /usr/local/bin/docker-entrypoint.sh
  build "mongo:$1" <<'D'
FROM debian:trixie-slim
RUN useradd --uid 999 --home-dir /data/db mongodb && install -d -o mongodb -g mongodb /data/db /data/configdb
COPY local /usr/local
COPY node /opt/node
COPY root /
ENV HOME=/data/db GLIBC_TUNABLES=glibc.pthread.rseq=0
VOLUME /data/db /data/configdb
EXPOSE 27017
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["mongod"]
D
}
