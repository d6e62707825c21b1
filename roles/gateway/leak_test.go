package gateway

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/record"
	"statnet/config"
	"statnet/ecg"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestLogsAndErrorsLeakNothing exercises every operation and kind of failure at debug level, and
// searches the output for secrets.
func TestLogsAndErrorsLeakNothing(t *testing.T) {
	file, list := filepath.Join(t.TempDir(), "beats.csv"), "time_ms,rr_ms\n"
	for _, b := range listOf(3000) {
		list += fmt.Sprintf("%d,%d\n", (b.At-listStart.UnixMicro())/1000, b.RR)
	}
	testkit.Write(t, file, list)
	synctest.Test(t, func(t *testing.T) {
		w := newGatewayUnderTest(t, func(_ *gatewayUnderTest, cfg *Config, _ *record.Query) {
			cfg.Patches = []config.Patch{
				{ID: "patch-1", Patient: "p-0001", Source: config.Source{Kind: config.SourceRR, File: file, Start: listStart}},
				{ID: "patch-2", Patient: "p-0002", Source: config.Source{Kind: config.SourceSynth, RateHz: 250, Live: true, History: config.Duration(10 * time.Minute)}},
			}
			base := time.Now() // of the bubble: the ledger lives elsewhere in time
			cfg.Clock = clockOf(func() time.Time { return time.UnixMilli(fsmtest.StartMS + 1000).Add(time.Since(base)) })
		})
		down := errDown
		w.ledger.Say = func(string) error { defer func() { down = nil }(); return down }
		w.Config.Log.Debug("start of the log") // shows that the test captures the right log
		stop := w.run(t)
		time.Sleep(time.Second)
		for range 2 { // verifiers are away at first
			w.link.tasks <- w.task()
			time.Sleep(time.Second)
		}
		w.link.tasks <- Task{QueryID: [32]byte{7}, Ticket: []byte("forged")}
		time.Sleep(10 * time.Minute)
		w.logStatus()
		must.OK(t, stop())
		logs := w.logs.String()
		if !strings.Contains(logs, "start of the log") || !strings.Contains(logs, "step=Q4") || len(logs) < 1000 {
			t.Fatalf("too little was logged to tell anything:\n%s", logs)
		}
		for name, secret := range secrets(t, w) {
			if strings.Contains(logs, secret) {
				t.Errorf("the log has %s", name)
			}
		}
		if m := regexp.MustCompile(`p-\d{4}`).FindString(logs); m != "" {
			t.Errorf("the log names patient %s", m)
		}
		if m := regexp.MustCompile(`(?i)\b(rr|at|beat|interval)=\d`).FindString(logs); m != "" {
			t.Errorf("the log has a value: %s", m)
		}
	})
}

// TestADamagedHeartbeatIsNotLogged checks that the log identifies damaged data by pseudonym and
// epoch only. The row's key is the time of a heartbeat.
func TestADamagedHeartbeatIsNotLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newCommitWorld(t)
		var key []byte
		w.edit(t, patient, func(p *bolt.Bucket) error {
			k, _ := p.Bucket([]byte("beats")).Cursor().First()
			key = bytes.Clone(k)
			return p.Bucket([]byte("beats")).Put(key, []byte("none"))
		})
		stop := w.live(t)
		synctest.Wait()
		stop()
		ps := record.PseudonymOf(w.Config.Cluster.Name, "p-0001")
		logs := w.logs.String()
		for _, want := range []string{"epoch not committed", hex.EncodeToString(ps[:]), fmt.Sprint("epoch=", firstEpoch), "beats row"} {
			if !strings.Contains(logs, want) {
				t.Errorf("the log does not say %q", want)
			}
		}
		for _, secret := range []string{"p-0001", hex.EncodeToString(key), hex.EncodeToString(key[2:]), fmt.Sprint(binary.BigEndian.Uint64(key))} {
			if strings.Contains(logs, secret) {
				t.Errorf("the log has %s:\n%s", secret, logs)
			}
		}
	})
}

// secrets returns the values that must not be logged: beats, sums, keys and ciphertexts.
func secrets(t *testing.T, w *gatewayUnderTest) map[string]string {
	t.Helper()
	out := map[string]string{"a ciphertext": string(w.ledger.Handed[0].Blobs[0])}
	for _, p := range []string{"p-0001", "p-0002"} {
		err := w.Store.Beats(p, 0, 1<<62, func(b ecg.Beat) error {
			out[fmt.Sprintf("the time of beat %d", len(out))] = fmt.Sprint(b.At)
			return nil
		})
		sum, err2 := w.Store.Window(p, 0, firstEpoch+3)
		must.OK(t, errors.Join(err, err2))
		out["S1 of "+p], out["S2 of "+p] = fmt.Sprint(sum.S1), fmt.Sprint(sum.S2)
	}
	if len(out) < 1000 {
		t.Fatalf("%d beats were stored, want many", len(out))
	}
	sig, err := fsmtest.Signer("gateway/gw-1").Sign([]byte("x"))
	must.OK(t, err)
	out["a signature"] = hex.EncodeToString(sig[:8])
	return out
}
