// Command check-clientv3 checks what etcd's Go client returns to its caller. It runs as an application of Quorate,
// with the name of one recipe as its argument; see docs/guides/clientv3.md.
package main

import (
	"context"
	"fmt"
	"hash/maphash"
	"log"
	"math/rand"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	callTimeout       = 2 * time.Second
	sessionTTLSeconds = 3 // shorter than many faults, so that sessions expire
	meanPause         = 100 * time.Millisecond
)

// Each recipe runs forever.
var recipes = map[string]func(*clientv3.Client){
	"kv":      checkPlainKV,
	"leasing": checkLeasingKV,
	"mutex":   checkMutex,
	"watch":   checkWatches,
}

func main() {
	if len(os.Args) != 2 || recipes[os.Args[1]] == nil {
		log.Fatal("usage: check-clientv3 kv|leasing|mutex|watch")
	}
	// Before Go 1.20, all instances and runs would otherwise make the same choices.
	rand.Seed(int64(new(maphash.Hash).Sum64()))
	client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(os.Getenv("ETCDCTL_ENDPOINTS"), ",")})
	if err != nil {
		log.Fatal(err)
	}
	recipes[os.Args[1]](client)
}

// violation prints a line that fails the run. The scenario has a pattern for each name of a check.
func violation(check, format string, arguments ...any) {
	fmt.Printf("VIOLATION %s: %s\n", check, fmt.Sprintf(format, arguments...))
}

// progress prints the line that the scenario requires of each instance after the faults.
func progress(format string, arguments ...any) {
	fmt.Printf("progress: %s\n", fmt.Sprintf(format, arguments...))
}

func callContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), callTimeout)
}

func get(kv clientv3.KV, key string, options ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	ctx, cancel := callContext()
	defer cancel()
	return kv.Get(ctx, key, options...)
}

func pause() {
	time.Sleep(time.Duration(rand.ExpFloat64() * float64(meanPause)))
}
