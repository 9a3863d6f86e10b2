package main

import (
	"bufio"
	"fmt"
	"log"
	"net"
	"net/http"
	"sync/atomic"
	"time"
)

// consume takes items from a list of Redis, one after the other. An item is the time at which it was
// added, in milliseconds. How long it has waited goes to the list with the suffix -waits.
func consume(address, list string, each time.Duration) {
	c, err := net.Dial("tcp", address)
	for answers := bufio.NewReader(c); err == nil; time.Sleep(each) {
		var added int64
		var skip string
		fmt.Fprintf(c, "BLPOP %s 0\r\n", list)
		if _, err = fmt.Fscan(answers, &skip, &skip, &skip, &skip, &added); err == nil {
			fmt.Fprintf(c, "RPUSH %s-waits %d\r\n", list, time.Now().UnixMilli()-added)
			_, err = fmt.Fscan(answers, &skip)
		}
	}
	log.Fatal(err)
}

// serveModel answers one completion at a time, the first token at once, and has the metrics that vLLM
// has about its requests.
func serveModel(name string, each time.Duration) {
	var waiting, done atomic.Int64
	running := make(chan struct{}, 1)
	http.HandleFunc("POST /v1/completions", func(w http.ResponseWriter, _ *http.Request) {
		waiting.Add(1)
		running <- struct{}{}
		waiting.Add(-1)
		fmt.Fprint(w, "data: token\n\n")
		_ = http.NewResponseController(w).Flush() // the caller may be gone
		time.Sleep(each)
		done.Add(1)
		<-running
	})
	http.HandleFunc("GET /metrics", func(w http.ResponseWriter, _ *http.Request) {
		for metric, v := range map[string]int64{"num_requests_waiting": waiting.Load(), "num_requests_running": int64(len(running)), "request_success_total": done.Load()} {
			fmt.Fprintf(w, "vllm:%s{model_name=%q} %d\n", metric, name, v)
		}
	})
}
