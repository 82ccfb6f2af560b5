// SPDX-License-Identifier: BSL-1.0

package main

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const keysPerTxn = 100

var ctx = context.Background()

func keyOf(number int) string { return fmt.Sprintf("key/%012d", number) }

// connectEtcd returns each client's connection to the leader.
func connectEtcd(s settings) []*clientv3.Client {
	probe := must(clientv3.NewFromURLs(s.addresses))
	defer probe.Close()
	var leader string
	eventually(func() error {
		limited, cancel := context.WithTimeout(ctx, 3*time.Second)
		defer cancel()
		for _, leader = range s.addresses {
			if status, err := probe.Status(limited, leader); err == nil && status.Leader == status.Header.MemberId {
				return nil
			}
		}
		return errors.New("etcd has no leader")
	})
	all := make([]*clientv3.Client, s.clients)
	for i := range all {
		if all[i] = all[i%s.connections]; all[i] == nil {
			all[i] = must(clientv3.NewFromURL(leader))
		}
	}
	return all
}

func locks(s settings) measurement {
	var mutexes []*concurrency.Mutex
	for _, db := range connectEtcd(s) {
		session := must(concurrency.NewSession(db, concurrency.WithTTL(10)))
		defer session.Close()
		mutexes = append(mutexes, concurrency.NewMutex(session, "lock"))
	}
	var lastToken atomic.Int64
	return s.measure(func(client int) {
		check(mutexes[client].Lock(ctx))
		token := mutexes[client].Header().Revision
		expect(token > lastToken.Swap(token), "the lock was granted out of order")
		check(mutexes[client].Unlock(ctx))
	})
}

// increments measures a step that must add one to its client's key.
func increments(s settings, step func(db *clientv3.Client, client int)) measurement {
	all := connectEtcd(s)
	s.eachClient(func(client int) { must(all[0].Put(ctx, keyOf(client), padded(0))) })
	result := s.measure(func(client int) { step(all[client], client) })
	sum := 0
	for _, item := range must(all[0].Get(ctx, keyOf(0), clientv3.WithRange(keyOf(s.clients)))).Kvs {
		sum += numberIn(string(item.Value))
	}
	expect(sum == result.operations+s.clients, "increments were lost or repeated")
	return result
}

func compareAndPut(s settings) measurement {
	values := make([]int, s.clients)
	return increments(s, func(db *clientv3.Client, client int) {
		key, old := keyOf(client), values[client]
		values[client]++
		must(db.Txn(ctx).If(clientv3.Compare(clientv3.Value(key), "=", padded(old))).
			Then(clientv3.OpPut(key, padded(old+1))).Commit())
	})
}

func readModifyWrite(s settings) measurement {
	return increments(s, func(db *clientv3.Client, client int) {
		key := keyOf(client)
		must(concurrency.NewSTM(db, func(tx concurrency.STM) error {
			tx.Put(key, padded(numberIn(tx.Get(key))+1))
			return nil
		}, concurrency.WithIsolation(concurrency.Serializable)))
	})
}

func fill(s settings) measurement {
	db := connectEtcd(s)[0]
	var claimed atomic.Int64
	claim := func() int { return int(claimed.Add(keysPerTxn)) - keysPerTxn }
	s.eachClient(func(int) {
		for first := claim(); first < s.size; first = claim() {
			var batch []clientv3.Op
			for n := first; n < min(first+keysPerTxn, s.size); n++ {
				batch = append(batch, clientv3.OpPut(keyOf(n), padded(n)))
			}
			must(db.Txn(ctx).Then(batch...).Commit())
		}
	})
	stored := must(db.Get(ctx, "key/", clientv3.WithPrefix(), clientv3.WithCountOnly())).Count
	expect(int(stored) == s.size, "keys are missing")
	return measurement{operations: s.size}
}
