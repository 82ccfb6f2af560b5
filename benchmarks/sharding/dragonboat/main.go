// SPDX-License-Identifier: BSL-1.0

// A dragonboat node with its callers. ../nodes.py describes the commands; ../main.cpp is the counterpart.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/logger"
)

const (
	payloadBytes = 64
	callTimeout  = 2 * time.Second
	pollInterval = 5 * time.Millisecond
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func number(text string) uint64 { return must(strconv.ParseUint(text, 10, 64)) }

// Groups are numbered from 0, dragonboat's shards from 1.
type node struct {
	host          *dragonboat.NodeHost
	members       map[uint64]string
	id, groups    uint64
	done, unknown atomic.Uint64
}

func start(id uint64, peers, data string, groups, tickMs uint64, hosts string) *node {
	members := map[uint64]string{}
	for peer := range strings.SplitSeq(peers, ",") {
		member, address, _ := strings.Cut(peer, "=")
		members[number(member)] = address
	}
	// One worker and one log partition, so that all groups share each sync.
	expert := config.ExpertConfig{
		Engine: config.EngineConfig{ExecShards: 1, CommitShards: 1, ApplyShards: 1, SnapshotShards: 1, CloseShards: 1},
		LogDB:  config.GetSmallMemLogDBConfig(),
	}
	expert.LogDB.Shards = 1
	host := must(dragonboat.NewNodeHost(config.NodeHostConfig{
		WALDir: data, NodeHostDir: fmt.Sprint(hosts, "/", id),
		RTTMillisecond: tickMs, RaftAddress: members[id], Expert: expert}))
	n := &node{host: host, members: members, id: id}
	n.grow(groups)
	return n
}

func (n *node) grow(groups uint64) {
	for ; n.groups < groups; n.groups++ {
		settings := config.Config{ShardID: n.groups + 1, ReplicaID: n.id, ElectionRTT: 5, HeartbeatRTT: 2, Quiesce: true}
		if err := n.host.StartReplica(n.members, false, newCounter, settings); err != nil {
			log.Fatal(err)
		}
	}
}

// leader is 0 if none is known.
func (n *node) leader(group uint64) uint64 {
	leader, _, _, _ := n.host.GetLeaderID(group + 1)
	return leader
}

func (n *node) leads() (groups []uint64) {
	for group := range n.groups {
		if n.leader(group) == n.id {
			groups = append(groups, group)
		}
	}
	return groups
}

// write retries until it succeeds.
func (n *node) write(group uint64) {
	for ; ; time.Sleep(pollInterval) {
		request, err := n.host.Propose(n.host.GetNoOPSession(group+1), make([]byte, payloadBytes), callTimeout)
		if err != nil {
			continue
		}
		result := <-request.AppliedC()
		request.Release()
		if result.Completed() {
			n.done.Add(1)
			return
		}
		if !result.Dropped() {
			n.unknown.Add(1)
		}
	}
}

func (n *node) load(callers, milliseconds uint64, groups []uint64) {
	debug.SetGCPercent(400) // only here, where memory is not measured
	end := time.Now().Add(time.Duration(milliseconds) * time.Millisecond)
	var running sync.WaitGroup
	for range callers {
		running.Go(func() {
			for time.Now().Before(end) {
				n.write(groups[rand.IntN(len(groups))])
			}
		})
	}
	running.Wait()
}

// touch writes to each group as soon as it has a live leader. An earlier write would wait out its timeout.
func (n *node) touch(dead uint64, groups []uint64) {
	for _, group := range groups {
		must(n.host.ReadIndex(group+1, callTimeout)) // a write does not wake a quiesced follower
	}
	var running sync.WaitGroup
	for len(groups) > 0 {
		time.Sleep(pollInterval)
		waiting := groups[:0]
		for _, group := range groups {
			if leader := n.leader(group); leader == 0 || leader == dead {
				waiting = append(waiting, group)
			} else {
				running.Go(func() { n.write(group) })
			}
		}
		groups = waiting
	}
	running.Wait()
}

func (n *node) read(group uint64) uint64 {
	for ; ; time.Sleep(pollInterval) {
		limited, cancel := context.WithTimeout(context.Background(), callTimeout)
		writes, err := n.host.SyncRead(limited, group+1, nil)
		cancel()
		if err == nil {
			return writes.(uint64)
		}
	}
}

func (n *node) count(groups []uint64) uint64 {
	var sum atomic.Uint64
	var running sync.WaitGroup
	for _, group := range groups {
		running.Go(func() { sum.Add(n.read(group)) })
	}
	running.Wait()
	return sum.Load()
}

func (n *node) execute(command string, arguments []uint64) []uint64 {
	switch command {
	case "leads":
		return n.leads()
	case "asleep":
		return []uint64{uint64(asleep.Load())}
	case "count":
		return []uint64{n.count(arguments)}
	case "grow":
		n.grow(arguments[0])
	case "write":
		n.load(arguments[0], arguments[1], arguments[2:])
	case "touch":
		n.touch(arguments[0], arguments[1:])
	default:
		log.Fatalf("unknown command %q", command)
	}
	return []uint64{n.done.Swap(0), n.unknown.Swap(0)}
}

func main() {
	if len(os.Args) != 7 {
		log.Fatal("usage: ID PEERS LOG_DIRECTORY GROUPS TICK_MS HOSTS_DIRECTORY")
	}
	logger.SetLoggerFactory(func(string) logger.ILogger { return sleepCounter{} })
	n := start(number(os.Args[1]), os.Args[2], os.Args[3], number(os.Args[4]), number(os.Args[5]), os.Args[6])
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 1<<24)
	for lines.Scan() {
		command, rest, _ := strings.Cut(lines.Text(), " ")
		var arguments []uint64
		for word := range strings.FieldsSeq(rest) {
			arguments = append(arguments, number(word))
		}
		go func() { // in the background, so that the end of input always exits
			fmt.Println(strings.Trim(fmt.Sprint(n.execute(command, arguments)), "[]"))
		}()
	}
}
