package main

import (
	"context"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	lockName     = "/lock"
	protectedKey = "/protected"
	lockTimeout  = 10 * time.Second // longer than the TTL, so that a session can expire while it waits
)

// checkMutex gives up a session after any error. A request that has failed may still take effect, and must not hit the
// key of a later Lock.
func checkMutex(client *clientv3.Client) {
	for {
		pause()
		session, err := newSession(client)
		if err != nil {
			continue
		}
		for err == nil {
			err = lockOnce(session)
			pause()
		}
		fmt.Println("new session after:", err)
		session.Close()
	}
}

func newSession(client *clientv3.Client) (*concurrency.Session, error) {
	ctx, cancel := callContext()
	defer cancel()
	lease, err := client.Grant(ctx, sessionTTLSeconds)
	if err != nil {
		return nil, err
	}
	return concurrency.NewSession(client, concurrency.WithLease(lease.ID), concurrency.WithTTL(sessionTTLSeconds))
}

func lockOnce(session *concurrency.Session) error {
	mutex := concurrency.NewMutex(session, lockName)
	waiting, stopWaiting := context.WithTimeout(context.Background(), lockTimeout)
	defer stopWaiting()
	if err := mutex.Lock(waiting); err != nil {
		return err
	}
	if err := checkOwner(session.Client(), mutex); err != nil {
		return err
	}
	if err := checkFencing(session.Client(), mutex); err != nil {
		return err
	}
	ctx, cancel := callContext()
	defer cancel()
	return mutex.Unlock(ctx)
}

// checkOwner requires that the mutex had the oldest key at the revision at which it was acquired. A check at a later
// revision would be wrong, because the session may expire at any time.
func checkOwner(kv clientv3.KV, mutex *concurrency.Mutex) error {
	acquired := mutex.Header().Revision
	queue, err := get(kv, lockName+"/", clientv3.WithPrefix(), clientv3.WithRev(acquired),
		clientv3.WithSort(clientv3.SortByCreateRevision, clientv3.SortAscend))
	if err != nil {
		return err
	}
	for place, entry := range queue.Kvs {
		if string(entry.Key) != mutex.Key() {
			continue
		}
		if place > 0 {
			violation("lock-order", "Lock returned at revision %d, where %s was ahead of its key %s", acquired,
				queue.Kvs[0].Key, mutex.Key())
		}
		return nil
	}
	violation("lock-key", "Lock returned at revision %d, where its key %s did not exist", acquired, mutex.Key())
	return nil
}

// checkFencing reads a key, and later writes it on the condition IsOwner, as all instances do. If that write succeeds,
// the mutex has been held since the read, so the key must not have changed.
func checkFencing(kv clientv3.KV, mutex *concurrency.Mutex) error {
	read, err := get(kv, protectedKey)
	if err != nil {
		return err
	}
	pause()
	ctx, cancel := callContext()
	defer cancel()
	write := clientv3.OpPut(protectedKey, mutex.Key(), clientv3.WithPrevKV())
	written, err := kv.Txn(ctx).If(mutex.IsOwner()).Then(write).Commit()
	if err != nil {
		return err
	}
	if !written.Succeeded {
		return fmt.Errorf("%s has lost the lock", mutex.Key())
	}
	previous := written.Responses[0].GetResponsePut().PrevKv
	if previous != nil && previous.ModRevision > read.Header.Revision {
		violation("lock-fencing", "%s wrote as the owner at revision %d, while %s held the lock from revision %d to %d",
			previous.Value, previous.ModRevision, mutex.Key(), read.Header.Revision, written.Header.Revision)
	}
	progress("wrote revision %d under the lock", written.Header.Revision)
	return nil
}
