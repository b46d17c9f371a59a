// Committer is the client of the failover drills. It inserts numbered rows into the table acks of $DATABASE_URL, and
// appends each acknowledged one to /data/acks as "ROW START END TIMELINE", with times in Unix milliseconds.
//
// One of its three connections sends a cancel request when a statement takes a second, as drivers do for a query
// timeout, and then believes the server's response.
package main

import (
	"crypto/rand"
	"fmt"
	"io"
	"log"
	"net/url"
	"os"
	"time"
)

func main() {
	target, err := url.Parse(os.Getenv("DATABASE_URL"))
	if err != nil {
		log.Fatal(err)
	}
	acks, err := os.OpenFile("/data/acks", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		log.Fatal(err)
	}
	go insert(acks, target, time.Second)
	go insert(acks, target, time.Hour)
	insert(acks, target, time.Hour)
}

// insert never returns. It cancels statements after timeout.
func insert(acks io.Writer, target *url.URL, timeout time.Duration) {
	var c *conn
	for range time.Tick(200 * time.Millisecond) {
		var err error
		if c == nil {
			if c, err = dial(target); err != nil {
				continue
			}
		}
		row, began := rand.Text()[:12], time.Now()
		timer := time.AfterFunc(timeout, c.cancel)
		timeline, err := c.query("insert into acks values ('" + row +
			"') returning left(pg_walfile_name(pg_current_wal_lsn()), 8)")
		timer.Stop()
		if err != nil {
			_ = c.Close() // it is broken already
			c = nil
			continue
		}
		if _, err := fmt.Fprintln(acks, row, began.UnixMilli(), time.Now().UnixMilli(), timeline); err != nil {
			log.Fatal(err)
		}
	}
}
