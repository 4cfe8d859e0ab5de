#!/bin/sh
# Usage: on-range.sh ro|rw OFFSET SIZE DEVICE PROGRAM...
# Exits with MountSandbox.NO_LOOP_DEVICE if it gets none.
trap '' HUP INT TERM
case $1 in rw) mode= ;; *) mode=--read-only ;; esac
loop=$(losetup --find --show $mode --offset "$2" --sizelimit "$3" "$4") || exit 33
# A loop device that is detached while open stays until it is closed.
exec 3<"$loop"
losetup --detach "$loop" || exit 33
trap - HUP INT TERM
shift 4
exec "$@"
