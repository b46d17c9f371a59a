# Test images of the other languages. Sourced by scripts/images.
# shellcheck shell=bash

make_go() {
  keep golang:1-trixie && return
  make_trixie
  local root
  root=$(go env GOROOT)
  mkdir -p "$work/ctx"
  cp -a "$root" "$work/ctx/go"
  rm -rf "$work/ctx/go/test" "$work/ctx/go/doc" "$work/ctx/go/api" "$work/ctx/go/src/cmd"
  find "$work/ctx/go/src" \( -name testdata -o -name '*_test.go' \) -prune -exec rm -rf {} +
  # An app's first build compiles its own packages only: what net/http is made of
  # is there, compiled with the flags of paas's recipe, and GODEBUG lets builds look for it.
  (
    export GOROOT=$work/ctx/go GOTOOLCHAIN=local GOWORK=off CGO_ENABLED=0 GODEBUG=installgoroot=all
    export GOFLAGS='-trimpath -tags=timetzdata' GOGC=400 GOMEMLIMIT=1GiB
    cd "$work"
    "$GOROOT/bin/go" list -deps net/http | xargs "$GOROOT/bin/go" install
  )
  host_ca
  build golang:1-trixie <<'D'
FROM debian:trixie-slim
ENV GODEBUG=installgoroot=all
ENV PATH=/go/bin:/usr/local/go/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin GOPATH=/go GOTOOLCHAIN=local CGO_ENABLED=0
COPY host-ca.crt /etc/ssl/certs/ca-certificates.crt
COPY go /usr/local/go
WORKDIR /go
D
}

# RubyGems may be out of reach, so both images have Debian's gems. Bundler looks for gems in
# BUNDLE_PATH alone, so they are linked into it, and Ruby's default gems are registered there.
make_ruby() {
  keep ruby:3.4 && return
  make_trixie
  build ruby:3.4-slim <<D
FROM debian:trixie-slim
RUN $(apt_install ca-certificates ruby ruby-bundler rails ruby-rails-propshaft ruby-sinatra ruby-webrick)
RUN to=/usr/local/bundle/ruby/\$(ruby -e 'print RbConfig::CONFIG["ruby_version"]') && mkdir -p "\$to" \\
 && for from in /usr/lib/ruby/gems/* /usr/share/rubygems-integration/* /usr/lib/*/rubygems-integration/* /var/lib/gems/*; do \\
      [ ! -d "\$from" ] || cp -rs --update=none "\$from/." "\$to/"; done \\
 && for spec in "\$to"/specifications/*.gemspec; do mkdir -p "\$to/gems/\$(basename "\$spec" .gemspec)"; done
RUN cd /usr/local/bundle/ruby/* && ruby -rfileutils -e 'Dir[Gem.default_specifications_dir + "/*"].each { |file| \\
      spec = Gem::Specification.load(file); spec.extensions = []; FileUtils.mkdir_p("gems/" + spec.full_name); \\
      to = "specifications/" + spec.spec_name; File.write(to, spec.to_ruby) unless spec.name == "bundler" || File.exist?(to) }'
# Debian leaves out the executable of Bootsnap.
RUN printf '#!/usr/bin/env ruby\nrequire "bootsnap/cli"\nexit Bootsnap::CLI.new(ARGV).run\n' >/usr/local/bin/bootsnap && chmod 755 /usr/local/bin/bootsnap
ENV BUNDLE_SILENCE_ROOT_WARNING=1 LANG=C.UTF-8 GEM_HOME=/usr/local/bundle BUNDLE_APP_CONFIG=/usr/local/bundle
CMD ["irb"]
D
  build ruby:3.4 <<D
FROM ruby:3.4-slim
RUN $(apt_install ruby-dev "$(full_packages)")
# The gem pg is a copy, so it reaches an app's image as an installed gem does, and paas has to add libpq.
RUN $(apt_install ruby-pg) && cd /usr/local/bundle/ruby/* && cp /usr/share/rubygems-integration/*/specifications/pg-*.gemspec specifications/ \\
 && lib=gems/\$(basename specifications/pg-*.gemspec .gemspec)/lib && mkdir -p "\$lib" \\
 && cp -r /usr/lib/ruby/vendor_ruby/pg* /usr/lib/*/ruby/vendor_ruby/*/pg* "\$lib/"
D
  # "rails new" writes Debian's version into .ruby-version and into its Dockerfile.
  docker tag ruby:3.4 ruby:3.3
  docker tag ruby:3.4-slim ruby:3.3-slim
  docker tag ruby:3.4-slim "ruby:$(docker run --rm --network none ruby:3.4-slim ruby -e 'print RUBY_VERSION')-slim"
}

