// SPDX-License-Identifier: BSL-1.0

package main

import (
	"context"
	"fmt"
	"log"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// A watchStream records events by watch, because their batching and interleaving depend on timing.
type watchStream struct {
	address  string
	stream   pb.Watch_WatchClient
	incoming chan *pb.WatchResponse
	watches  map[int64]*watchState
	events   object
	progress int64
}

type watchState struct {
	wantsPrevious, compacted bool
	complete                 int64 // the last revision whose events have all arrived
}

func createRequest(r *pb.WatchCreateRequest) *pb.WatchRequest {
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: r}}
}

// Each stream keeps this watch, because etcd ignores progress requests on a stream that has none.
var idleWatch = &pb.WatchCreateRequest{Key: []byte("never written"), WatchId: 1 << 40}

func openWatchStream(s *server) *watchStream {
	w := &watchStream{address: s.address, stream: must(pb.NewWatchClient(s.connection).Watch(context.Background())),
		incoming: make(chan *pb.WatchResponse, 1<<16), watches: map[int64]*watchState{}, events: object{}}
	go func() {
		for {
			w.incoming <- must(w.stream.Recv())
		}
	}()
	w.create(idleWatch)
	return w
}

func (w *watchStream) next(awaited string) *pb.WatchResponse {
	select {
	case r := <-w.incoming:
		return r
	case <-time.After(timeout):
		log.Fatalf("%s did not send %s", w.address, awaited)
		return nil
	}
}

func (w *watchStream) record(r *pb.WatchResponse) {
	if r.WatchId == -1 && !r.Created {
		w.progress = r.Header.GetRevision()
		return
	}
	name, state := fmt.Sprint("watch ", r.WatchId), w.watches[r.WatchId]
	if state == nil || r.Created {
		log.Fatalf("%s sent an unexpected watch response: %v", w.address, r)
	}
	list, _ := w.events[name].([]any)
	for _, event := range r.Events {
		if at := event.Kv.ModRevision; at <= state.complete || at > r.Header.GetRevision() {
			log.Fatalf("%s split or repeated revision %d, or sent an older header: %v", w.address, at, r)
		}
		if !state.wantsPrevious { // etcd includes it at times, if another watch wants it
			event.PrevKv = nil
		}
		list = append(list, toObject(event))
		counts["watch events"]++
	}
	if len(r.Events) > 0 && !r.Fragment {
		state.complete = r.Events[len(r.Events)-1].Kv.ModRevision
	}
	if r.Fragment {
		list = append(list, "end of fragment")
	}
	if r.Canceled {
		list = append(list, toObject(r))
		state.compacted = r.CompactRevision != 0
	}
	if list != nil {
		w.events[name] = list
	}
}

func (w *watchStream) create(request *pb.WatchCreateRequest) *pb.WatchResponse {
	check(w.stream.Send(createRequest(request)))
	for {
		r := w.next("a response to " + request.String())
		if !r.Created {
			w.record(r)
			continue
		}
		if !r.Canceled {
			w.watches[r.WatchId] = &watchState{wantsPrevious: request.PrevKv}
		}
		return r
	}
}

func (w *watchStream) cancel(id int64) {
	check(w.stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CancelRequest{
		CancelRequest: &pb.WatchCancelRequest{WatchId: id}}}))
	w.create(idleWatch) // rejected as a duplicate, after the response to the cancellation if there is one
	delete(w.watches, id)
}

func (w *watchStream) awaitCompacted(id int64) {
	for !w.watches[id].compacted {
		w.record(w.next("the cancellation of a compacted watch"))
	}
	w.cancel(id) // until then, etcd ignores progress requests
}

// drain returns what has arrived by the time the server reports progress up to the revision.
func (w *watchStream) drain(revision int64) object {
	retry := time.After(0) // etcd ignores the request while a watch is catching up
	for deadline := time.After(timeout); w.progress < revision; {
		select {
		case r := <-w.incoming:
			w.record(r)
		case <-retry:
			check(w.stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{
				ProgressRequest: &pb.WatchProgressRequest{}}}))
			retry = time.After(30 * time.Millisecond)
		case <-deadline:
			log.Fatalf("%s did not report progress up to revision %d", w.address, revision)
		}
	}
	events := w.events
	events["progress"], w.events = w.progress, object{}
	return events
}
