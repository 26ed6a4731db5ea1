// Calls three functions three times each, at many depths of a new goroutine's stack, while the
// garbage collector runs. For each depth it prints which calls were slow.
package main

import (
	"fmt"
	"os"
	"runtime"
	"strconv"
	"sync"
	"time"
)

type object struct {
	plain  sync.Mutex
	shared sync.RWMutex
	value  float64
	freed  *bool
}

//go:noinline
func check(o *object, value float64) {
	if *o.freed || o.value != value {
		panic("an argument was lost during the pause")
	}
}

//go:noinline
func entry(o *object, value float64) {
	check(o, value)
}

//go:noinline
func plain(o *object, value float64) {
	o.plain.Lock()
	check(o, value)
	o.plain.Unlock()
}

//go:noinline
func shared(o *object, value float64) {
	o.shared.Lock()
	check(o, value)
	o.shared.Unlock()
}

// Takes the object out of the slot, so that only a register points to it. It calls nothing else,
// because that would make the stack grow.
//
//go:noinline
func descend(depth int, target func(*object, float64), slot **object) {
	if depth > 0 {
		descend(depth-1, target, slot)
		return
	}
	o := *slot
	*slot = nil
	target(o, o.value)
}

func isSlow(depth int, target func(*object, float64)) bool {
	slot := new(*object)
	*slot = &object{value: float64(depth) + 0.5, freed: new(bool)}
	runtime.SetFinalizer(*slot, func(o *object) { *o.freed = true })
	done := make(chan bool)
	go func() {
		descend(depth, target, slot)
		close(done)
	}()
	select {
	case <-done:
		return false
	case <-time.After(5 * time.Millisecond):
		runtime.GC()
		<-done
		return true
	}
}

func main() {
	start := time.Now()
	targets := map[string]func(*object, float64){"entry": entry, "plain": plain, "shared": shared}
	depths, _ := strconv.Atoi(os.Args[2])
	for depth := 0; depth < depths; depth++ {
		time.Sleep(time.Until(start.Add(time.Duration(100*depth+30) * time.Millisecond)))
		target := targets[os.Args[1]]
		fmt.Println("slow:", isSlow(depth, target), isSlow(depth, target), isSlow(depth, target))
	}
	time.Sleep(time.Hour)
}
