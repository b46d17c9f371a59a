# The main process of a service's container. It runs the database in the role of the last order, and suspends a
# primary whose lease has expired. The fence uses only builtins, so it acts first when a paused host resumes.
memory=$1 connections=${2:-} child= ending= stopping= confirming= idle= writes= held= suspended= refused=
role= extension=0 mode=sync tick=0
start_settings=()
for option; do [[ $option != set:* ]] || start_settings+=("${option#set:}"); done
trap ending=yes INT TERM
exec 9<> <(:) # reading it only waits
clock
booted=$now

# leased succeeds if a lease lasts $1 more hundredths of a second.
leased() {
  clock
  for from in leader standby; do
    if [ -e "$shared-$from" ] && read -r ends <"$shared-$from" && ((ends + extension > now + $1)); then return 0; fi
  done
  return 1
}

# fence stops all processes of a primary without a lease. Those of paas continue, and so do those that send the log:
# the standby gets every commit that was acknowledged.
fence() {
  [[ $child && $writes && $role != free && ! $suspended ]] && ! leased 0 || return 0
  kill -STOP -1 || true
  suspended=$now
  for process in /proc/[0-9]*; do
    key= user= title=
    while read -r key user _ && [ "$key" != Uid: ]; do :; done <"$process/status" || continue
    read -r -d "" title <"$process/cmdline" || true
    if [[ $process != "/proc/$child" && ($user = 0 || $sender && $title = "$sender"*) ]]; then
      kill -CONT "${process#/proc/}" || true
    fi
  done
  : >"$shared-suspended"
  echo "paas: the primary is suspended, because it has no lease and the standby may take over"
} 2>/dev/null

# unfence resumes a suspended primary that has its lease again. It kills one that has lost its role.
unfence() {
  # Cancel requests queue up meanwhile, so commits that wait have to be held before it resumes.
  if [[ $mode = sync && ! $held ]] && stalled; then held=yes; : >"$shared-held"; fi
  if [ "$role" = free ] || leased 0; then
    for process in /proc/[0-9]*; do
      [[ $held && $process = "/proc/$child" ]] || kill -CONT "${process#/proc/}" || true
    done
    echo "paas: the primary continues"
  elif [[ $role != leased || $ending ]] || ((now > suspended + 6000 + extension)); then
    kill -KILL -1 || true
    wait "$child" || true
    child= stopping= held=
    rm -f "$shared-held"
    echo "paas: the primary was stopped, because it has no lease"
  else
    return 0
  fi
  suspended=
  rm -f "$shared-suspended"
} 2>/dev/null

# hold keeps new connections waiting while synchronous commits do. A cancel request is a new connection, and would
# make the database acknowledge a commit that the standby lacks.
hold() {
  if [[ $role = leased && $mode = sync && ! $stopping ]] && stalled; then
    [ -n "$held" ] || { kill -STOP "$child" || true; held=yes; : >"$shared-held"; }
  elif [ -n "$held" ]; then
    kill -CONT "$child" || true
    held=
    rm -f "$shared-held"
  fi
} 2>/dev/null

# waits succeeds if the database must not start yet. A primary with a standby gives the leader 20 s to tell it that
# a user has replaced it meanwhile.
waits() {
  [ "$refused" != "$ordered" ] || return 0
  case $role in
    stop) ;;
    leased) ! leased 0 ;;
    free) [[ $copy = 1 && ! $told ]] && clock && ((now < booted + 2000)) ;;
    *) false ;;
  esac
}

# outdated succeeds if the running database cannot change to its new role in place.
outdated() {
  case $role in
    stop) ;;
    follow) [[ $writes || $copy != "$started_copy" ]] ;;
    *) [[ $started_role = follow ]] && preparing ;;
  esac
}

# preparing succeeds while the start script has not reached the database.
preparing() { read -r program <"/proc/$child/comm" && [ "$program" = bash ]; } 2>/dev/null

while :; do
  fence
  told=
  if [ -e "$shared-terms" ]; then read -r extension mode <"$shared-terms" && told=yes; fi
  read_role
  if [ -n "$child" ] && ! kill -0 "$child" 2>/dev/null; then
    wait "$child" && code=0 || code=$?
    if [[ ! $stopping && $code != "$wrong_role" ]]; then exit "$code"; fi
    [ -n "$stopping" ] || refused=$started_order
    child= stopping=
    if [ -n "$suspended" ]; then kill -KILL -1 2>/dev/null || true; fi
    held= suspended=
    rm -f "$shared-held" "$shared-suspended"
  fi
  if [ -z "$child" ]; then
    [ -z "$ending" ] || exit 0
    if ! waits; then
      rm -f "$shared-applied" "$shared-idle"
      set -m # it gets a process group, and does not ignore SIGINT
      { renice -n 5 -p "$BASHPID" &>/dev/null || true; start; } 9<&- &
      child=$! writes= idle= started_order=$ordered started_role=$role started_copy=$copy
      set +m
    elif [ "$idle" != "$ordered" ]; then
      echo "paas: the database waits for the cluster's leader to name its role"
      share idle "$ordered"
      idle=$ordered
    fi
  fi
  if [ -n "$child" ]; then
    case $role in free | leased) writes=yes ;; esac
    fence
    if [ -n "$suspended" ]; then
      unfence
    elif [ -z "$stopping" ] && { [ -n "$ending" ] || outdated; }; then
      stopping=yes
      if preparing; then kill -KILL -- "-$child" && wait "$child"; else kill "-$stop_signal" -- "-$child"; fi 2>/dev/null || true
      hold
    else
      ((tick++ % 2)) || hold
      if [[ $role = leased && ! $held ]] && ! leased $(((lease + extension) * 5 / 8)) && ! kill -0 "$confirming" 2>/dev/null; then
        (confirm && share standby $((now + lease))) &>/dev/null &
        confirming=$!
      fi
    fi
  fi
  read -r -t 0.1 -u 9 || true
done
