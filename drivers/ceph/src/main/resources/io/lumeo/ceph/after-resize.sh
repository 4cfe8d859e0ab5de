#!/bin/sh
# Usage: after-resize.sh DEVICE BYTES PROGRAM...
attempts=0
until [ "$(blockdev --getsize64 "$1")" -ge "$2" ]; do
  [ $((attempts += 1)) -le 150 ] || { echo "$1 has not grown" >&2; exit 1; }
  sleep 0.2
done
shift 2
exec "$@"
