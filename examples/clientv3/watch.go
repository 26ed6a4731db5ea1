package main

import (
	"context"
	"fmt"
	"math/rand"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Each write is a transaction that puts both of these keys. So a watch has to return them in pairs, and their version
// counts the writes.
const (
	watchedPrefix = "/watched/"
	firstKey      = watchedPrefix + "a"
	secondKey     = watchedPrefix + "b"
)

const longestShortWatch = 3 * time.Second

// A sequence is what one watch has returned so far.
type sequence struct {
	version  int64 // of the last write that the watch has returned, or that preceded its start
	notified int64 // the revision of the last progress notification
	// A watch without a start revision may begin with writes from before its creation.
	mayBeginEarlier bool
}

// checkWatches keeps one watch open for as long as it can. Short ones come and go on the same gRPC stream.
func checkWatches(client *clientv3.Client) {
	go write(client)
	go requestProgress(client)
	go func() {
		for {
			pause()
			lifetime := time.Duration(rand.Int63n(int64(longestShortWatch)))
			ctx, cancel := context.WithTimeout(context.Background(), lifetime)
			if rand.Intn(2) == 0 {
				watchFromNow(ctx, client)
			} else {
				watchAfterRead(ctx, client, func(int64) {})
			}
			cancel()
		}
	}()
	for {
		pause()
		ctx, cancel := context.WithCancel(context.Background())
		watchAfterRead(ctx, client, func(version int64) { progress("the long watch has returned write %d", version) })
		cancel()
	}
}

func write(kv clientv3.KV) {
	for {
		pause()
		pause()
		ctx, cancel := callContext()
		// The checks do not depend on the outcome.
		_, _ = kv.Txn(ctx).Then(clientv3.OpPut(firstKey, ""), clientv3.OpPut(secondKey, "")).Commit()
		cancel()
	}
}

// requestProgress causes notifications, which move the revision at which the library resumes a watch.
func requestProgress(watcher clientv3.Watcher) {
	for range time.Tick(time.Second) {
		ctx, cancel := callContext()
		_ = watcher.RequestProgress(ctx)
		cancel()
	}
}

func versionOf(read *clientv3.GetResponse) int64 {
	if len(read.Kvs) == 0 {
		return 0
	}
	return read.Kvs[0].Version
}

func watchAfterRead(ctx context.Context, client *clientv3.Client, onEvents func(version int64)) {
	read, err := get(client, firstKey)
	if err != nil {
		return
	}
	pause() // the watch may have to catch up
	responses := client.Watch(ctx, watchedPrefix, clientv3.WithPrefix(), clientv3.WithRev(read.Header.Revision+1))
	follow(responses, sequence{version: versionOf(read)}, onEvents)
}

func watchFromNow(ctx context.Context, client *clientv3.Client) {
	responses := client.Watch(ctx, watchedPrefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	created := <-responses
	if !created.Created || created.Err() != nil {
		return
	}
	read, err := get(client, firstKey, clientv3.WithRev(created.Header.Revision))
	if err != nil {
		return
	}
	follow(responses, sequence{version: versionOf(read), mayBeginEarlier: true}, func(int64) {})
}

// follow returns when the watch has ended, as after a compaction, or has violated a check.
func follow(responses clientv3.WatchChan, seen sequence, onEvents func(version int64)) {
	for response := range responses {
		if err := response.Err(); err != nil {
			fmt.Println("a watch has ended:", err)
			return
		}
		if response.IsProgressNotify() {
			seen.notified = response.Header.Revision
		}
		for events := response.Events; len(events) > 0; events = events[2:] {
			if !seen.accept(events) {
				return
			}
		}
		if len(response.Events) > 0 {
			onEvents(seen.version)
		}
	}
}

// accept checks that the events begin with those of the next write. Otherwise it reports a violation.
func (s *sequence) accept(events []*clientv3.Event) bool {
	first := events[0].Kv
	isPair := len(events) >= 2 && string(first.Key) == firstKey && string(events[1].Kv.Key) == secondKey &&
		events[1].Kv.ModRevision == first.ModRevision
	switch {
	case !isPair:
		violation("watch-atomic", "a response lacks one of the two events of revision %d", first.ModRevision)
	case first.Version > s.version+1:
		violation("watch-gap", "write %d (revision %d) follows write %d", first.Version, first.ModRevision, s.version)
	case first.Version <= s.version && !s.mayBeginEarlier:
		violation("watch-repeat", "write %d (revision %d) follows write %d", first.Version, first.ModRevision, s.version)
	case first.ModRevision <= s.notified && !s.mayBeginEarlier:
		violation("watch-progress", "revision %d follows a progress notification of revision %d", first.ModRevision,
			s.notified)
	default:
		s.version, s.mayBeginEarlier = first.Version, false
		return true
	}
	return false
}