# Composer is a program of many files in Debian, and of one in its own image: so the image of
# PHP has the others.
make_php() {
  keep php:8.5-apache && return
  make_debian
  build php:8.5-apache <<'D'
FROM debian:bookworm-slim
ENV APACHE_CONFDIR=/etc/apache2 APACHE_ENVVARS=/etc/apache2/envvars PHP_INI_DIR=/usr/local/etc/php PHP_INI_SCAN_DIR=:/usr/local/etc/php/conf.d
RUN apt-get update -qq \
 && apt-get install -y -qq --no-install-recommends apache2 libapache2-mod-php php-cli php-curl php-mbstring php-sqlite3 php-xml composer \
      php-laravel-framework php-symfony-framework-bundle php-symfony-yaml \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/* \
 && sed -ri 's/^export ([^=]+)=(.*)$/: ${\1:=\2}\nexport \1/' /etc/apache2/envvars \
 && for d in /var/lock/apache2 /var/run/apache2 /var/log/apache2; do mkdir -p $d && chmod 1777 $d; done \
 && ln -sfT /dev/stderr /var/log/apache2/error.log && ln -sfT /dev/stdout /var/log/apache2/access.log \
 && ln -sfT /dev/stdout /var/log/apache2/other_vhosts_access.log \
 && printf '#!/bin/sh\nset -e\n. /etc/apache2/envvars\nexec apache2 -DFOREGROUND "$@"\n' >/usr/local/bin/apache2-foreground \
 && printf '#!/bin/sh\nset -e\napt-get update -qq\nfor name; do case $name in -* | pcntl) ;; ftp) phpenmod ftp ;; pdo_*) apt-get install -y -qq php-${name#pdo_} ;; *) apt-get install -y -qq php-$name ;; esac; done\n' >/usr/local/bin/docker-php-ext-install \
 && printf '#!/bin/sh\n' >/usr/local/bin/docker-php-ext-configure \
 && printf '#!/bin/sh\nexec "$@"\n' >/usr/local/bin/docker-php-entrypoint \
 && chmod +x /usr/local/bin/* \
 && phpdismod ftp && mkdir -p "$PHP_INI_DIR/conf.d" && cp /usr/lib/php/8.*/php.ini-production "$PHP_INI_DIR/"
STOPSIGNAL SIGWINCH
WORKDIR /var/www/html
EXPOSE 80
ENTRYPOINT ["docker-php-entrypoint"]
CMD ["apache2-foreground"]
D
  docker tag php:8.5-apache composer:2
}

