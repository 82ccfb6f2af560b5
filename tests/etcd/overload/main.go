// SPDX-License-Identifier: BSL-1.0

// The clients of benchmarks/overload/main.cpp, for etcd's API.
//
// usage: overload ENDPOINT txn|range RATE SECONDS
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"math/rand"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	keys        = 10000
	keysPerTxn  = 100
	callTimeout = 10 * time.Second
	ttlSeconds  = 3
)

var value = strings.Repeat("v", 64)

func must[T any](result T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return result
}

func putFrom(ctx context.Context, client *clientv3.Client, first int) error {
	puts := make([]clientv3.Op, keysPerTxn)
	for i := range puts {
		puts[i] = clientv3.OpPut(fmt.Sprintf("key/%05d", first+i), value)
	}
	_, err := client.Txn(ctx).Then(puts...).Commit()
	return err
}

func call(client *clientv3.Client, kind string) error {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	if kind == "txn" {
		return putFrom(ctx, client, rand.Intn(keys-keysPerTxn))
	}
	found, err := client.Get(ctx, "key/", clientv3.WithPrefix())
	if err == nil && len(found.Kvs) != keys {
		log.Fatalf("a range has %d keys", len(found.Kvs))
	}
	return err
}

func holdLease(client *clientv3.Client, lost *atomic.Int64) {
	lease := must(client.Grant(context.Background(), ttlSeconds))
	renewals := must(client.KeepAlive(context.Background(), lease.ID))
	go func() {
		for range renewals {
		}
		lost.Add(1)
	}()
}

func main() {
	if len(os.Args) != 5 {
		log.Fatal("usage: overload ENDPOINT txn|range RATE SECONDS")
	}
	kind, rate := os.Args[2], must(strconv.ParseFloat(os.Args[3], 64))
	config := clientv3.Config{Endpoints: os.Args[1:2], Logger: zap.NewNop()}
	greedy, light := must(clientv3.New(config)), must(clientv3.New(config))
	for first := 0; first < keys; first += keysPerTxn {
		for attempt := 1; ; attempt++ { // the previous run may have left a backlog
			if err := putFrom(context.Background(), light, first); err == nil {
				break
			} else if attempt == 60 {
				log.Fatal(err)
			}
			time.Sleep(time.Second)
		}
	}
	var offered, done, overloaded, failed, lost atomic.Int64
	holdLease(greedy, &lost)
	holdLease(light, &lost)
	start := time.Now()
	end := start.Add(must(time.ParseDuration(os.Args[4] + "s")))
	count := func(client *clientv3.Client) {
		offered.Add(1)
		switch err := call(client, kind); {
		case time.Now().After(end):
		case err == nil:
			done.Add(1)
		case errors.Is(err, rpctypes.ErrTooManyRequests) || status.Code(err) == codes.ResourceExhausted:
			overloaded.Add(1)
		default:
			failed.Add(1)
		}
	}
	for i := 0; rate == 0 && i < 16; i++ {
		go func() {
			for time.Now().Before(end) {
				count(greedy)
			}
		}()
	}
	go func() {
		for sent := 0.0; time.Now().Before(end); time.Sleep(time.Millisecond) {
			for ; sent < rate*time.Since(start).Seconds(); sent++ {
				go count(greedy)
			}
		}
	}()

	var lightMs []float64
	for ; len(lightMs) == 0 || time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		began := time.Now()
		count(light)
		lightMs = append(lightMs, time.Since(began).Seconds()*1000)
	}
	slices.Sort(lightMs)
	fmt.Println(string(must(json.Marshal(map[string]any{
		"offered": offered.Load(), "done": done.Load(), "overloaded": overloaded.Load(), "failed": failed.Load(),
		"light_p99_ms": lightMs[len(lightMs)*99/100], "lost_leases": lost.Load(),
	}))))
}
