#!/bin/sh
# Usage: thin-times.sh DEVICE_ID METADATA
# Prints three times on the snapshot clock of a thin pool: when a device was created, when its last
# snapshot was taken, and when its newest mapping was written (-1 if it has none).
thin_dump --metadata-snap --dev-id "$1" "$2" | awk '
  function value(key) {
    match($0, " " key "=\"[0-9]+")
    return substr($0, RSTART + length(key) + 3, RLENGTH - length(key) - 3) + 0
  }
  BEGIN { newest = -1 }
  /<def / { shared[value("name")] = -1; def = value("name"); inDef = 1 }
  /<device / { created = value("creation_time"); snapped = value("snap_time"); found = 1; inDef = 0 }
  /_mapping / {
    time = value("time")
    if (inDef && time > shared[def]) shared[def] = time
    if (!inDef && time > newest) newest = time
  }
  /<ref / { if (shared[value("name")] > newest) newest = shared[value("name")] }
  /<\/superblock>/ { complete = 1 }
  END { if (!found || !complete) exit 1; print created, snapped, newest }
'
