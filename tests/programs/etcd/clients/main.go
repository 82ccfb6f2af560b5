// SPDX-License-Identifier: BSL-1.0

// Runs clientv3's recipes and checks their invariants, while the caller kills servers. For each line
// of input it waits until every workload has advanced, and prints their totals. At the end of the
// input it stops and checks the final state.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	workers     = 3 // per workload
	stepTimeout = 10 * time.Second
	patience    = 60 * time.Second
)

type workload struct {
	name         string
	step         func(context.Context, *concurrency.Session) error
	done, failed atomic.Int64
}

func require(condition bool, format string, arguments ...any) {
	if !condition {
		log.Fatalf(format, arguments...)
	}
}

func must[T any](value T, err error) T {
	require(err == nil, "%v", err)
	return value
}

func await(what string, condition func() bool) {
	for deadline := time.Now().Add(patience); !condition(); time.Sleep(20 * time.Millisecond) {
		require(time.Now().Before(deadline), "timed out waiting for %s", what)
	}
}

func connect(endpoints ...string) *clientv3.Client {
	return must(clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()}))
}

// isTransient reports whether the loss of a server explains the error.
func isTransient(err error) bool {
	code := status.Code(err)
	if known, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		code = known.Code()
	}
	return code == codes.Unavailable || code == codes.DeadlineExceeded || errors.Is(err, context.DeadlineExceeded)
}

// run keeps one session throughout, so its lease must survive every change of leader.
func (w *workload) run(session *concurrency.Session, stopping *atomic.Bool) {
	for !stopping.Load() {
		ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
		if err := w.step(ctx, session); err == nil {
			w.done.Add(1)
		} else {
			require(isTransient(err) || ctx.Err() != nil, "%s: %v", w.name, err)
			w.failed.Add(1)
		}
		cancel()
		time.Sleep(20 * time.Millisecond)
	}
	require(session.Ctx().Err() == nil, "%s: the session has expired", w.name)
	must(0, session.Close())
}

func main() {
	endpoints := os.Args[1:]
	require(len(endpoints) > 0, "usage: clients ENDPOINT...")
	client := connect(endpoints...)
	mirrors := []*mirror{newMirror(client)}
	for _, endpoint := range endpoints {
		mirrors = append(mirrors, newMirror(connect(endpoint)))
	}
	mutex, stm := &workload{name: "Mutex", step: lockStep}, &workload{name: "STM", step: transferStep}
	workloads := []*workload{mutex, stm, {name: "Election", step: electionStep}, {name: "reads", step: readStep}}

	var running sync.WaitGroup
	var stopping atomic.Bool
	for _, w := range workloads {
		for range workers {
			session := must(concurrency.NewSession(connect(endpoints...), concurrency.WithTTL(20)))
			running.Go(func() { w.run(session, &stopping) })
		}
	}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); fmt.Println() {
		for _, w := range workloads {
			goal := w.done.Load() + 3*workers
			await(w.name, func() bool { return w.done.Load() >= goal })
			fmt.Printf(" %s %d (%d failed)", w.name, w.done.Load(), w.failed.Load())
		}
	}
	stopping.Store(true)
	running.Wait()
	checkCounter(client, lockedCounter, mutex)
	checkCounter(client, transferCounter, stm)
	for _, m := range mirrors {
		m.verify()
	}
}
