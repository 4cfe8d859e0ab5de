#!/usr/bin/env bash
# What programs do to the mounted files of a cluster, for MountedFilesIT: in a mount namespace of its own.
# Usage: mounted-files.sh read_write|read_only|other_users|outages LUMEO SCRATCH
set -eEu -o pipefail
trap 'echo "line $LINENO: $BASH_COMMAND" >&2; cat log >&2' ERR
lumeo=$2
cd "$3"

mounted() { # arguments
  rm -f said && mkfifo said && mkdir -p m
  "$lumeo" client mount m "$@" --credentials admin >said 2>log &
  server=$!
  exec 9<said
  read -r line <&9
  [[ $line == mounted* ]]
}

refused() { # message; command
  if "${@:2}" 2>refusal; then return 1; fi
  grep -q "$1" refusal || { cat refusal >&2 && false; }
}

holds() { # file; text
  [ "$(cat "$1")" = "$2" ]
}

described() { # directory
  (cd "$1" && find . -type d -printf '%p %m %U:%G %Ts\n' -o -printf '%p %m %U:%G %Ts %s\n' | sort)
}

copies() {
  mkdir -p 'tree/a b/empty' m/out
  head -c 9500000 /dev/urandom >tree/large
  echo text >'tree/a b/文件'
  touch -d 2001-02-03 tree/nothing 'tree/a b'
  echo middle | dd of=tree/sparse bs=1K seek=100 status=none
  truncate -s 300K tree/sparse
  chmod 440 'tree/a b/文件'
  chmod 700 tree/sparse 'tree/a b'
  [ "$UID" != 0 ] || chown 1:2 tree/large tree/nothing 'tree/a b/empty'
  chmod g+s 'tree/a b/empty'
  chmod +t 'tree/a b/empty'
  cp -a tree m/out/cp
  refused 'not permitted' chmod u+s m/out/cp/nothing
  mv tree/large large
  touch -r m/out/cp tree
  rsync -a tree/ m/out/rsync
  [ -z "$(rsync -ai tree/ m/out/rsync)" ]
  mkdir m/out/tar
  tar -C tree -c . | tar -C m/out/tar -xp
  mv m/out/tar m/out/moved
}

redirections() {
  echo old >m/shell
  { /bin/echo one; echo two; refused busy dd if=m/shell of=/dev/null; /bin/echo three; } >m/shell
  holds m/shell $'one\ntwo\nthree'
  sh -c '/bin/echo new >m/shell 2>&1; echo more >>m/shell'
  holds m/shell $'new\nmore'
}

failures() {
  refused 'not supported' dd if=/dev/zero of=m/shell bs=1 count=1 conv=notrunc
  refused 'not supported' ln -s shell m/link
  refused 'not empty' rmdir m/out
  refused 'too long' touch "m/$(printf %0256d 0)"
  refused 'multibyte' touch m/$'\xff'
  for file in shell killed; do
    bash -c 'exec >"$0"; head -c 9000000 /dev/zero; kill -9 $$' "m/$file" || [ $? = 137 ]
  done
  holds m/shell $'new\nmore'
  [ ! -e m/killed ]
}

reads() { # directory with the copies
  for copy in rsync moved; do
    diff -r tree "$1/$copy"
    diff <(described tree) <(described "$1/$copy")
  done
  diff <(described tree) <(described "$1/cp" | grep -v large)
  [ "$(sha256sum <"$1/cp/large")" = "$(sha256sum <large)" ]
  local range=(bs=4099 skip=2040 count=20 status=none)
  cmp <(dd if="$1/cp/large" "${range[@]}") <(dd if=large "${range[@]}")
  [ "$(tar -C "$1" -c cp | tar -t | wc -l)" = 7 ]
  diff <(cd tree && ls -R) <(cd "$1/moved" && ls -R)
}

read_write() {
  mounted
  copies
  reads m/out
  redirections
  failures
  rm -r m/implied
  chmod 750 m
  exec 3>m/unfinished
  echo half >&3
  kill "$server"
  wait "$server"
  grep -q 'unfinished: the file was still open' log
  [ -z "$(ls -A m)" ]
  mounted
  [ "$(stat -c %a m)" = 750 ]
  [ "$(ls -A m)" = $'out\nshell' ]
  fusermount3 -u m
  wait "$server"
}

# After read_write.
other_users() {
  local nobody=(setpriv --reuid 65534 --regid 65534 --clear-groups)
  chmod 755 .
  mounted
  refused 'denied' "${nobody[@]}" ls m
  fusermount3 -u m
  wait "$server"

  mounted --allow-other
  mkdir -m 777 m/open
  echo secret >m/private && chmod 600 m/private
  refused 'denied' "${nobody[@]}" cat m/private
  "${nobody[@]}" sh -ec 'mkdir m/open/own; echo mine >m/open/own/file'
  [ "$(stat -c %u m/open/own/file)" = 65534 ]
  "$lumeo" cluster status --credentials admin -o json >status.json || [ $? = 14 ]
  # The size follows the free space of the datanode's disk, which other tests change meanwhile.
  jq --exit-status "$(df --output=size -B1 m | tail -1) / .usable.sizeBytes | . > 0.8 and . < 1.25" status.json >/dev/null
  [ "$(df --output=avail m | tail -1)" -gt 0 ]
  fusermount3 -u m
  wait "$server"
}

read_only() {
  mounted out --read-only
  reads m
  refused 'Read-only' touch m/new
  fusermount3 -u m
  wait "$server"
  [ ! -s log ]
}

cluster() { # stop|start, which the test carries out
  touch "$1"
  while [ -e "$1" ]; do sleep 0.1; done
}

waits() {
  until grep -q 'waiting for the cluster' log; do sleep 0.1; done
}

outages() {
  head -c 20000000 /dev/urandom >large
  mounted
  cp large m/old
  exec 3<m/old 4>m/new
  cat large >&4
  cluster stop
  cmp large - <&3 4>&- &
  local reader=$!
  mkdir m/directory 4>&- &
  local creator=$!
  cat large >&4 &
  local writer=$!
  waits
  cluster start
  wait "$reader"
  wait "$creator"
  wait "$writer"
  exec 3<&- 4>&-
  cat large large | cmp - m/new
  fusermount3 -u m
  wait "$server"

  # A killed caller ends during the outage, and a killed writer leaves the old file.
  mounted
  mkfifo input
  cat input >m/old &
  writer=$!
  exec 4>input
  cat large >&4
  cluster stop
  cat large large large >&4 2>/dev/null &
  local feeder=$!
  exec 4>&-
  stat m/unknown &
  reader=$!
  waits
  for killed in "$reader" "$writer"; do
    until grep -q 'request_wait_answer\|fuse' "/proc/$killed/wchan"; do sleep 0.1; done
  done
  kill "$reader" "$writer"
  for killed in "$reader" "$writer" "$feeder"; do
    if wait "$killed"; then false; fi
  done
  cluster start
  cmp large m/old
  fusermount3 -u m
  wait "$server"

  for release in kill umount; do
    mounted
    cluster stop
    stat m/unknown 2>refusal &
    local waiter=$!
    waits
    if [ $release = kill ]; then kill "$server"; else umount -c -f -l "$PWD/m"; fi
    if wait "$waiter"; then false; fi
    wait "$server"
    [ -z "$(ls -A m)" ]
    cluster start
  done
}

"$1"
