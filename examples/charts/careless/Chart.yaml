apiVersion: v2
name: careless
description: An etcd cluster with a fixed list of members
version: 1.0.0
