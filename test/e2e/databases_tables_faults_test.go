//go:build e2e && faults

package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"paas/api"
	"paas/internal/testutil/browser"
)

// sqlKind has the statements of the tests below in one dialect.
type sqlKind struct {
	flag, fill string
	// writes must all fail.
	writes []string
	sleep  string
}

var commonWrites = []string{"delete from t", "update t set v = 'x'", "drop table t", "create table u (n int)", "select 1; delete from t",
	"commit; delete from t", "select wipe()", "with d as (delete from t returning id) select * from d", "call wipe()", `\! touch /tmp/x`}

var sqlKinds = map[string]sqlKind{
	"postgres": {flag: "-c", sleep: "select pg_sleep(60)",
		fill: "create sequence s; create function wipe() returns int language sql security definer as 'delete from t returning 1'",
		writes: []string{"select nextval('s')", "select set_config('transaction_read_only', 'off', false), wipe()", "select * into u from t",
			"explain analyze delete from t", "do $$ begin commit; delete from t; end $$", "copy t to '/tmp/x'"}},
	"mysql": {flag: "-e", sleep: "select sleep(60)", fill: "do 0",
		writes: []string{"select * from t into outfile '/tmp/x'", "set password = 'x'", "select * from t for update"}},
	"mariadb": {flag: "-e", sleep: "select sleep(60)", fill: "create sequence s",
		writes: []string{"select nextval(s)", "set statement tx_read_only = 0 for delete from t", "select * from t into outfile '/tmp/x'"}},
}

func TestFaultQueriesOnlyRead(t *testing.T) {
	h := newServiceHost(t)
	for kind, k := range sqlKinds {
		h.must(h.home, "databases", "create", kind, kind)
		console := func(statement string) []string {
			return []string{"databases", "console", kind, "--", k.flag, statement}
		}
		h.must(h.home, console("create table t (id int primary key, v text); insert into t values (1, '=1+1'), (2, null), (3, '<b>é</b>'); "+k.fill)...)
		rows := func() string {
			return h.must(h.home, "databases", "query", kind, "select * from t order by id", "--csv")
		}
		const want = "id,v\n1,'=1+1\n2,\n3,<b>é</b>\n"
		if got := rows(); got != want {
			t.Errorf("%s: got %q, want %q", kind, got, want)
		}
		for _, statement := range append(k.writes, commonWrites...) {
			if out, _, code := h.paas(h.home, "databases", "query", kind, "--", statement); code == 0 {
				t.Errorf("%s ran %q: %s", kind, statement, out)
			}
		}
		if got := rows(); got != want {
			t.Errorf("%s: the table has changed to %q", kind, got)
		}
		var tables api.DatabaseTables
		h.into(&tables, h.home, "databases", "tables", kind)
		if !strings.Contains(fmt.Sprint(tables.Tables), " t 3 ") {
			t.Errorf("%s has the tables %v", kind, tables.Tables)
		}
		h.cancelsLock(kind, console("begin; update t set v = 'x'; "+k.sleep), console("update t set v = v"))
		h.must(h.home, "databases", "destroy", kind, "--confirm", kind)
	}
}

