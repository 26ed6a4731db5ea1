replicas: 3
# It has to contain etcd, etcdctl, bash, awk, curl and getent.
image: etcd
