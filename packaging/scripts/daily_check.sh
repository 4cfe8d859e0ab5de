#!/usr/bin/env bash
# Reports on this machine of a LumeoFS cluster: its processes, its disk space, the health of the
# cluster, and the errors of the last hour. Needs curl, and no credentials.
#
# usage: daily_check.sh [--mail ADDRESS] [--masters HOST:PORT,...] [--logs DIR] [--disk DIR]...
#
#   --mail     send the report there with mail(1), and print nothing
#   --masters  default: the masters configured in /etc/lumeofs, and localhost:9000
#   --logs     default: /var/log/lumeofs
#   --disk     a directory whose file system is checked; default: those in /data/lumeofs,
#              /var/lib/lumeofs and the logs
#
# The exit code is 0 if all is well, 1 if action is required, and 2 for a wrong command line.
set -euo pipefail
shopt -s nullglob

full_percent=90
shown_errors=20

main() {
  local report subject verdict=ok
  address='' masters='' logs=/var/log/lumeofs disks=()
  read_options "$@"
  report=$(all_sections) || verdict='action required'
  subject="LumeoFS daily check on $(uname -n): $verdict"
  report="$subject"$'\n'"Date: $(date '+%Y-%m-%d %H:%M:%S %Z')"$'\n'"$report"
  if [ -z "$address" ]; then
    echo "$report"
  elif ! mail -s "$subject" -- "$address" <<<"$report"; then
    echo "$report"
    echo "daily_check: the report could not be sent to $address; check mail(1)" >&2
    exit 1
  fi
  [ "$verdict" = ok ]
}

read_options() {
  while [ $# -gt 0 ]; do
    [[ $1 != --help ]] || { usage && exit 0; }
    [ $# -gt 1 ] || { usage >&2 && exit 2; }
    case $1 in
      --mail) address=$2 ;;
      --masters) masters=$2 ;;
      --logs) logs=$2 ;;
      --disk) disks+=("$2") ;;
      *) usage >&2 && exit 2 ;;
    esac
    shift 2
  done
}

usage() {
  sed -n '2,/^set /s/^# \?//p' "$0"
}

# A section fails if it finds a problem; the remaining sections still run.
all_sections() {
  local result=0
  section Processes processes || result=1
  section 'Disk space' disk_space || result=1
  section 'Cluster health' health || result=1
  section 'Errors of the last hour' errors || result=1
  return $result
}

section() { # title, function
  printf '\n== %s\n' "$1"
  "$2" 2>&1
}

processes() {
  ps -C cluster-master,datanode,cluster-gateway -o pid,comm:16,etime,rss,pcpu ||
    { echo 'No node runs on this machine.' && return 1; }
}

disk_space() {
  local directory table
  if [ ${#disks[@]} -eq 0 ]; then
    for directory in /data/lumeofs /data/lumeofs/*/ /var/lib/lumeofs "$logs"; do
      [ ! -d "$directory" ] || disks+=("$directory")
    done
  fi
  table=$(df -Ph -- "${disks[@]}") || return 1
  awk -v full=$full_percent '
    seen[$0]++ { next }
    NR > 1 && $5 + 0 > full { $0 = $0 "  <- over " full " %"; found = 1 }
    { print }
    END { exit found }' <<<"$table"
}

health() {
  local master answer
  for master in $(candidates); do
    answer=$(curl --silent --noproxy '*' --max-time 30 "http://$master/api/v1/cluster/health") || continue
    if [[ $answer == '{"status":"'* ]]; then
      echo "$master says: $answer"
      [[ $answer == '{"status":"healthy"'* ]]
      return
    fi
  done
  echo 'No master answers.'
  return 1
}

# Lists everything that looks like an address. Only masters respond to the health request.
candidates() {
  if [ -n "$masters" ]; then
    echo "${masters//,/ }"
  else
    grep -ohE '[A-Za-z0-9._-]+:[0-9]{4,5}' /etc/lumeofs/*.{yaml,json} /dev/null | sort -u
    echo localhost:9000
  fi
}

# The logs may have been rotated within the last hour. Lines start with the local time and the level.
errors() {
  local files=("$logs"/*.log.1 "$logs"/*.log)
  [ ${#files[@]} -gt 0 ] || { echo "$logs has no logs; give the nodes a 'log_dir'." && return 1; }
  awk -v since="$(date --date='1 hour ago' '+%Y-%m-%d %H:%M:%S')" -v shown=$shown_errors '
    /^[0-9]/ && ($3 == "error" || $3 == "fatal") && ($1 " " $2) >= since && ++count <= shown {
      print FILENAME ": " $0
    }
    END { print count + 0 " in all"; exit (count > 0) }' "${files[@]}"
}

main "$@"
