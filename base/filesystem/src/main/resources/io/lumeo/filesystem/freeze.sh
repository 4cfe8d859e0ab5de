#!/bin/sh
# Usage: sh -c SCRIPT required|optional MOUNT_POINT [PROGRAM...]
#
# Runs a program while a file system is frozen, and fails unless it stayed frozen. One that something else has frozen,
# such as a hook, is left frozen. If freezing is optional, one that does not support it is only flushed.
#
#   FREEZE_SECONDS  after this time it thaws, even if the program still runs
#   FREEZE_LOCK     a file that serializes freezes, and is not empty during one. If all processes of this script are
#                   killed, the next run therefore thaws, also without a program
#   FREEZE_DEVICE   the MAJOR:MINOR that must be mounted there, if there is a lock
seconds=${FREEZE_SECONDS:-60} lock=${FREEZE_LOCK:-/dev/null} fs=/proc/self/fd/8
fail() { echo "$1" >&2; exit 1; }
run() { "$@" >&3 3>&- 7>&- 8<&- 9>&-; echo $?; }

# Descriptor 8 prevents an unmount, which would leave no way to thaw.
exec 3>&1 8<"$1${FREEZE_LOCK:+/.}" 9>>"$lock"
if [ "$FREEZE_LOCK" ]; then
  d=$(stat -L -c %d $fs) || exit
  [ "$((d >> 8 & 4095)):$((d & 255 | d >> 12 & 1048320))" = "$FREEZE_DEVICE" ] || fail "$1 is not a mount of its device"
  flock -w "$seconds" 9 || fail "another snapshot keeps it frozen"
  [ ! -s "$lock" ] || said=$(LC_ALL=C fsfreeze -u $fs 2>&1) || [ "${said##* }" = argument ] || fail "$said"
  : >"$lock"
fi
shift
[ $# -gt 0 ] || exit 0

# Prints whether it has frozen, and then the program's status. Descriptor 7 keeps the pipe open while a killed fsfreeze
# is still in the kernel.
freeze() {
  exec 7>&1
  if said=$(LC_ALL=C fsfreeze -f $fs 2>&1); then echo frozen; run "$@"; return; fi
  : >"$lock"; echo unfrozen
  case $0:$said in *busy | optional:*supported) run "$@" ;; *) fail "$said" ;; esac
}

# Thaws when that pipe has a status or closes. It is neither a descendant of the caller nor in its session, so that
# canceling the command does not kill it.
thaw() {
  trap '' HUP INT TERM PIPE
  # shellcheck disable=SC2016 # the new shell expands them
  setsid -f sh -c 'read -r state; [ "$state" != unfrozen ] || exec cat
    status=$(timeout -s KILL "$1" head -n 1 8<&- 9>&-)
    fsfreeze -u "$2" && : >"$3" && echo "${status:-124}"' thaw "$seconds" $fs "$lock" 3>&-
}

# Flushing first keeps the freeze short. The empty line fails if the caller has given up meanwhile.
sync -f $fs && echo && echo $$ >&9 || exit
status=$(freeze "$@" | thaw)
exit "${status:-1}"
