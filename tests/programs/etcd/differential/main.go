// SPDX-License-Identifier: BSL-1.0

// Sends one seeded request sequence to two empty servers, and compares their responses and watch events.
package main

import (
	"flag"
	"fmt"
	"log"
	"maps"
	"math/rand"
	"reflect"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

var (
	started = time.Now()
	counts  = map[string]int{} // what the run has exercised
	verbose = flag.Bool("verbose", false, "print every request")
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// difference returns the path of the first field that differs, and its two values.
func difference(path string, a, b any) (string, any, any) {
	switch x := a.(type) {
	case object:
		if y, ok := b.(object); ok {
			for _, name := range slices.Sorted(maps.Keys(x)) {
				if y[name] != nil && !reflect.DeepEqual(x[name], y[name]) {
					return difference(path+"."+name, x[name], y[name])
				}
			}
		}
	case []any:
		if y, ok := b.([]any); ok && len(x) == len(y) {
			for i := range x {
				if !reflect.DeepEqual(x[i], y[i]) {
					return difference(fmt.Sprintf("%s[%d]", path, i), x[i], y[i])
				}
			}
		}
	}
	return path, a, b
}

type comparison struct {
	*generator
	reference, subject *server
	differences        map[string]int
	latestStart        int64 // of any watch
	// Revisions that may delete and then put one key. etcd 3.7.4 loses that key and exits if it is compacted there.
	uncompactable []int64
}

// both runs an action on both servers, reports a difference, and returns the reference's result.
func (c *comparison) both(name string, request any, action func(*server) object) object {
	if *verbose {
		log.Printf("%s %.1500s", name, fmt.Sprint(request))
	}
	expected, actual := action(c.reference), action(c.subject)
	if expected["code"] == nil {
		counts[name]++
	} else {
		counts["errors"]++
	}
	if header, ok := expected["header"].(object); ok {
		c.current = max(c.current, number(header["revision"]))
	}
	if reflect.DeepEqual(expected, actual) {
		return expected
	}
	path, a, b := difference(name, expected, actual)
	kind := fmt.Sprint(path, expected["message"], actual["message"])
	if c.differences[kind]++; c.differences[kind] == 1 {
		log.Printf("%s differs (revision %d, compacted %d)\n  request:   %.1500s\n  reference: %.700s\n  subject:   %.700s",
			path, c.current, c.compacted, fmt.Sprint(request), text(a), text(b))
	}
	c.requireSameKeys()
	return expected
}

func (c *comparison) requireSameKeys() {
	all := &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}}
	if a, b := c.reference.call(rangeMethod, all), c.subject.call(rangeMethod, all); !reflect.DeepEqual(a, b) {
		path, a, b := difference("store", a, b)
		log.Fatalf("%s has diverged\n  reference: %.700s\n  subject:   %.700s", path, text(a), text(b))
	}
}

func (c *comparison) call(m method, request proto.Message) object {
	return c.both(m.name, request, func(s *server) object { return s.call(m, request) })
}

// send uses gRPC or, for a sample, the JSON gateway.
func (c *comparison) send(m method, request proto.Message) object {
	if c.chance(85) {
		return c.call(m, request)
	}
	body := must(protojson.MarshalOptions{UseProtoNames: c.chance(50), UseEnumNumbers: c.chance(50)}.Marshal(request))
	return c.both("JSON "+m.path, request, func(s *server) object { return s.post(m.path, body, 1) })
}

func main() {
	seed := flag.Int64("seed", 1, "selects the sequence")
	steps := flag.Int("steps", 2000, "length of the sequence")
	flag.Parse()
	log.SetFlags(0)
	if flag.NArg() != 2 {
		log.Fatal("usage: differential [options] REFERENCE SUBJECT")
	}
	c := comparison{generator: &generator{Rand: rand.New(rand.NewSource(*seed)), current: 1},
		reference: connect(flag.Arg(0)), subject: connect(flag.Arg(1)), differences: map[string]int{}}
	for step := range *steps {
		log.SetPrefix(fmt.Sprintf("seed %d, step %d: ", *seed, step))
		c.step()
	}
	log.SetPrefix(fmt.Sprintf("seed %d: ", *seed))
	c.jsonWatch()
	c.expiry()
	c.largeMessages()
	c.requireSameKeys()
	if len(c.differences) > 0 {
		log.Fatalf("%d kinds of difference", len(c.differences))
	}
	for _, name := range []string{rangeMethod.name, txnMethod.name, compactMethod.name, revokeMethod.name,
		"JSON kv/txn", "errors", "watch events"} {
		if counts[name] == 0 {
			log.Fatalf("the sequence is too short: it has no %s", name)
		}
	}
	log.Printf("identical: %d steps, %d revisions, %d errors, %d watch events",
		*steps, c.current, counts["errors"], counts["watch events"]/2)
}
