# The scripts of TestFaultHostChanges run on a host of the test bed on which paas is installed.
set -eux
: "${HOST_INDEX:?run this only in the test bed}"
cd "$(mktemp -d -p "$HOST_DATA")"

# says TEXT COMMAND... requires the text in the output of a command, which may fail.
says() {
  want=$1 && shift
  "$@" 2>&1 | tee said | cat >&2
  grep -qi -- "$want" said
}
fails() { if "$@"; then return 1; fi; }
eventually() {
  for _ in $(seq 90); do "$@" && return || sleep 1; done
  return 1
}
inside() { paas exec web.1 -a "$1" -- sh -c "$2"; }

# deploy APP [COMMAND] runs the command, and then serves /www as a user that is not root.
deploy() {
  mkdir "$1"
  cat >"$1/Dockerfile" <<END
FROM busybox
RUN mkdir /www && echo from-image >/www/index.html
USER 1000
CMD ["sh", "-c", "${2:-true}; exec httpd -f -p \$PORT -h /www"]
END
  paas apps create "$1" --no-remote -q
  paas deploy "$1" -a "$1" -q
}
