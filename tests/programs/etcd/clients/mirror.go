// SPDX-License-Identifier: BSL-1.0

package main

import (
	"context"
	"log"
	"sync/atomic"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/proto"
)

// A mirror rebuilds the store from one watch, which must deliver each revision whole, once and in order.
type mirror struct {
	client   *clientv3.Client
	keys     map[string]*mvccpb.KeyValue
	revision atomic.Int64
}

func newMirror(client *clientv3.Client) *mirror {
	m := &mirror{client: client, keys: map[string]*mvccpb.KeyValue{}}
	m.revision.Store(1)
	go func() {
		for response := range client.Watch(context.Background(), "", clientv3.WithPrefix(), clientv3.WithRev(1), clientv3.WithPrevKV()) {
			m.apply(must(response.Events, response.Err()))
		}
		log.Fatal("a watch has ended")
	}()
	return m
}

func (m *mirror) apply(events []*clientv3.Event) {
	last := m.revision.Load()
	for i, event := range events {
		key, revision := string(event.Kv.Key), event.Kv.ModRevision
		require(revision == last+1 || i > 0 && revision == last, "watch: revision %d follows %d", revision, last)
		require(proto.Equal(event.PrevKv, m.keys[key]), "watch: prev_kv is %v instead of %v", event.PrevKv, m.keys[key])
		last, m.keys[key] = revision, event.Kv
		if event.Type == clientv3.EventTypeDelete {
			delete(m.keys, key)
		}
	}
	m.revision.Store(last)
}

func (m *mirror) verify() {
	all := must(m.client.Get(context.Background(), "", clientv3.WithPrefix()))
	await("the last watch event", func() bool { return m.revision.Load() == all.Header.Revision })
	require(len(all.Kvs) == len(m.keys), "watch: %d keys instead of %d", len(m.keys), len(all.Kvs))
	for _, kv := range all.Kvs {
		require(proto.Equal(kv, m.keys[string(kv.Key)]), "watch: %v instead of %v", m.keys[string(kv.Key)], kv)
		require(kv.Lease == 0, "%v outlived its session", kv)
	}
}
