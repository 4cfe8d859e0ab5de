#!/bin/sh
# Usage: in-mount.sh TYPE OPTIONS DEVICE MOUNT_POINT PROGRAM...
# Exits with MountSandbox.NOT_MOUNTED if it cannot mount.
mount -t "$1" -o "$2" "$3" "$4" || exit 32
# Linux before 5.10 silently ignores nosymfollow.
case $2 in *nosymfollow*) findmnt -O +nosymfollow "$4" >/dev/null || exit 32 ;; esac
cd "$4" && shift 4 && exec "$@"
