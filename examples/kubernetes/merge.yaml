# The job that ./run creates last: it merges the shards into merged.db, and writes their report beside it.
# The job fails if a shard has failed or is missing.
apiVersion: batch/v1
kind: Job
metadata:
  name: quorate-merge-RUN-ID
spec:
  ttlSecondsAfterFinished: 86400
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      nodeSelector: {kubernetes.io/arch: amd64} # that of the image
      containers:
        - name: merge
          image: registry.example/quorate:latest
          command: [bash, -ec]
          args:
            - |
              run=/results/RUN-ID code=0
              quorate merge --verdict -o $run/merged.db $run/*/results.db || code=$?
              quorate report --campaign --db $run/merged.db -o $run/report
              exit "$code"
          volumeMounts:
            - {name: results, mountPath: /results}
      volumes:
        - name: results
          persistentVolumeClaim: {claimName: quorate-results}
