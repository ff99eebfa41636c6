# Three nodes as an indexed Job. Pod I reads site-I.csv from the volume claim p2popt-data, which all pods mount.
# This Job has not been tried on a cluster, but a test runs its command with the same environment variables.
#     kubectl create secret generic p2popt --from-literal=secret="$(openssl rand -hex 16)"
#     kubectl apply -f kubernetes-job.yaml
apiVersion: v1
kind: Service
metadata:
  name: p2popt
spec:
  clusterIP: None # gives pod 0 the name train-0.p2popt
  publishNotReadyAddresses: true
  selector:
    job-name: train
---
apiVersion: batch/v1
kind: Job
metadata:
  name: train
spec:
  completionMode: Indexed # sets JOB_COMPLETION_INDEX, which is the rank
  completions: 3
  parallelism: 3
  backoffLimit: 15 # if one pod fails, all three fail and resume
  template:
    spec:
      subdomain: p2popt
      restartPolicy: Never
      securityContext:
        fsGroup: 1000
      containers:
        - name: node
          image: registry.example.org/p2popt # built from the Containerfile
          workingDir: /data
          command: [p2popt, node, "site-{rank}.csv", --label, outcome, --output, model, --allow-disclosure]
          args: [--checkpoint, checkpoints, --resume=auto, --connect-timeout, 10min]
          env:
            - name: P2POPT_MEET
              value: train-0.p2popt:5600
            - name: P2POPT_NODES
              value: "3"
            - name: P2POPT_SECRET
              valueFrom:
                secretKeyRef: { name: p2popt, key: secret }
          volumeMounts:
            - { name: data, mountPath: /data }
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: p2popt-data
