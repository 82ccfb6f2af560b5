// SPDX-License-Identifier: BSL-1.0

package main

import (
	"encoding/binary"
	"io"
	"log"
	"strings"
	"sync/atomic"

	"github.com/lni/dragonboat/v4/logger"
	sm "github.com/lni/dragonboat/v4/statemachine"
)

// counter is the state machine: it counts writes.
type counter struct{ writes uint64 }

func newCounter(uint64, uint64) sm.IStateMachine { return &counter{} }

func (c *counter) Update(sm.Entry) (sm.Result, error) {
	c.writes++
	return sm.Result{Value: c.writes}, nil
}
func (c *counter) Lookup(any) (any, error) { return c.writes, nil }
func (c *counter) SaveSnapshot(to io.Writer, _ sm.ISnapshotFileCollection, _ <-chan struct{}) error {
	return binary.Write(to, binary.LittleEndian, c.writes)
}
func (c *counter) RecoverFromSnapshot(from io.Reader, _ []sm.SnapshotFile, _ <-chan struct{}) error {
	return binary.Read(from, binary.LittleEndian, &c.writes)
}
func (c *counter) Close() error { return nil }

var asleep atomic.Int64

// sleepCounter is a logger that counts quiesced replicas, which dragonboat reports only in its log.
type sleepCounter struct{}

func (sleepCounter) Infof(format string, _ ...any) {
	if format == "%s entered quiesce" {
		asleep.Add(1)
	} else if strings.HasPrefix(format, "%s exited from quiesce") {
		asleep.Add(-1)
	}
}
func (sleepCounter) SetLevel(logger.LogLevel)            {}
func (sleepCounter) Debugf(string, ...any)               {}
func (sleepCounter) Warningf(string, ...any)             {}
func (sleepCounter) Errorf(format string, values ...any) { log.Printf(format, values...) }
func (sleepCounter) Panicf(format string, values ...any) { log.Panicf(format, values...) }
