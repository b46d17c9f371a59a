package observe

import (
	"context"
	"strconv"

	"paas/cluster"
	"paas/cluster/logline"
)

// LogLengths returns the bytes of all stored log messages before compression, by the name that their app had. It reads the
// whole log store.
func (o *Observer) LogLengths(ctx context.Context) (map[cluster.AppName]int64, error) {
	all := map[cluster.AppName]int64{}
	err := o.collector.search(ctx, logline.Search{Query: "* | stats by (app) sum_len(_msg) bytes"}, func(row map[string]string) (err error) {
		all[cluster.AppName(row["app"])], err = strconv.ParseInt(row["bytes"], 10, 64)
		return err
	})
	return all, err
}
