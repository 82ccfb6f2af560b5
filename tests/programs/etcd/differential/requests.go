// SPDX-License-Identifier: BSL-1.0

package main

import (
	"math"
	"math/rand"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// At most 12: in longer results, etcd's sort leaves ties in an unspecified order.
var keys = []string{"\x00", "a", "a\x00", "a/1", "a/2", "a0", "b", "c", "d", "\x80", "\xff", "\xff\xff"}

// Longer than any run.
const longTTL = 100_000

// A generator makes random requests, some of them invalid, around the reference's current state.
type generator struct {
	*rand.Rand
	current, compacted int64
	// etcd 3.7.4 panics if a transaction deletes to the last key, then puts a deleted key with ignore_value or ignore_lease.
	hasOpenDelete bool
}

func pick[T any](g *generator, choices ...T) T { return choices[g.Intn(len(choices))] }

// sometimes returns one of the choices with the given probability, and otherwise the zero value.
func sometimes[T any](g *generator, percent int, choices ...T) (value T) {
	if g.chance(percent) {
		value = pick(g, choices...)
	}
	return value
}

func several[T any](g *generator, next func() T) (items []T) {
	for range pick(g, 0, 1, 1, 2, 2, 3, 4) {
		items = append(items, next())
	}
	return items
}

func (g *generator) chance(percent int) bool { return g.Intn(100) < percent }
func (g *generator) key() []byte             { return []byte(sometimes(g, 99, keys...)) }
func (g *generator) value() []byte           { return []byte(pick(g, "", "1", "10", "2", "x\x00", "\xfe")) }
func (g *generator) lease() int64            { return pick[int64](g, 1, 1, 2, 2, 3, -7, math.MaxInt64) }

func (g *generator) rangeEnd(percent int) []byte {
	return []byte(sometimes(g, percent, "\x00", pick(g, keys...), pick(g, keys[6:]...)))
}

func (g *generator) revision() int64 {
	retained := g.compacted + g.Int63n(g.current-g.compacted+1)
	return pick(g, retained, retained, g.current-g.Int63n(10), g.current-g.Int63n(10), g.current,
		g.compacted, pick(g, -2, -1, 0, 1, g.compacted-1, g.compacted-1, g.current+1, g.current+3))
}

func (g *generator) enum(values int32) int32 {
	if g.chance(1) {
		return values // undefined
	}
	return g.Int31n(values)
}

func (g *generator) get() *pb.RangeRequest {
	return &pb.RangeRequest{
		Key: g.key(), RangeEnd: g.rangeEnd(75),
		Limit:        sometimes[int64](g, 40, -1, 1, 1, 2, 3, 5, 1<<40),
		Revision:     sometimes(g, 30, g.revision()),
		SortOrder:    pb.RangeRequest_SortOrder(sometimes(g, 40, g.enum(3))),
		SortTarget:   pb.RangeRequest_SortTarget(sometimes(g, 40, g.enum(5))),
		Serializable: g.chance(20), KeysOnly: g.chance(15), CountOnly: g.chance(10),
		MinModRevision: sometimes(g, 8, g.revision()), MaxModRevision: sometimes(g, 8, g.revision()),
		MinCreateRevision: sometimes(g, 8, g.revision()), MaxCreateRevision: sometimes(g, 8, g.revision()),
	}
}

func (g *generator) put() *pb.PutRequest {
	r := &pb.PutRequest{Key: g.key(), PrevKv: g.chance(40)}
	if !g.hasOpenDelete {
		r.IgnoreValue, r.IgnoreLease = g.chance(8), g.chance(8)
	}
	if !r.IgnoreValue || g.chance(10) {
		r.Value = g.value()
	}
	if !r.IgnoreLease || g.chance(30) {
		r.Lease = sometimes(g, 30, g.lease())
	}
	return r
}

func (g *generator) delete() *pb.DeleteRangeRequest {
	r := &pb.DeleteRangeRequest{Key: g.key(), RangeEnd: g.rangeEnd(25), PrevKv: g.chance(50)}
	g.hasOpenDelete = g.hasOpenDelete || string(r.RangeEnd) == "\x00"
	return r
}

func (g *generator) compare() *pb.Compare {
	c := &pb.Compare{Key: g.key(), RangeEnd: g.rangeEnd(20),
		Result: pb.Compare_CompareResult(g.enum(4)), Target: pb.Compare_CompareTarget(g.enum(5))}
	operand := c.Target
	if g.chance(5) {
		operand = pb.Compare_CompareTarget(g.Intn(6)) // mismatched or absent
	}
	switch operand {
	case pb.Compare_VERSION:
		c.TargetUnion = &pb.Compare_Version{Version: g.Int63n(5) - 1}
	case pb.Compare_CREATE:
		c.TargetUnion = &pb.Compare_CreateRevision{CreateRevision: sometimes(g, 60, g.revision())}
	case pb.Compare_MOD:
		c.TargetUnion = &pb.Compare_ModRevision{ModRevision: sometimes(g, 80, g.revision())}
	case pb.Compare_VALUE:
		c.TargetUnion = &pb.Compare_Value{Value: g.value()}
	case pb.Compare_LEASE:
		c.TargetUnion = &pb.Compare_Lease{Lease: sometimes(g, 60, g.lease())}
	}
	return c
}

func getOp(r *pb.RangeRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: r}}
}

func txnOp(r *pb.TxnRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: r}}
}

func (g *generator) operation(depth int) *pb.RequestOp {
	switch n := g.Intn(200); {
	case n == 0:
		return &pb.RequestOp{}
	case n < 80:
		return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: g.put()}}
	case n < 105:
		return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: g.delete()}}
	case n < 130 && depth > 0:
		return txnOp(g.txn(depth - 1))
	default:
		return getOp(g.get())
	}
}

func (g *generator) txn(depth int) *pb.TxnRequest {
	next := func() *pb.RequestOp { return g.operation(depth) }
	return &pb.TxnRequest{Compare: several(g, g.compare), Success: several(g, next), Failure: several(g, next)}
}

// longTxn is close to the limit of 128 operations, towards which nesting counts.
func (g *generator) longTxn() *pb.TxnRequest {
	r, depth := &pb.TxnRequest{}, pick(g, 0, 0, 1, 5)
	for range 127 - depth + g.Intn(3) {
		r.Success = append(r.Success, getOp(&pb.RangeRequest{Key: []byte("a"), CountOnly: true}))
	}
	for range depth {
		r = &pb.TxnRequest{Success: []*pb.RequestOp{txnOp(r)}}
	}
	return r
}

func (g *generator) watch() *pb.WatchCreateRequest {
	filter := func() pb.WatchCreateRequest_FilterType { return pb.WatchCreateRequest_FilterType(g.enum(2)) }
	return &pb.WatchCreateRequest{
		Key: g.key(), RangeEnd: g.rangeEnd(65),
		StartRevision: sometimes(g, 50, g.revision()),
		Filters:       sometimes(g, 30, several(g, filter)),
		WatchId:       sometimes(g, 30, g.Int63n(12)),
		PrevKv:        g.chance(50), Fragment: g.chance(20), ProgressNotify: g.chance(20),
	}
}
