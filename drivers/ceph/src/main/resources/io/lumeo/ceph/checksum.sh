#!/bin/sh
# Usage: checksum.sh LEADING_BYTES TRAILING_BYTES RADOS_COMMAND...
# Each line of the input has an object, an offset and a length.
leading=$1 trailing=$2 last=
shift 2
copy=$(mktemp) || exit
trap 'rm -f "$copy"' EXIT
{
  head -c "$leading" /dev/zero
  while read -r object offset length; do
    [ "$object" = "$last" ] || { : >"$copy"; "$@" get "$object" "$copy" </dev/null || echo; last=$object; }
    truncate --size=">$((offset + length))" "$copy"
    dd if="$copy" bs=1M iflag=skip_bytes,count_bytes skip="$offset" count="$length" status=none
  done
  head -c "$trailing" /dev/zero
} | sha256sum
