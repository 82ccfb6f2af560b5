// SPDX-License-Identifier: BSL-1.0

// client-go URL NAME: campaigns for a Lease as "client-go" until it is interrupted.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordination "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

func main() {
	running, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	lease := &resourcelock.LeaseLock{
		LeaseMeta:  meta.ObjectMeta{Namespace: "default", Name: os.Args[2]},
		Client:     coordination.NewForConfigOrDie(&rest.Config{Host: os.Args[1], QPS: 100, Burst: 100}),
		LockConfig: resourcelock.ResourceLockConfig{Identity: "client-go"},
	}
	leaderelection.RunOrDie(running, leaderelection.LeaderElectionConfig{
		Lock:            lease,
		LeaseDuration:   4 * time.Second,
		RenewDeadline:   3 * time.Second,
		RetryPeriod:     200 * time.Millisecond,
		ReleaseOnCancel: true,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(context.Context) { fmt.Println("HOLDS") },
			OnStoppedLeading: func() {},
			OnNewLeader:      func(identity string) { fmt.Println("SEES", identity) },
		},
	})
}
