#!/bin/sh
# Usage: copy-untrusted.sh SOURCE TARGET KEEPS_PRIVILEGES
# The copy is private until its privileges are gone. It is reached through the working
# directory, because the target's owner can replace any path. Any chown(2) clears file
# capabilities, even one that changes nothing.
set -e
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
  dropped=$(find . '(' -type b -o -type c -o -type f -perm /6000 ')' -printf dropped -quit)
  find . '(' -type b -o -type c ')' -delete
  find . -type f -exec chown : {} + -perm /6000 -exec chmod ug-s {} +
fi
mv -T copy "$2"
printf %s "${dropped-}"
