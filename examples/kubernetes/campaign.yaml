# One campaign on many machines with Kubernetes 1.29 or newer: each pod of an indexed job runs one shard.
# A config map has no directories, so it gets an archive of the scenarios, with those in scenarios/regress:
#   tar -czf scenarios.tgz scenarios
#   kubectl create configmap scenarios --from-file=scenarios.tgz
#   kubectl apply -f campaign.yaml
#   kubectl wait --for=jsonpath='{.status.conditions[0].status}'=True --timeout=2h job/quorate-campaign
#   kubectl apply -f merge.yaml
#   kubectl wait --for=jsonpath='{.status.conditions[0].status}'=True --timeout=10m job/quorate-merge
#   kubectl logs job/quorate-merge
#   kubectl wait --for=condition=complete --timeout=10s job/quorate-merge
# The first two waits end when the job has succeeded or failed. The last one fails unless every shard passed.
# Change the image to one with Quorate and etcd (../Containerfile), the storage class to one that many
# machines can write, and the number of shards in all three places that have it.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: quorate-results
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests:
      storage: 10Gi
---
apiVersion: batch/v1
kind: Job
metadata:
  name: quorate-campaign
spec:
  completionMode: Indexed
  completions: 4 # shards
  parallelism: 4 # shards that run at the same time
  # A failed shard fails the job once the others have ended. Only an evicted one is run again.
  backoffLimitPerIndex: 0
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions: [{type: DisruptionTarget}]
  template:
    spec:
      restartPolicy: Never
      nodeSelector: {kubernetes.io/arch: amd64} # or arm64; all shards need the same binaries
      containers:
        - name: campaign
          image: registry.example/quorate:latest
          env:
            - name: SHARDS
              value: "4"
            - name: SEEDS
              value: 1..1000
          workingDir: /tmp
          command: [bash, -ec]
          args:
            - |
              rm -f "/results/$JOB_COMPLETION_INDEX.db"
              tar -xzf /input/scenarios.tgz
              exec quorate campaign scenarios --on sim:etcd --seeds "$SEEDS" --jobs 2 \
                  --shard "$((JOB_COMPLETION_INDEX + 1))/$SHARDS" --db "/results/$JOB_COMPLETION_INDEX.db" \
                  --junit "/results/$JOB_COMPLETION_INDEX.xml"
          resources:
            requests: {cpu: "2", memory: 2Gi}
          volumeMounts:
            - {name: results, mountPath: /results}
            - {name: scenarios, mountPath: /input}
      volumes:
        - name: results
          persistentVolumeClaim: {claimName: quorate-results}
        - name: scenarios
          configMap: {name: scenarios}
