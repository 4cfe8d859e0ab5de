#!/bin/sh
# Usage: copy-untrusted.sh SOURCE TARGET KEEPS_PRIVILEGES
# The copy is private until its privileges are gone. It is reached through the working
# directory, because the target's owner can replace any path. Any chown(2) clears file
# capabilities, even one that changes nothing. Each line of the output names something that was dropped.
set -e
privileges() {
  find copy '(' -type b -o -type c ')' -printf 'the device node %p\n' -o \
    -type f '(' -perm -4000 -printf 'the setuid bit of %p\n' , -perm -2000 -printf 'the setgid bit of %p\n' ')'
  if getcap=$(PATH=$PATH:/usr/sbin:/sbin command -v getcap); then
    "$getcap" -r copy 2>/dev/null | sed 's/^/the capabilities of /'
  else
    echo 'any file capabilities, which only getcap can list'
  fi
}
case $1 in /*) source=$1 ;; *) source=$PWD/$1 ;; esac
staging=$(mktemp -d "${2%/*}/.lumeo-restore-XXXXXX")
cd "$staging"
if [ -n "$(ls -A)$(find . -maxdepth 0 '(' ! -user "$(id -u)" -o -perm /077 ')')" ] && [ "$3" = false ]; then
  echo "cannot create a private directory in ${2%/*}" >&2
  exit 1
fi
trap 'rm -rf copy; rmdir -- "$staging"' EXIT
cp -aT -- "$source" copy
if [ "$3" = false ]; then
  dropped=$(privileges | awk 'NR <= 10; END { if (NR > 10) print "those of " NR - 10 " more files" }')
  find . '(' -type b -o -type c ')' -delete
  find . -type f -exec chown : {} + -perm /6000 -exec chmod ug-s {} +
fi
mv -T copy "$2"
printf %s "${dropped-}"
