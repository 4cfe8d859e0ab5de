{{- $socket := printf "%s/plugins/%s/csi.sock" .Values.kubeletDirectory .Values.driverName | clean }}
{{- $registration := printf "%s/plugins_registry/%s-reg.sock" .Values.kubeletDirectory .Values.driverName | clean }}
{{- $listening := `set -e; for socket; do test -S "$socket"; grep -qF "$socket" /proc/net/unix; done` }}
{{- $probe := list "nsenter" "-t" "1" "-m" "--" "sh" "-c" $listening "probe" $socket $registration -}}
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: {{ .Values.driverName }}
spec:
  attachRequired: {{ .Values.shared }}
  storageCapacity: {{ not .Values.shared }}
  fsGroupPolicy: File
{{- if .Values.storageClass.name }}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: {{ .Values.storageClass.name }}
provisioner: {{ .Values.driverName }}
reclaimPolicy: {{ .Values.storageClass.reclaimPolicy }}
allowVolumeExpansion: true
volumeBindingMode: WaitForFirstConsumer
parameters:
  {{- range $name, $value := .Values.storageClass.parameters }}
  {{ $name }}: {{ $value | quote }}
  {{- end }}
{{- if and .Values.snapshots (.Capabilities.APIVersions.Has "snapshot.storage.k8s.io/v1") }}
---
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata:
  name: {{ .Values.storageClass.name }}
  # Each driver has its own default.
  annotations: {snapshot.storage.kubernetes.io/is-default-class: "true"}
driver: {{ .Values.driverName }}
deletionPolicy: {{ .Values.storageClass.reclaimPolicy }}
{{- end }}
{{- end }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ .Release.Name }}-driver
  namespace: {{ .Release.Namespace }}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: {{ .Release.Name }}-driver}
  template:
    metadata:
      labels: {app.kubernetes.io/name: {{ .Release.Name }}-driver}
    spec:
      # The driver runs in the node's namespaces, so that attachments outlive this pod.
      hostPID: true
      hostIPC: true
      hostNetwork: true
      {{- if .Values.shared }}
      automountServiceAccountToken: false
      {{- else }}
      # For moving a claim to the node that has its source.
      serviceAccountName: {{ .Release.Name }}
      {{- end }}
      priorityClassName: system-node-critical
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: [{operator: Exists}]
      containers:
        - name: driver
          image: {{ .Values.lumeo.image }}
          securityContext: {privileged: true}
          {{- if .Values.shared }}
          command: [nsenter, -t, "1", -m, --]
          {{- else }}
          # An open descriptor keeps the credentials reachable from the node's mount namespace.
          command: [sh, -c, 'exec "$@" 7</var/run/secrets/kubernetes.io/serviceaccount', sh, nsenter, -t, "1", -m, --]
          {{- end }}
          args:
            {{- range concat .Values.lumeo.command (list "csi") .Values.lumeo.options }}
            - {{ quote . }}
            {{- end }}
            - --driver-name={{ .Values.driverName }}
            - --node-id=$(NODE_NAME)
            - --endpoint=unix://{{ $socket }}
            - --register={{ $registration }}
            {{- if .Values.shared }}
            - --shared
            {{- else }}
            - --service-account=/proc/self/fd/7
            {{- end }}
          env:
            - {name: PATH, value: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          resources: {{ toJson .Values.lumeo.resources }}
          # Both sockets must exist and be open. The probes use no port of the node, and ignore the storage system, which a restart would not help.
          startupProbe:
            exec: {command: {{ toJson $probe }}}
            periodSeconds: 5
            timeoutSeconds: 15
            failureThreshold: 60
          livenessProbe:
            exec: {command: {{ toJson $probe }}}
            periodSeconds: 30
            timeoutSeconds: 15
            failureThreshold: 4
