// Serves gRPC on two ports, calls the service "svc" through etcd's resolver, and prints the server that responds.
package main

import (
	"context"
	"fmt"
	"log"
	"net"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/naming/resolver"
	"google.golang.org/grpc"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/peer"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	for _, address := range []string{"127.0.0.1:7001", "127.0.0.1:7002"} {
		server := grpc.NewServer()
		grpc_health_v1.RegisterHealthServer(server, health.NewServer())
		go server.Serve(must(net.Listen("tcp", address)))
	}
	etcd := must(clientv3.NewFromURL("http://127.0.0.1:2379"))
	conn := must(grpc.Dial("etcd:///svc", grpc.WithInsecure(), grpc.WithResolvers(must(resolver.NewBuilder(etcd)))))
	service := grpc_health_v1.NewHealthClient(conn)
	for range time.Tick(time.Second) {
		var server peer.Peer
		if _, err := service.Check(context.Background(), &grpc_health_v1.HealthCheckRequest{}, grpc.Peer(&server)); err == nil {
			fmt.Println("served by", server.Addr)
		}
	}
}
