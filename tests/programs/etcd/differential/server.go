// SPDX-License-Identifier: BSL-1.0

package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

const timeout = 20 * time.Second

// An object is a decoded JSON object. Responses of both protocols are compared in this form.
type object = map[string]any

type method struct {
	name, path string
	response   proto.Message
}

var (
	rangeMethod     = method{"KV/Range", "kv/range", &pb.RangeResponse{}}
	putMethod       = method{"KV/Put", "kv/put", &pb.PutResponse{}}
	deleteMethod    = method{"KV/DeleteRange", "kv/deleterange", &pb.DeleteRangeResponse{}}
	txnMethod       = method{"KV/Txn", "kv/txn", &pb.TxnResponse{}}
	compactMethod   = method{"KV/Compact", "kv/compaction", &pb.CompactionResponse{}}
	grantMethod     = method{"Lease/LeaseGrant", "lease/grant", &pb.LeaseGrantResponse{}}
	revokeMethod    = method{"Lease/LeaseRevoke", "lease/revoke", &pb.LeaseRevokeResponse{}}
	keepAliveMethod = method{"Lease/LeaseKeepAlive", "lease/keepalive", &pb.LeaseKeepAliveResponse{}}
	ttlMethod       = method{"Lease/LeaseTimeToLive", "lease/timetolive", &pb.LeaseTimeToLiveResponse{}}
	leasesMethod    = method{"Lease/LeaseLeases", "lease/leases", &pb.LeaseLeasesResponse{}}
)

type server struct {
	address    string
	connection *grpc.ClientConn
	streams    [2]*watchStream
}

func connect(address string) *server {
	s := &server{address: address, connection: must(grpc.NewClient("passthrough:///"+address, grpc.WithNoProxy(),
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(64<<20))))}
	for i := range s.streams {
		s.streams[i] = openWatchStream(s)
	}
	return s
}

func (s *server) call(m method, request proto.Message) object {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	response := proto.Clone(m.response)
	if err := s.connection.Invoke(ctx, "/etcdserverpb."+m.name, request, response); err != nil {
		return object{"code": status.Code(err).String(), "message": status.Convert(err).Message()}
	}
	return toObject(response)
}

// post returns the nth object of the JSON gateway's response, with the HTTP status.
func (s *server) post(path string, body []byte, n int) (result object) {
	client := http.Client{Timeout: timeout}
	response := must(client.Post("http://"+s.address+"/v3/"+path, "application/json", bytes.NewReader(body)))
	defer response.Body.Close()
	decoder := json.NewDecoder(response.Body)
	for range n {
		result = object{}
		check(decoder.Decode(&result))
	}
	normalize(result)
	result["http"] = response.StatusCode
	return result
}

func toObject(message proto.Message) (result object) {
	check(json.Unmarshal(must(protojson.MarshalOptions{UseProtoNames: true}.Marshal(message)), &result))
	normalize(result)
	return result
}

func text(value any) string { return string(must(json.Marshal(value))) }

func number(value any) int64 {
	digits, _ := value.(string)
	n, _ := strconv.ParseInt(digits, 10, 64) // an absent field is 0
	return n
}

// normalize removes what also differs between two etcd clusters.
func normalize(value any) {
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			normalize(item)
		}
	case object:
		for name, field := range v {
			switch name {
			case "cluster_id", "member_id", "raft_term":
				v[name] = "set"
			case "keys", "leases":
				slices.SortFunc(field.([]any), func(a, b any) int { return cmp.Compare(text(a), text(b)) })
			case "grantedTTL":
				if used := number(field) - number(v["TTL"]); used >= 0 && used <= int64(time.Since(started).Seconds())+2 {
					v["TTL"] = "plausible"
				}
			default:
				normalize(field)
			}
		}
	}
}
