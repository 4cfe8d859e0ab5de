#!/bin/sh
# Usage: at-trusted-path.sh MOUNT_POINT MAJOR:MINOR DIRECTORY PROGRAM...
# After an unmount the path is on the parent file system, and the owner of a parent directory can redirect it.
cd "$1" && d=$(stat -c %d .) || exit
[ "$((d >> 8 & 4095)):$((d & 255 | d >> 12 & 1048320))" = "$2" ] || { echo "$1 is not a mount of its device"; exit 1; }
mount --bind --no-canonicalize . "$3" && shift 3 && exec "$@"