# Maven takes its plugins from Debian's own repository, which is a folder.
make_java() {
  keep maven:3-eclipse-temurin-17 && return
  make_debian
  build eclipse-temurin:17-jre <<'D'
FROM debian:bookworm-slim
RUN mkdir -p /usr/share/man/man1 && apt-get update -qq && apt-get install -y -qq --no-install-recommends openjdk-17-jre-headless && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
CMD ["jshell"]
D
  build maven:3-eclipse-temurin-17 <<'D'
FROM eclipse-temurin:17-jre
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends openjdk-17-jdk-headless maven maven-debian-helper gradle && rm -rf /var/lib/apt/lists/* /var/cache/apt/* \
 && printf '#!/bin/sh\nexec /usr/bin/mvn -o -Dmaven.repo.local=/usr/share/maven-repo "$@"\n' >/usr/local/bin/mvn && chmod +x /usr/local/bin/mvn
CMD ["mvn"]
D
  docker tag maven:3-eclipse-temurin-17 gradle:9-jdk17
  docker tag maven:3-eclipse-temurin-17 eclipse-temurin:17-jdk
}

make_newjava() {
  keep eclipse-temurin:21-jre && keep maven:3-eclipse-temurin-21 && return
  make_trixie
  forge openjdk=21 maven
  cp -L --remove-destination /etc/ssl/certs/java/cacerts "$work/ctx/local/lib/jvm/lib/security/cacerts"
  build maven:3-eclipse-temurin-21 <<'D'
FROM debian:trixie-slim
ENV JAVA_HOME=/usr/local/lib/jvm LANG=C.UTF-8
COPY local /usr/local
CMD ["mvn"]
D
  build eclipse-temurin:21-jre <<'D'
FROM maven:3-eclipse-temurin-21 AS jdk
RUN $JAVA_HOME/bin/jlink --add-modules java.se,jdk.crypto.ec,jdk.localedata,jdk.management,jdk.net,jdk.unsupported,jdk.zipfs \
    --generate-cds-archive --output /jre && cp -L /usr/local/lib/libz.so.1 /jre/lib/
FROM debian:trixie-slim
ENV JAVA_HOME=/opt/java/openjdk PATH=/opt/java/openjdk/bin:$PATH LANG=C.UTF-8
COPY --from=jdk /jre /opt/java/openjdk
D
}

make_rust() {
  keep rust:1-trixie && return
  make_compilers
  host_ca
  build rust:1-trixie <<D
FROM paas-test/buildpack-deps
ENV CARGO_HOME=/usr/local/cargo CARGO_HTTP_CAINFO=/usr/local/share/host-ca.crt
RUN $(apt_install cargo)
COPY host-ca.crt /usr/local/share/
D
}

make_elixir() {
  keep elixir:1.20 && return
  make_compilers
  build elixir:1.20 <<D
FROM paas-test/buildpack-deps
ENV LANG=C.UTF-8
RUN $(apt_install elixir erlang-dev erlang-inets erlang-ssl)
CMD ["iex"]
D
}

make_deno() {
  keep denoland/deno:debian && return
  make_trixie
  need npm npm
  npm install --silent --no-save --prefix "$work/deno" @deno/linux-x64-glibc@2
  mkdir -p "$work/ctx"
  cp "$work/deno/node_modules/@deno/linux-x64-glibc/deno" "$work/ctx/deno"
  build denoland/deno:debian <<'D'
FROM debian:trixie-slim
COPY deno /usr/bin/deno
RUN useradd --uid 1993 --user-group deno && apt-get update -qq && apt-get install -y -qq tini && rm -rf /var/lib/apt/lists/* && cp /usr/bin/tini /tini
ENV DENO_DIR=/deno-dir/
ENTRYPOINT ["/tini", "--"]
CMD ["deno"]
D
}

make_dotnet() {
  local name=mcr.microsoft.com/dotnet
  keep mcr.microsoft.com/dotnet/aspnet:10.0 && return
  make_trixie
  forge dotnet-sdk=10 dotnet-aspnetcore=10 dotnet-runtime=10
  build $name/sdk:10.0 <<'D'
FROM debian:trixie-slim
ENV PATH=/usr/local/lib/dotnet:$PATH DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE=true
COPY local /usr/local
D
  build $name/aspnet:10.0 <<D
FROM debian:trixie-slim
ENV DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 ASPNETCORE_HTTP_PORTS=8080
COPY --from=$name/sdk:10.0 /usr/local/lib/dotnet/dotnet /usr/local/bin/
COPY --from=$name/sdk:10.0 /usr/local/lib/dotnet/host /usr/local/bin/host
COPY --from=$name/sdk:10.0 /usr/local/lib/dotnet/shared /usr/local/bin/shared
D
}
