package cron

import (
	"testing"
	"time"
)

func TestExtendedFormsEqualTheirLists(t *testing.T) {
	for text, list := range map[string]string{
		"*/60 * * * *": "0 * * * *", "*/90 */24 * */13 */8": "0 0 * 1 0", "5-20/100 * */32 * *": "5 * 1 * *",
		"0 22-2 * * *": "0 22,23,0,1,2 * * *", "0 21-4/2 30-1 * *": "0 21,23,1,3 30,31,1 * *",
		"0 0 * nov-feb fri-mon": "0 0 * 11,12,1,2 5,6,0,1", "0 0 * * 6-0": "0 0 * * 6,7", "0 0 * * 5-2/2": "0 0 * * 5,0,2",
	} {
		if mustParseIn(t, text, "UTC") != mustParseIn(t, list, "UTC") || !Extended(text) || Extended(list) {
			t.Errorf("%q is not an extended form of %q", text, list)
		}
	}
	for _, text := range []string{"*/0 * * * *", "0-60/5 * * * *", "1-2-3 * * * *", "0 0 * * 1#2", "-5 * * * *", "@reboot",
		"@every", "@every 59s", "@every -1h", "@every 1d", "@every 60.5s", "@every 9000h"} {
		if _, err := ParseIn(text, time.UTC); err == nil || Extended(text) {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestAnIntervalIgnoresClockChanges(t *testing.T) {
	z := mustParseIn(t, "@every 1h30m", "Europe/Berlin")
	midnight := time.Date(2027, time.October, 31, 0, 0, 0, 0, time.UTC) // Berlin's clocks go back at 01:00
	at := midnight.Add(80 * time.Minute)
	if last, next := z.Last(at), z.Next(at); last != midnight || next.Sub(last) != 90*time.Minute {
		t.Errorf("it is due at %s and %s", last, next)
	}
}
