// SPDX-License-Identifier: BSL-1.0

package main

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"
)

// Increments one key by read-modify-write and another with INCR. A lost update separates them.
func transact(ctx context.Context, client *redis.Client, until time.Time, t *tally) error {
	for time.Now().Before(until) {
		var read int64
		var counted *redis.IntCmd
		err := client.Watch(ctx, func(tx *redis.Tx) (err error) {
			if read, err = tx.Get(ctx, "go:watched").Int64(); err != nil && !errors.Is(err, redis.Nil) {
				return err
			}
			_, err = tx.TxPipelined(ctx, func(pipe redis.Pipeliner) error {
				pipe.Set(ctx, "go:watched", read+1, 0)
				counted = pipe.Incr(ctx, "go:commits")
				return nil
			})
			return err
		}, "go:watched")
		if err != nil {
			time.Sleep(20 * time.Millisecond)
			continue
		}
		if counted.Val() != read+1 {
			return fmt.Errorf("commit %d wrote %d", counted.Val(), read+1)
		}
		t.commits.Add(1)
	}
	return nil
}

// Locks, extends and unlocks. While the lock is valid, nobody else may enter.
func lockWithRedsync(client *redis.Client, until time.Time, t *tally) error {
	mutex := redsync.New(goredis.NewPool(client)).NewMutex("go:redsync", redsync.WithExpiry(3*time.Second))
	for ; time.Now().Before(until); time.Sleep(5 * time.Millisecond) {
		if mutex.TryLock() != nil || time.Until(mutex.Until()) < time.Second {
			continue
		}
		entry := redsyncEntries.Add(1)
		extended, _ := mutex.Extend()
		if extended && redsyncEntries.Load() != entry && time.Now().Before(mutex.Until()) {
			return errors.New("two holders of a redsync mutex")
		}
		if released, _ := mutex.Unlock(); released && extended {
			t.releases.Add(1)
		}
	}
	return nil
}

var redsyncEntries atomic.Int64
