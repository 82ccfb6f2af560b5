// SPDX-License-Identifier: BSL-1.0

package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand"
	"strconv"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	lockedCounter   = "count/locked"
	transferCounter = "count/transfers"
	accounts        = 5
)

// exclusive checks that its holders do not overlap and that their fencing tokens never decrease.
type exclusive struct {
	held  sync.Mutex
	token int64
}

var lockHolder, electionLeader exclusive

func (e *exclusive) hold(key string, token int64, work func() error) error {
	require(e.held.TryLock(), "%s is a second holder", key)
	defer e.held.Unlock()
	require(token >= e.token, "%s has token %d after %d", key, token, e.token)
	e.token = token
	time.Sleep(10 * time.Millisecond)
	return work()
}

func integer(text string) int64 {
	if text == "" {
		return 0
	}
	return must(strconv.ParseInt(text, 10, 64))
}

func sum(response *clientv3.GetResponse) (total int64) {
	for _, kv := range response.Kvs {
		total += integer(string(kv.Value))
	}
	return total
}

// lockStep increments a counter by a read and a write, which only the lock makes atomic.
func lockStep(ctx context.Context, session *concurrency.Session) error {
	client, mutex := session.Client(), concurrency.NewMutex(session, "mutex")
	if err := mutex.Lock(ctx); err != nil {
		return err
	}
	err := lockHolder.hold(mutex.Key(), mutex.Header().Revision, func() error {
		before, err := client.Get(ctx, lockedCounter)
		if err != nil {
			return err
		}
		put, err := client.Txn(ctx).If(mutex.IsOwner()).Then(clientv3.OpPut(lockedCounter, fmt.Sprint(sum(before)+1))).Commit()
		require(err != nil || put.Succeeded, "%s lost the lock", mutex.Key())
		return err
	})
	if err != nil {
		return err
	}
	return mutex.Unlock(ctx)
}

func electionStep(ctx context.Context, session *concurrency.Session) error {
	election, value := concurrency.NewElection(session, "election"), fmt.Sprint(rand.Int63())
	if err := election.Campaign(ctx, "candidate"); err != nil {
		return err
	}
	err := electionLeader.hold(election.Key(), election.Rev(), func() error {
		if err := election.Proclaim(ctx, value); err != nil {
			return err
		}
		leader, err := election.Leader(ctx)
		require(err != nil || string(leader.Kvs[0].Value) == value, "%s leads, but the server reports %v", election.Key(), leader)
		return err
	})
	if err != nil {
		return err
	}
	return election.Resign(ctx)
}

func transferStep(ctx context.Context, session *concurrency.Session) error {
	order, amount := rand.Perm(accounts), rand.Int63n(100)
	_, err := concurrency.NewSTM(session.Client(), func(stm concurrency.STM) error {
		add := func(key string, delta int64) { stm.Put(key, fmt.Sprint(integer(stm.Get(key))+delta)) }
		add(fmt.Sprint("account/", order[0]), -amount)
		add(fmt.Sprint("account/", order[1]), amount)
		add(transferCounter, 1)
		return nil
	}, concurrency.WithAbortContext(ctx))
	if errors.Is(err, rpctypes.ErrFutureRev) { // also on etcd: STM's later reads are serializable, and may reach a lagging server
		return transferStep(ctx, session)
	}
	return err
}

// readStep audits the accounts after a write. clientv3 sends consecutive calls to different servers.
func readStep(ctx context.Context, session *concurrency.Session) error {
	put, err := session.Client().Put(ctx, "marker", "")
	if err != nil {
		return err
	}
	all, err := session.Client().Get(ctx, "account/", clientv3.WithPrefix())
	if err != nil {
		return err
	}
	require(all.Header.Revision >= put.Header.Revision, "read revision %d after writing %d", all.Header.Revision, put.Header.Revision)
	require(sum(all) == 0, "the accounts do not balance: %v", all)
	return nil
}

// checkCounter allows a failed step to have counted or not.
func checkCounter(client *clientv3.Client, key string, w *workload) {
	count, done, failed := sum(must(client.Get(context.Background(), key))), w.done.Load(), w.failed.Load()
	require(done <= count && count <= done+failed, "%s counted %d in %d steps and %d failed ones", w.name, count, done, failed)
}
