package mesh

import (
	"bytes"
	"reflect"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/cluster"
	"paas/cluster/metric"
)

func drawHeartbeat(t *rapid.T) (h Heartbeat) {
	word := rapid.SampledFrom([]string{"", "app", "blog", "paas_node_up"})
	for range rapid.IntRange(0, 4).Draw(t, "sets") {
		set := metric.SampleSet{Born: rapid.Int64Range(0, 1).Draw(t, "born")}
		for range rapid.IntRange(0, 1).Draw(t, "labels") {
			set.Labels = append(set.Labels, "app", word.Draw(t, "label"))
		}
		for range rapid.IntRange(1, 2).Draw(t, "names") {
			set.Add(word.Draw(t, "name"), rapid.Float64().Draw(t, "value"))
		}
		h.Readings = append(h.Readings, set)
	}
	if rapid.Bool().Draw(t, "usage") {
		h.Usage = &cluster.Usage{For: time.Second, CPUPercent: 12.5, Called: []cluster.AppName{"api"}}
		for range rapid.IntRange(0, 2).Draw(t, "replicas") {
			h.Usage.Replicas = append(h.Usage.Replicas, rapid.Make[cluster.ReplicaUsage]().Draw(t, "replica"))
			h.Usage.Traffic = append(h.Usage.Traffic, rapid.Make[cluster.Traffic]().Draw(t, "traffic"))
		}
	}
	return h
}

// transmit encodes m, and decodes it into out.
func transmit(t rapid.TB, m, out any) []byte {
	data, err := Marshal(m)
	if err == nil {
		err = Unmarshal(data, out)
	}
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// An agent of a release has no packer, and so sends what a new agent sends to a server of a release.
func TestHeartbeatsArriveUnchangedWithAndWithoutPacking(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		welcome := message{AcceptsPacked: rapid.Bool().Draw(t, "packed")}
		packer, unpacker := welcome.packer(), &MetricsUnpacker{}
		var sent, received []Heartbeat
		for range 5 {
			h := drawHeartbeat(t)
			var m message
			transmit(t, heartbeatMessage(h, packer), &m)
			got, err := m.heartbeat(unpacker)
			if err != nil || m.Packed != nil && !welcome.AcceptsPacked {
				t.Fatalf("packed part %v, error %v", m.Packed, err)
			}
			sent, received = append(sent, h), append(received, got)
		}
		if !reflect.DeepEqual(received, sent) {
			t.Fatalf("got %+v, want %+v", received, sent)
		}
	})
}

func TestNamesAndLabelsAreSentOncePerSession(t *testing.T) {
	h := Heartbeat{Readings: []metric.SampleSet{
		{Labels: []string{"app", "blog"}, Names: []string{metric.RouterActive}, Values: []float64{3}},
	}}
	p := &MetricsPacker{}
	first, second := transmit(t, heartbeatMessage(h, p), &message{}), transmit(t, heartbeatMessage(h, p), &message{})
	if !bytes.Contains(first, []byte("blog")) || len(second) > 16 {
		t.Errorf("sent %q, then %q", first, second)
	}
}

func TestMalformedPackedSamplesAreRefused(t *testing.T) {
	large := metric.SampleSet{Labels: []string{"app", strings.Repeat("x", maxMessage/4)}}
	for name, beats := range map[string][][]metric.SampleSet{
		"label without a value":      {{{Labels: []string{"app"}}}},
		"name without a value":       {{{Names: []string{"up"}}}},
		"references to a large part": {{large}, {large, large, large, large, large}},
	} {
		var p MetricsPacker
		var u MetricsUnpacker
		var err error
		for _, sets := range beats {
			err = u.Unpack(p.Pack(&Heartbeat{Readings: sets}), &Heartbeat{})
		}
		if err == nil {
			t.Errorf("%s: no error", name)
		}
	}
	if new(MetricsUnpacker).Unpack(&PackedMetrics{Samples: []byte{1, 7, 0}}, &Heartbeat{}) == nil {
		t.Error("unknown reference: no error")
	}
}

func FuzzPackedMetrics(f *testing.F) {
	seed := new(MetricsPacker).Pack(&Heartbeat{
		Usage:    &cluster.Usage{Traffic: []cluster.Traffic{{App: "blog", Latencies: cluster.Latencies{3: 9}}}},
		Readings: []metric.SampleSet{{Labels: []string{"app", "blog"}, Names: []string{"up"}, Values: []float64{0.5}}},
	})
	f.Add(seed.Usage, seed.Samples)
	f.Fuzz(func(t *testing.T, usage, samples []byte) {
		var u MetricsUnpacker
		for _, data := range [][]byte{seed.Samples, samples} {
			h := Heartbeat{Usage: &cluster.Usage{}}
			if u.Unpack(&PackedMetrics{Usage: usage, Samples: data}, &h) != nil {
				return
			}
			for _, s := range h.Readings {
				if len(s.Names) != len(s.Values) || len(s.Labels)%2 != 0 {
					t.Errorf("accepted %+v", s)
				}
			}
		}
	})
}
