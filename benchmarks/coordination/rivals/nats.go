// SPDX-License-Identifier: BSL-1.0

package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
)

// createStream makes a work queue whose consumer has the same leader as the stream, so that no
// request needs forwarding. It returns that server's name, which is its index in the addresses.
func createStream(conn *nats.Conn, stream string) (leader string) {
	js := must(conn.JetStream(nats.MaxWait(2 * time.Second)))
	eventually(func() error {
		_, err := js.AddStream(&nats.StreamConfig{Name: stream, Replicas: 3,
			Storage: nats.FileStorage, Retention: nats.WorkQueuePolicy})
		if err == nil {
			_, err = js.AddConsumer(stream, &nats.ConsumerConfig{Durable: "workers",
				AckPolicy: nats.AckExplicitPolicy, MaxAckPending: -1})
		}
		return err
	})
	leader = must(js.StreamInfo(stream)).Cluster.Leader
	eventually(func() error {
		consumer, err := js.ConsumerInfo(stream, "workers")
		if err != nil || consumer.Cluster != nil && consumer.Cluster.Leader == leader {
			return err
		}
		_, err = conn.Request("$JS.API.CONSUMER.LEADER.STEPDOWN."+stream+".workers", nil, time.Second)
		return errors.Join(errors.New("the consumer has another leader"), err)
	})
	return leader
}

// produce pipelines a batch and waits for all of it to be stored.
func produce(js nats.JetStreamContext, stream string, first, count int) {
	pending := make([]nats.PubAckFuture, count)
	for i := range pending {
		pending[i] = must(js.PublishAsync(stream, []byte(padded(first+i))))
	}
	for _, one := range pending {
		select {
		case <-one.Ok():
		case err := <-one.Err():
			check(err)
		}
	}
}

// consume waits only for the last acknowledgement of each batch.
func consume(from *nats.Subscription, count int) (numbers []int) {
	for len(numbers) < count {
		batch := must(from.Fetch(count - len(numbers)))
		for i, one := range batch {
			numbers = append(numbers, numberIn(string(one.Data)))
			if i+1 < len(batch) {
				check(one.Ack())
			} else {
				check(one.AckSync())
			}
		}
	}
	return numbers
}

func messages(s settings) measurement {
	var admin *nats.Conn
	eventually(func() (err error) { admin, err = nats.Connect(s.addresses[0]); return })
	stream := fmt.Sprint("jobs", os.Getpid())
	leader := s.addresses[numberIn(createStream(admin, stream))]
	admin.Close()
	all := make([]nats.JetStreamContext, s.clients)
	workers := make([]*nats.Subscription, s.clients)
	for i := range all {
		if all[i] = all[i%s.connections]; all[i] == nil {
			all[i] = must(must(nats.Connect(leader)).JetStream(
				nats.PublishAsyncMaxPending(2*s.clients*s.size), nats.MaxWait(20*time.Second)))
		}
		workers[i] = must(all[i].PullSubscribe("", "workers", nats.Bind(stream, "workers")))
	}

	var produced atomic.Int64
	received := make([][]int, s.clients)
	batches := s.measure(func(client int) {
		produce(all[client], stream, int(produced.Add(int64(s.size)))-s.size, s.size)
		received[client] = append(received[client], consume(workers[client], s.size)...)
	})
	for i, number := range slices.Sorted(slices.Values(slices.Concat(received...))) {
		expect(number == i, "a message was lost or repeated")
	}
	eventually(func() error {
		if left := must(all[0].ConsumerInfo(stream, "workers")); left.NumAckPending != 0 || left.NumPending != 0 {
			return errors.New("unacknowledged messages remain")
		}
		return nil
	})
	check(all[0].DeleteStream(stream))
	return measurement{batches.operations * s.size, batches.seconds}
}
