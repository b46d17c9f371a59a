set -euo pipefail
# Files of paas on the volume begin with $state. A service that is created again on old data has another password, and so ignores them.
state=$(printf %s "$PEER_PASSWORD" | sha256sum)
state=$path/.paas-${state:0:12}
shared=/dev/shm/paas
fail() { echo "$*" >&2; exit 1; }
# refuse ends a start script that cannot take its role. The container stays, so that it can get another order.
wrong_role=78
refuse() { echo "paas: $*" >&2; exit "$wrong_role"; }
# result tells paas the outcome of a script whose output is data.
result() { echo "= $*" >&2; }
# save replaces a file with its input, durably.
save() { cat >"$1.new" && sync "$1.new" && mv "$1.new" "$1" && sync "${1%/*}"; }
# scratch enters a folder that is removed at the end. It removes those that killed scripts left.
scratch() {
  for left in "/tmp/paas-$1".*; do [ -d "/proc/${left##*.}" ] || rm -rf "$left"; done
  cd "$(mktemp -d --suffix=".$$" "/tmp/paas-$1.XXXXXX")"
  trap "rm -rf $PWD" EXIT
}
# join_parts makes files in the folder $2 of the parts in $1, which are named FILE@OFFSET.
join_parts() {
  for part in "$1"/*@*; do
    name=${part##*/}
    dd if="$part" of="$2/${name%@*}" bs=1M seek="${name#*@}" oflag=seek_bytes conv=notrunc status=none
    rm "$part"
  done
  rmdir "$1"
}
# clock sets $now to the hundredths of a second since the host started. They count while it is suspended, too.
clock() { read -r now _ </proc/uptime; now=$((10#${now/./})); }
# read_role sets $ordered, $role and $copy to the last order. Without one, a standby's volume waits.
# For the role free, $copy is 1 if the service has a standby.
read_role() {
  ordered=0 role=${PAAS_STANDBY:+stop} copy=0
  role=${role:-free}
  [ ! -e "$state.role" ] || read -r ordered role copy <"$state.role"
}
# share replaces a small file that the supervisor and the leader's shell pass news in.
share() { echo "$2" >"$shared-$1.$BASHPID"; mv "$shared-$1.$BASHPID" "$shared-$1"; }
# read_settings reads the input of ApplySettings. It sets $wanted to the new text of the file of settings, and $changed to
# the values of those that differ from the file or are among its arguments.
read_settings() {
  local name origin value old=
  declare -gA changed=()
  wanted=
  [ ! -e "$state.settings" ] || old=$(<"$state.settings")
  while read -r name origin value; do
    if [ "$origin" = user ]; then
      wanted+=$'\n'"$name '$value'"
      [[ $old = *$'\n'"$name '$value'"* ]] || changed[$name]=$value
    elif [[ $old = *$'\n'"$name "* ]]; then
      changed[$name]=$value
    fi
    [[ " $* " != *" $name "* ]] || changed[$name]=$value
  done
}
# Recipes may override these: the title of processes that only send the log, and whether commits wait for the standby.
sender=
stalled() { false; }
