#!/bin/sh
# A job that must run only once at a time. etcdctl does not end it when the lock is lost.
while :; do
    etcdctl lock --ttl 3 job -- sh -c 'echo working; sleep 10; echo done'
    sleep 1
done
