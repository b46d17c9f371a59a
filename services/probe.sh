# Tests whether a member can write. $1 is the time limit in seconds, and $2 is "primary" if the database has to
# commit, too. The exit codes are in script.go.
write_file() {
  local free size
  read -r free size <<<"$(stat -f -c '%a %S' "$path")"
  ((free * size >= 16 << 20)) || fail "its disk is full"
  dd if=/dev/zero of="$state.probe" bs=4k count=1 conv=fsync status=none
  rm "$state.probe"
  echo written
}
exec 7>"$shared-probe"
flock -n 7 || { echo "its disk hangs" >&2; exit 3; } # an earlier write holds the lock
read -r -t "$1" said < <(exec 2>&1 </dev/null; write_file) || { echo "its disk hangs" >&2; exit 3; }
exec 7>&-
[ "$said" = written ] || { echo "$said" >&2; exit 4; }
[ "$2" = primary ] || exit 0
limit="timeout $1"
set +e
(set -e; commit) >/dev/null
case $? in
  0) ;;
  124) fail "a write did not commit within $1 s" ;;
  *) exit 1 ;;
esac
