// SPDX-License-Identifier: BSL-1.0

package main

import (
	"maps"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/encoding/protojson"
)

func (c *comparison) step() {
	c.hasOpenDelete = false
	switch n := c.Intn(200); {
	case n < 45:
		c.send(putMethod, c.put())
	case n < 100:
		c.send(rangeMethod, c.get())
	case n < 108:
		c.send(deleteMethod, c.delete())
	case n < 165:
		c.send(txnMethod, c.txn(3))
		if c.hasOpenDelete {
			c.uncompactable = append(c.uncompactable, c.current)
		}
	case n < 166:
		c.send(txnMethod, c.longTxn())
	case n < 189:
		c.leaseStep()
	case n < 195:
		c.createWatch(c.Intn(2), c.watch())
	case n < 198:
		c.cancelWatch(c.Intn(2))
	default:
		c.compact()
	}
}

func (c *comparison) leaseStep() {
	switch id := sometimes(c.generator, 95, c.lease()); c.Intn(9) {
	case 0, 1, 2:
		ttl := pick[int64](c.generator, longTTL, longTTL, 2*longTTL, 9_000_000_000, 9_000_000_001)
		c.send(grantMethod, &pb.LeaseGrantRequest{ID: c.lease(), TTL: ttl})
	case 3:
		c.send(revokeMethod, &pb.LeaseRevokeRequest{ID: id})
	case 4:
		c.send(keepAliveMethod, &pb.LeaseKeepAliveRequest{ID: id})
	case 5, 6:
		c.send(ttlMethod, &pb.LeaseTimeToLiveRequest{ID: id, Keys: c.chance(70)})
	case 7:
		c.send(leasesMethod, &pb.LeaseLeasesRequest{})
	default:
		c.both("lease with a generated ID", nil, func(s *server) object {
			granted := s.call(grantMethod, &pb.LeaseGrantRequest{TTL: longTTL})
			id := number(granted["ID"])
			granted["ID"] = id > 0
			return object{"grant": granted, "revoke": s.call(revokeMethod, &pb.LeaseRevokeRequest{ID: id})}
		})
	}
}

func (c *comparison) createWatch(stream int, request *pb.WatchCreateRequest) {
	c.latestStart = max(c.latestStart, request.StartRevision)
	c.both("create watch", request, func(s *server) object {
		response := s.streams[stream].create(request)
		if !response.Canceled && request.StartRevision > 0 && request.StartRevision < c.compacted {
			s.streams[stream].awaitCompacted(response.WatchId)
		}
		return toObject(response)
	})
}

func (c *comparison) cancelWatch(stream int) {
	c.compareEvents()
	id := pick(c.generator, slices.Sorted(maps.Keys(c.reference.streams[stream].watches))...)
	if id == idleWatch.WatchId {
		id++ // unknown
	}
	c.reference.streams[stream].cancel(id)
	c.subject.streams[stream].cancel(id)
}

// compareEvents writes first: a new revision identifies the progress response, and etcd sends none
// before every watch has reached its start.
func (c *comparison) compareEvents() {
	for range max(1, c.latestStart-c.current) {
		c.call(putMethod, &pb.PutRequest{Key: []byte("d")})
	}
	for i := range c.reference.streams {
		c.both("events", i, func(s *server) object { return s.streams[i].drain(c.current) })
	}
}

func (c *comparison) compact() {
	c.compareEvents()
	request := &pb.CompactionRequest{Revision: c.revision(), Physical: c.chance(50)}
	for slices.Contains(c.uncompactable, request.Revision) {
		request.Revision++
	}
	if c.send(compactMethod, request)["code"] == nil {
		c.compacted = request.Revision
	}
}

func (c *comparison) jsonWatch() {
	c.compareEvents()
	request := createRequest(&pb.WatchCreateRequest{Key: []byte("d"), StartRevision: c.current, PrevKv: true})
	for n := range 2 {
		c.both("JSON watch", request, func(s *server) object { return s.post("watch", must(protojson.Marshal(request)), n+1) })
	}
}

// expiry attaches keys to a lease with the shortest TTL and waits until they are gone.
func (c *comparison) expiry() {
	request := &pb.LeaseGrantRequest{ID: 99, TTL: pick[int64](c.generator, -1, 0, 1, 2)}
	c.createWatch(0, &pb.WatchCreateRequest{Key: []byte("a"), RangeEnd: []byte("d"), PrevKv: true})
	c.both("expiry", request, func(s *server) object {
		granted := s.call(grantMethod, request)
		for _, key := range []string{"c", "a", "b"} {
			s.call(putMethod, &pb.PutRequest{Key: []byte(key), Lease: request.ID})
		}
		for deadline := time.Now().Add(timeout); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
			if s.call(rangeMethod, &pb.RangeRequest{Key: []byte("b")})["kvs"] == nil {
				break
			}
		}
		return granted
	})
	c.call(ttlMethod, &pb.LeaseTimeToLiveRequest{ID: request.ID, Keys: true})
	c.compareEvents()
}

// largeMessages covers both limits on a request's size, and a revision that is sent in fragments.
func (c *comparison) largeMessages() {
	for i := range c.reference.streams {
		for len(c.reference.streams[i].watches) > 1 {
			c.cancelWatch(i)
		}
	}
	for i, size := range []int{900_000, 1_500_000, 1_600_000, 2_200_000} {
		c.call(putMethod, &pb.PutRequest{Key: []byte{'l', byte(i)}, Value: make([]byte, size)})
	}
	for i := range c.reference.streams {
		c.createWatch(i, &pb.WatchCreateRequest{Key: []byte("l"), RangeEnd: []byte("m"), PrevKv: true, Fragment: i == 0})
	}
	c.call(deleteMethod, &pb.DeleteRangeRequest{Key: []byte("l"), RangeEnd: []byte("m"), PrevKv: true})
	c.compareEvents()
}