func TestFaultAQueryThatIsTooLargeFailsAlone(t *testing.T) {
	h := newServiceHost(t)
	const numbers = "with recursive g (n) as (select 1 union all select n + 1 from g where n < 600) "
	for kind, k := range map[string]struct{ plan, text, fill, aggregate string }{
		"postgres": {"tiny", "text", numbers + "select n, repeat(md5(n::text), 30000) from g", "select json_agg(docs) from docs"},
		"mariadb":  {"256M", "longtext", numbers + "select n, repeat(md5(n), 30000) from g", "select length(json_objectagg(n, body)) from docs"},
		"mysql":    {"small", "longtext", numbers + "select n, repeat(md5(n), 30000) from g", "select json_length(json_arrayagg(body)) from docs"},
	} {
		h.must(h.home, "databases", "create", kind, kind, "--plan", k.plan)
		console := []string{"databases", "console", kind, "--", sqlKinds[kind].flag}
		h.must(h.home, append(console, "create table docs (n int primary key, body "+k.text+"); insert into docs "+k.fill)...)
		ctx, cancel := context.WithCancel(t.Context())
		other := h.command(ctx, h.bin, append(console, sqlKinds[kind].sleep)...)
		other.Dir, other.Env = h.home, h.env()
		if err := other.Start(); err != nil {
			t.Fatal(err)
		}
		sleeps := func() string {
			var sessions []api.DatabaseSession
			h.into(&sessions, h.home, "databases", "locks", kind)
			if strings.Contains(fmt.Sprint(sessions), "sleep") {
				return ""
			}
			return fmt.Sprintf("the sessions are %+v", sessions)
		}
		h.await("another session runs", 20*time.Second, sleeps)
		if _, said, code := h.paas(h.home, "databases", "query", kind, k.aggregate); code != 2 || !strings.Contains(said, "share of the free memory") {
			t.Errorf("%s: exit %d, %s", kind, code, said)
		}
		if problem := sleeps(); problem != "" {
			t.Errorf("%s has ended another session: %s", kind, problem)
		}
		for _, statement := range []string{"select * from docs", "select sum(length(body)) from docs where n <= 50"} {
			h.must(h.home, "databases", "query", kind, statement, "--csv")
		}
		cancel()
		_ = other.Wait() // it was killed
		h.must(h.home, "databases", "destroy", kind, "--confirm", kind)
	}
}

// cancelsLock lets the second command wait for a lock of the first, and cancels the first.
func (h *host) cancelsLock(db string, holds, waits []string) {
	ctx, cancel := context.WithTimeout(h.t.Context(), time.Minute)
	defer cancel()
	var sessions []api.DatabaseSession
	var ended []func() error
	for i, args := range [][]string{holds, waits} {
		cmd := h.command(ctx, h.bin, args...)
		cmd.Dir, cmd.Env = h.home, h.env()
		if cmd.Start() != nil {
			h.t.Fatal("the console did not start")
		}
		ended = append(ended, cmd.Wait)
		h.await(db+" lists the session", 20*time.Second, func() string {
			sessions = nil
			h.into(&sessions, h.home, "databases", "locks", db)
			if len(sessions) == i+1 && slices.ContainsFunc(sessions, func(s api.DatabaseSession) bool { return s.Waiting || i == 0 && s.Locks != "" }) {
				return ""
			}
			return fmt.Sprintf("%+v", sessions)
		})
	}
	holder := sessions[slices.IndexFunc(sessions, func(s api.DatabaseSession) bool { return !s.Waiting })]
	h.must(h.home, "databases", "locks", db, "--cancel", fmt.Sprint(holder.ID))
	_ = ended[0]() // MySQL's sleep returns 1 when it is interrupted
	if err := ended[1](); err != nil {
		h.t.Errorf("%s: the waiting statement: %v", db, err)
	}
}

func TestFaultALargeTableOpensAtOnce(t *testing.T) {
	h, b := newServiceHost(t), newTab(t, browser.HeadlessShell)
	h.must(h.home, "databases", "create", "postgres", "db")
	h.sql("db", "create unlogged table big as select generate_series(1, 10000000) id; alter table big add primary key (id)")
	link := strings.TrimSpace(h.must(h.home, "open", "--dashboard", "--print"))
	origin, _, _ := strings.Cut(link, "/enter")
	b.do(20*time.Second, chromedp.Navigate(link))
	b.shows("Create the owner's account", 10*time.Second)
	b.do(20*time.Second, chromedp.Navigate(origin+"/apps/db/data"))
	for _, step := range [][2]string{{"big", "Rows 1–50"}, {"Next", "Rows 51–100"}, {"id", "Rows 1–50"}, {"id", "10000000"}} {
		began := time.Now()
		b.press(step[0])
		b.shows(step[1], 20*time.Second)
		t.Logf("RESULT %s in a table of 10 million rows: %s", step[0], time.Since(began).Round(time.Millisecond))
	}
}
