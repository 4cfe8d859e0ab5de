# For /etc/grafana/provisioning/dashboards: where the dashboards in this directory were copied to.
apiVersion: 1
providers:
  - name: lumeo
    type: file
    options:
      path: /usr/share/lumeo/grafana
