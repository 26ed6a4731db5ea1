# The job that ./run creates first: each pod runs one shard of the tests of quorate.yaml.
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
  name: quorate-campaign-RUN-ID
spec:
  ttlSecondsAfterFinished: 86400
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
          workingDir: /project
          command: [bash, -ec]
          args:
            - |
              tar -xzf /input/project.tgz
              seeds=$(cat /input/seeds) shard=$((JOB_COMPLETION_INDEX + 1))
              exec quorate test ${seeds:+--seeds "$seeds"} --jobs 2 --shard "$shard/$SHARDS" -o "/results/RUN-ID/$shard"
          resources:
            requests: {cpu: "2", memory: 2Gi}
          volumeMounts:
            - {name: results, mountPath: /results}
            - {name: input, mountPath: /input}
            - {name: project, mountPath: /project}
      volumes:
        - name: results
          persistentVolumeClaim: {claimName: quorate-results}
        - name: input
          configMap: {name: quorate-RUN-ID}
        - name: project
          emptyDir: {}
