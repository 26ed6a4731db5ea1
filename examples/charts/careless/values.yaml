replicas: 3
image: etcd
