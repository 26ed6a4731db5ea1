package main

import (
	"encoding/json"
	"fmt"
	"log"
	"math/rand"
	"os"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/client/v3/leasing"
)

const (
	keyCount     = 2
	readsPerPut  = 8 // mostly reads, so that leasing serves them from its cache
	leasingKeys  = "/leasing/"
	registerKeys = "/kv/"
)

// A call is one line of the history. It has no revisions, because a cached response keeps its old header.
type call map[string]any

// A recorder writes the calls of a KV to the history that Quorate checks for linearizability.
type recorder struct {
	kv      clientv3.KV
	client  string
	history *json.Encoder
}

func checkPlainKV(client *clientv3.Client) {
	readAndWrite(client)
}

func checkLeasingKV(client *clientv3.Client) {
	kv, _, err := leasing.NewKV(client, leasingKeys, concurrency.WithTTL(sessionTTLSeconds))
	if err != nil {
		log.Fatal(err)
	}
	readAndWrite(kv)
}

func readAndWrite(kv clientv3.KV) {
	file, err := os.OpenFile(os.Getenv("QUORATE_HISTORY"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		log.Fatal("cannot open QUORATE_HISTORY: ", err)
	}
	r := recorder{kv, "library." + os.Getenv("QUORATE_INSTANCE"), json.NewEncoder(file)}
	for {
		reads := 0
		for i := rand.Intn(2 * readsPerPut); i > 0; i-- {
			pause()
			if r.get(randomKey()) == nil {
				reads++
			}
		}
		pause()
		if r.put(randomKey()) == nil && reads > 0 {
			progress("%d reads and a write", reads)
		}
	}
}

func randomKey() string {
	return fmt.Sprint(registerKeys, rand.Intn(keyCount))
}

func (r recorder) record(c call) {
	c["client"] = r.client
	if err := r.history.Encode(c); err != nil {
		log.Fatal("cannot write to QUORATE_HISTORY: ", err)
	}
}

// get records only a read that succeeds, because a failed one has no effect.
func (r recorder) get(key string) error {
	began := time.Now().UnixNano()
	response, err := get(r.kv, key)
	if err != nil {
		return err
	}
	found := []map[string]string{}
	for _, kv := range response.Kvs {
		found = append(found, map[string]string{"key": string(kv.Key), "value": string(kv.Value)})
	}
	r.record(call{"op": "get", "key": key, "kvs": found, "call": began, "return": time.Now().UnixNano()})
	return nil
}

// put writes a unique value. Its first line stands for a write that may take effect at any later time, or never,
// unless the second one replaces it.
func (r recorder) put(key string) error {
	began := time.Now().UnixNano()
	value := fmt.Sprintf("%s-%x", r.client, rand.Uint32())
	c := call{"op": "put", "key": key, "value": value, "call": began}
	r.record(c)
	ctx, cancel := callContext()
	defer cancel()
	if _, err := r.kv.Put(ctx, key, value); err != nil {
		return err
	}
	c["return"] = time.Now().UnixNano()
	r.record(c)
	return nil
}
