#!/usr/bin/env bash
# Backs up the state of a LumeoFS cluster's masters to metadata_backup_DATE_TIME.tar.gz and prints
# its path. Older archives are deleted only after a new one succeeds.
#
#   LUMEO_DIR       the directory with an administrator's credentials (default: /var/lib/lumeofs-admin)
#   BACKUP_DIR      archives go to the repository in its metadata/ subdirectory (default: /backup/lumeofs)
#   RETENTION_DAYS  days to keep backups (default: 30)
#   S3_URL          if set, s3://BUCKET/PREFIX; a second backup is written under metadata/ there
#
# The backups are encrypted with the password in LUMEO_DIR/backup-password, or else in restic's variables.
# S3_URL and the AWS_* variables are read from LUMEO_DIR/s3.env if the caller owns that file.
set -euo pipefail
export LUMEO_DIR=${LUMEO_DIR:-/var/lib/lumeofs-admin}
directory=${BACKUP_DIR:-/backup/lumeofs}/metadata
days=${RETENTION_DAYS:-30}

if [[ $# -gt 0 || ! $days =~ ^[1-9][0-9]*$ ]]; then
  echo "backup_metadata.sh takes no arguments, and RETENTION_DAYS must be at least 1; see the variables at the top of the script" >&2
  exit 2
fi
[ ! -O "$LUMEO_DIR/backup-password" ] || export RESTIC_PASSWORD_FILE=$LUMEO_DIR/backup-password
if [ -O "$LUMEO_DIR/s3.env" ]; then
  set -a
  # shellcheck source=/dev/null
  . "$LUMEO_DIR/s3.env"
  set +a
fi
status=0
lumeo cluster backup --keep "${days}d" "$directory" || status=$?
[ -z "${S3_URL:-}" ] || lumeo cluster backup --keep "${days}d" "${S3_URL%/}/metadata" || status=$?
exit "$status"
