#!/bin/sh
# Arguments: the URI, the domain, the deadline in seconds, and the number and timeout of the attempts to thaw.
# Exits with 1 if the guest could not be thawed.
#
# A freeze that failed or timed out may still take effect, so a thaw always follows. It is
# repeated, because the guest agent may be busy or restarting.
trap '' HUP INT TERM PIPE
agent() { timeout -s KILL "$1" virsh --connect "$uri" "$2" --domain "$domain" </dev/null; }
uri=$1 domain=$2
if said=$(agent "$3" domfsfreeze 2>&1); then
  echo "$said"
  timeout -s KILL "$3" cat >/dev/null || echo Expired
else
  echo "${said:-no answer in $3 s}" >&2
fi
for _ in $(seq "$4"); do
  said=$(agent "$5" domfsthaw 2>&1) && { echo "$said"; exit 0; }
  sleep 1
done
exit 1
