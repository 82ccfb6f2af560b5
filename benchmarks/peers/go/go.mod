module synod-peers

go 1.27.0

require (
	github.com/cespare/xxhash/v2 v2.3.0
	github.com/dgryski/go-jump v0.0.0-20211018200510-ba001c3ffce0
	github.com/dgryski/go-rendezvous v0.0.0-20200823014737-9f7001d12a5f
	github.com/golang/groupcache v0.0.0-20241129210726-2c02b8208cf8
	github.com/kkdai/maglev v0.2.0
	github.com/serialx/hashring v0.0.0-20200727003509-22c0c7ab6b1b
	go.etcd.io/raft/v3 v3.7.0
	golang.org/x/sys v0.51.0
)

require (
	github.com/dchest/siphash v1.2.3 // indirect
	google.golang.org/protobuf v1.36.12 // indirect
)
