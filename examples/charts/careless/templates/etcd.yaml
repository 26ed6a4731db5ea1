# This installs, but it has no readiness probe, and nothing changes the membership when a pod is added or removed, or
# has lost its volume.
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
          env:
            - {name: ETCD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: SET, value: "{{ .Release.Name }}"}
          command:
            - etcd
            - --data-dir=/var/lib/etcd
            - --listen-peer-urls=http://0.0.0.0:2380
            - --listen-client-urls=http://0.0.0.0:2379
            - --initial-advertise-peer-urls=http://$(ETCD_NAME).$(SET):2380
            - --advertise-client-urls=http://$(ETCD_NAME).$(SET):2379
            - --initial-cluster={{ range $i := until (int .Values.replicas) }}$(SET)-{{ $i }}=http://$(SET)-{{ $i }}.$(SET):2380,{{ end }}
            - --logger=zap
          volumeMounts: [{name: data, mountPath: /var/lib/etcd}]
