# The leader's shell in a member of a pair. It responds to each line with one line (failover/order.go).
# It also runs next to the supervisors of earlier releases, so the files that they read keep their format.

# record stores an order. On a full disk it overwrites the old one in place, which needs no new block.
record() {
  echo "$*" | (save "$state.role") 2>/dev/null && return
  rm -f "$state.role.new"
  printf '%-40s\n' "$*" | dd of="$state.role" conv=nocreat,notrunc,fsync status=none
}

order() {
  local number=$1 wanted=$2 mode=$4 length=$5 seeded=$6 detail=$3 applied=0 idle=
  exec 8>"$shared-lock"
  flock -w 2 8 || fail "an earlier order is still running"
  read_role
  ((number >= ordered)) || fail "it has a newer order"
  [ ! -e "$shared-applied" ] || read -r applied <"$shared-applied"
  [ ! -e "$shared-idle" ] || read -r idle <"$shared-idle"
  if [[ $seeded = true && $ordered = 0 ]]; then
    # Every primary of a seeded pair has had an order, so this is not its data.
    [ "$role" = stop ] || echo "0 stop 0" | save "$state.role"
    [ "$idle" = 0 ] || fail "its data is missing"
    echo "empty -1 no"
    return
  fi
  [[ $role != leased || $wanted != stop || -e $shared-suspended ]] || (freeze) &>/dev/null || true
  [[ $wanted != free || $mode = none ]] || detail=1
  ((number == ordered)) || record "$number $wanted $detail"
  # Only an order to lead changes the lease. A longer one would bring a former primary's back to life.
  extension=0
  [ ! -e "$shared-terms" ] || read -r extension _ <"$shared-terms"
  [[ $wanted != free && $wanted != leased ]] || extension=$((length - lease))
  ((applied == number)) || share terms "$extension $mode"
  if [ "$wanted" = stop ]; then
    [ "$idle" = "$number" ] || fail "it is stopping"
    echo "stopped $(final) no"
    return
  fi
  if [ "$wanted" = leased ]; then
    [ ! -e "$shared-held" ] || { echo "stalled 0 no"; return; }
    [ ! -e "$shared-suspended" ] || return 124
  fi
  limit="timeout $((2 * length / lease))"
  if ((applied != number)); then
    case $wanted in
      free | leased) lead "$mode" ;;
      follow | detach) "$wanted" "$mode" ;;
    esac >/dev/null
    share applied "$number"
  fi
  status
}

set +e
while read -r -t 120 -a words; do
  case ${words[0]} in
    clock) clock; echo "0 $now" ;;
    grant) share leader "${words[1]}"; echo "$?" ;;
    recall) read_role; echo "0 recalled $ordered $role" ;;
    order)
      said=$(set -e; order "${words[@]:1}" 2>&1 </dev/null)
      echo "$? ${said//$'\n'/ }"
      ;;
  esac
done
