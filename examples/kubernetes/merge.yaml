# Merges the shards of campaign.yaml into /results/merged.db and writes their report to /results/report.
# The job fails if a shard has failed or is missing.
apiVersion: batch/v1
kind: Job
metadata:
  name: quorate-merge
spec:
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
              code=0
              quorate merge --verdict -o /results/merged.db /results/[0-9]*.db || code=$?
              quorate report --campaign --db /results/merged.db -o /results/report
              # Scenarios that could not be run.
              grep -ho 'warning: [^<]*' /results/[0-9]*.xml | sort -u
              exit "$code"
          volumeMounts:
            - {name: results, mountPath: /results}
      volumes:
        - name: results
          persistentVolumeClaim: {claimName: quorate-results}
