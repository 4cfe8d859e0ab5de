# yaml-language-server: $schema=/usr/share/lumeo/lumeo.schema.json
#
# Lumeo configuration. Nothing is managed by default. Uncomment the sections below,
# run `lumeo doctor` and `lumeo config check`, then start the agent:
#
#     systemctl enable --now lumeo-agent
#
# /usr/share/doc/lumeo/examples/lumeo.example.yaml shows every section, lumeo.yaml(5) explains them.

state: /var/lib/lumeo
audit:
  file: /var/log/lumeo/audit.jsonl

# Monitor the volume groups of this machine and forecast their usage. Nothing is changed without a policy.
#hosts:
#  - name: this-host
#    kind: lvm

# Take a nightly snapshot of each volume tagged "protected".
#policies:
#  - id: nightly
#    volumes:
#      - host: this-host
#        tags: [protected]
#    schedule: "@daily"
#    retention: {daily: 7, weekly: 4, monthly: 12}
