{{- if and .Values.groupSnapshots (not .Values.shared) }}{{ fail "the snapshot controller supports groupSnapshots only with shared=true" }}{{ end }}
{{- $elected := list "--leader-election" }}
{{- $scope := ternary $elected (list "--node-deployment") .Values.shared }}
{{- $capacity := ternary list (list "--strict-topology" "--enable-capacity" "--capacity-ownerref-level=0") .Values.shared }}
{{- $sidecars := dict "provisioner" (concat $scope $capacity (list "--extra-create-metadata")) "resizer" (append $elected "--handle-volume-inuse-error=false") }}
{{- if .Values.shared }}{{ $_ := set $sidecars "attacher" $elected }}{{ end }}
{{- if .Values.snapshots }}
{{- $_ := set $sidecars "snapshotter" (append $scope (printf "--feature-gates=CSIVolumeGroupSnapshot=%t" .Values.groupSnapshots)) }}
{{- end -}}
# The sidecars call the driver of the node that they run on. Local volumes need them on every node.
apiVersion: apps/v1
kind: {{ ternary "Deployment" "DaemonSet" .Values.shared }}
metadata:
  name: {{ .Release.Name }}-sidecars
  namespace: {{ .Release.Namespace }}
spec:
  {{- if .Values.shared }}
  replicas: 2
  {{- end }}
  selector:
    matchLabels: {app.kubernetes.io/name: {{ .Release.Name }}-sidecars}
  template:
    metadata:
      labels: {app.kubernetes.io/name: {{ .Release.Name }}-sidecars}
    spec:
      serviceAccountName: {{ .Release.Name }}
      priorityClassName: system-cluster-critical
      nodeSelector: {{ toJson .Values.nodeSelector }}
      {{- if .Values.shared }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: {{ .Release.Name }}-sidecars}}
      {{- else }}
      tolerations: [{operator: Exists}]
      {{- end }}
      containers:
        {{- $port := 8080 }}
        {{- range $name, $arguments := $sidecars }}
        {{- $port = add1 $port }}
        - name: {{ $name }}
          image: {{ required "set registry to the one that has the sig-storage images" $.Values.registry }}/sig-storage/csi-{{ $name }}:{{ get $.Values.sidecars $name }}
          args: {{ concat (list "--csi-address=/csi/csi.sock" "--timeout=2m" (printf "--http-endpoint=:%d" $port)) $arguments | toJson }}
          resources: {{ toJson $.Values.sidecars.resources }}
          startupProbe: {tcpSocket: {port: {{ $port }}}, periodSeconds: 5, timeoutSeconds: 15, failureThreshold: 60}
          livenessProbe:
            {{- if $.Values.shared }}
            # Fails while this node cannot reach the storage. The restarted sidecar asks for its lease only when it can again.
            httpGet: {path: /healthz, port: 9808}
            {{- else if has "--leader-election" $arguments }}
            httpGet: {path: /healthz/leader-election, port: {{ $port }}}
            {{- else }}
            tcpSocket: {port: {{ $port }}}
            {{- end }}
            periodSeconds: 15
            timeoutSeconds: 15
            failureThreshold: 4
          securityContext: {runAsUser: 0, allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: socket, mountPath: /csi, readOnly: true}]
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        {{- end }}
        {{- if .Values.shared }}
        - name: livenessprobe
          image: {{ .Values.registry }}/sig-storage/livenessprobe:{{ .Values.sidecars.livenessprobe }}
          args: ["--csi-address=/csi/csi.sock", "--probe-timeout=10s", "--http-endpoint=:9808"]
          resources: {{ toJson .Values.sidecars.resources }}
          securityContext: {runAsUser: 0, allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: socket, mountPath: /csi, readOnly: true}]
        {{- end }}
      volumes:
        - name: socket
          hostPath: {path: {{ .Values.kubeletDirectory }}/plugins/{{ .Values.driverName }}, type: DirectoryOrCreate}
