apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # the members need each other to become ready
  selector:
    app: {{ .Release.Name }}
  ports: [{name: client, port: 2379}, {name: peer, port: 2380}]
---
# Its name tells a pod that is being deleted the present number of replicas. Helm creates a Service before it changes a
# StatefulSet, whereas a mounted ConfigMap can lag by a minute.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-of-{{ .Values.replicas }}
spec:
  selector:
    app: {{ .Release.Name }}
  ports: [{name: client, port: 2379}]
---
# These are not in the pod template, so that a change of size begins no rolling update.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-size
data:
  REPLICAS: "{{ .Values.replicas }}"
  IS_INSTALL: "{{ .Release.IsInstall }}"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-scripts
data:
  pre-stop.sh: |
    #!/bin/bash
    # A pod that only restarts stays a member.
    for ((size = 1; size <= ${HOSTNAME##*-}; size++)); do
        getent hosts "${HOSTNAME%-*}-of-$size" >/dev/null && exec /scripts/member.sh leave
    done
    exit 0
  member.sh: |
{{ .Files.Get "member.sh" | indent 4 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ .Release.Name }}
  podManagementPolicy: Parallel # a single pod cannot become ready
  selector:
    matchLabels:
      app: {{ .Release.Name }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 8Gi}}}
  template:
    metadata:
      labels:
        app: {{ .Release.Name }}
    spec:
      containers:
        - name: etcd
          image: {{ .Values.image }}
          command: [/scripts/member.sh]
          envFrom: [{configMapRef: {name: "{{ .Release.Name }}-size"}}]
          env:
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: DOMAIN, value: "{{ .Release.Name }}.$(NAMESPACE).svc.cluster.local"}
          lifecycle: {preStop: {exec: {command: [/scripts/pre-stop.sh]}}}
          # /health fails without a quorum, which no restart cures. So it is no liveness probe.
          readinessProbe: {httpGet: {path: /health, port: 2379}, periodSeconds: 2}
          volumeMounts: [{name: data, mountPath: /var/lib/etcd}, {name: scripts, mountPath: /scripts}]
      volumes:
        - {name: scripts, configMap: {name: "{{ .Release.Name }}-scripts", defaultMode: 0755}}
