package main

import (
	"bufio"
	"fmt"
	"log"
	"net"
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
