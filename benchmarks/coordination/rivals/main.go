// SPDX-License-Identifier: BSL-1.0

// The workloads of ../main.cpp, for etcd and NATS JetStream. Each verifies its results.
package main

import (
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

type settings struct {
	addresses   []string
	clients     int
	connections int
	seconds     float64
	size        int
}

type measurement struct {
	operations int
	seconds    float64
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func expect(holds bool, otherwise string) {
	if !holds {
		log.Fatal(otherwise)
	}
}

// eventually repeats an attempt until it succeeds, for at most 30 seconds.
func eventually(attempt func() error) {
	end := time.Now().Add(30 * time.Second)
	for err := attempt(); err != nil; err = attempt() {
		expect(time.Now().Before(end), err.Error())
		time.Sleep(50 * time.Millisecond)
	}
}

func padded(number int) string { return fmt.Sprintf("%0100d", number) }
func numberIn(text string) int { return must(strconv.Atoi(text)) }

func (s settings) eachClient(run func(client int)) {
	var all sync.WaitGroup
	for client := range s.clients {
		all.Go(func() { run(client) })
	}
	all.Wait()
}

// measure repeats a step in every client. The first step of each is not measured.
func (s settings) measure(step func(client int)) measurement {
	s.eachClient(step)
	var steps atomic.Int64
	start := time.Now()
	s.eachClient(func(client int) {
		for time.Since(start).Seconds() < s.seconds {
			step(client)
			steps.Add(1)
		}
	})
	return measurement{int(steps.Load()), time.Since(start).Seconds()}
}

func main() {
	workloads := map[string]func(settings) measurement{
		"locks": locks, "compare-and-put": compareAndPut, "read-modify-write": readModifyWrite,
		"fill": fill, "messages": messages,
	}
	args := os.Args[1:]
	expect(len(args) == 6 && workloads[args[0]] != nil,
		"usage: WORKLOAD ADDRESSES CLIENTS CONNECTIONS SECONDS SIZE")
	result := workloads[args[0]](settings{strings.Split(args[1], ","), numberIn(args[2]),
		numberIn(args[3]), must(strconv.ParseFloat(args[4], 64)), numberIn(args[5])})
	fmt.Println(result.operations, result.seconds)
}
