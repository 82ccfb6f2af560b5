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
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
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

// encoded skips protobuf in both directions. Otherwise the clients would saturate before the server.
type encoded struct{}

func (encoded) Name() string                        { return "proto" }
func (encoded) Marshal(request any) ([]byte, error) { return request.([]byte), nil }
func (encoded) Unmarshal([]byte, any) error         { return nil }

// txns write all keys between them.
var txns = func() (all [keys / keysPerTxn][]byte) {
	for i := range all {
		var txn pb.TxnRequest
		for key := i * keysPerTxn; key < (i+1)*keysPerTxn; key++ {
			put := &pb.PutRequest{Key: fmt.Appendf(nil, "key/%05d", key), Value: []byte(value)}
			txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
		}
		all[i] = must(proto.Marshal(&txn))
	}
	return all
}()

func commit(ctx context.Context, client *clientv3.Client, txn []byte) error {
	return client.ActiveConnection().Invoke(ctx, "/etcdserverpb.KV/Txn", txn, nil, grpc.ForceCodec(encoded{}))
}

func call(client *clientv3.Client, kind string) error {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	if kind == "txn" {
		return commit(ctx, client, txns[rand.Intn(len(txns))])
	}
	found, err := client.Get(ctx, "key/", clientv3.WithPrefix())
	if err == nil && len(found.Kvs) != keys {
		log.Fatalf("a range has %d keys", len(found.Kvs))
	}
	return err
}

// compact bounds the history, which would otherwise reach the quota. A busy server may reject it.
func compact(client *clientv3.Client) {
	for range time.Tick(time.Second) {
		if latest, err := client.Get(context.Background(), "none"); err == nil {
			_, _ = client.Compact(context.Background(), latest.Header.Revision)
		}
	}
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
	// Collections scan the stacks of all pending calls, and hold up the connections.
	debug.SetGCPercent(-1)
	debug.SetMemoryLimit(2 << 30)
	kind, rate := os.Args[2], must(strconv.ParseFloat(os.Args[3], 64))
	config := clientv3.Config{Endpoints: os.Args[1:2], Logger: zap.NewNop()}
	greedy, light := must(clientv3.New(config)), must(clientv3.New(config))
	for _, txn := range txns {
		for attempt := 1; ; attempt++ { // the previous run may have left a backlog
			if err := commit(context.Background(), light, txn); err == nil {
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
	if kind == "txn" {
		go compact(light)
	}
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
