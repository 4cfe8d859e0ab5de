# Alertmanager for a cluster: every alert goes by mail and to a webhook. Put in your addresses.
global:
  smtp_smarthost: mail.example.org:587
  smtp_from: alertmanager@example.org
  smtp_require_tls: true
  # smtp_auth_username: alertmanager
  # smtp_auth_password_file: /etc/prometheus/smtp-password
route:
  receiver: lumeofs-team
  group_by: [alertname, cluster]
  group_wait: 10s
  group_interval: 10s
  repeat_interval: 1h
receivers:
  - name: lumeofs-team
    email_configs:
      - to: storage@example.org
        send_resolved: true
    webhook_configs:
      - url: https://chat.example.org/hooks/lumeofs
        send_resolved: true
