apiVersion: v2
name: careful
description: An etcd cluster whose pods keep its membership right
version: 1.0.0
