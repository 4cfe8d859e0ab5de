#!/bin/sh
# Usage: freeze.sh MOUNT_POINT [PROGRAM...]
#
# Runs a program while a file system is frozen, and fails unless it stayed frozen. A file system that something else has
# frozen, such as a hook, or that cannot be frozen, is only flushed. Start this in a session of its own, so that it
# outlives its caller.
#
#   FREEZE_SECONDS  after this time it thaws, even if the program cannot be killed
#   FREEZE_DEVICE   the MAJOR:MINOR that must be mounted there, if there is a lock
#   FREEZE_LOCK     a file that serializes freezes, and is not empty during one. If this script is killed, the next run
#                   therefore thaws, also without a program
seconds=${FREEZE_SECONDS:-60} lock=${FREEZE_LOCK:-/dev/null} fs=/proc/self/fd/8
fail() { echo "$1" >&2; exit 1; }
thaw() {
  said=$(LC_ALL=C fsfreeze -u $fs 2>&1)
  case $?:$said in 0:*) : >"$lock" ;; *argument) : >"$lock"; false ;; *) false ;; esac
}
run() (trap - HUP INT TERM PIPE; exec timeout "$seconds" "$@" 8<&- 9>&-)

trap '' HUP INT TERM PIPE
# The descriptor prevents an unmount, which would leave no way to thaw.
exec 8<"$1/." 9>>"$lock"
if [ "$FREEZE_LOCK" ]; then
  d=$(stat -L -c %d $fs) || exit
  [ "$((d >> 8 & 4095)):$((d & 255 | d >> 12 & 1048320))" = "$FREEZE_DEVICE" ] || fail "$1 is not a mount of its device"
  flock -w "$seconds" 9 || fail "another snapshot keeps it frozen"
  [ ! -s "$lock" ] || thaw || [ ! -s "$lock" ] || fail "$said"
fi
shift
[ $# -gt 0 ] || exit 0

# Flushing first keeps the freeze short. The empty line fails if the caller has given up meanwhile.
sync -f $fs && echo && echo $$ >&9 || exit
if ! said=$(LC_ALL=C fsfreeze -f $fs 2>&1); then
  : >"$lock"
  case $said in *busy | *supported) run "$@"; exit ;; *) fail "$said" ;; esac
fi
{ { run "$@" >&3 3>&-; echo $?; } | { status=$(timeout -s KILL "$seconds" head -n 1 9>&-); thaw && exit "${status:-124}"; }; } 3>&1
