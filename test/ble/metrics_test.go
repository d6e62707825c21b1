//go:build e2e

package ble

import (
	"io"
	"net/http"
	"os/exec"
	"regexp"
	"testing"

	"statnet/lab/radio"
	"statnet/lab/radio/patch"
	"statnet/test/must"
)

// TestMetricsFollowAPatch scrapes the gateway for the metrics on which the patch alerts rest.
func TestMetricsFollowAPatch(t *testing.T) {
	t.Parallel()
	g := connected(t, radio.Config{})
	await := func(name, want string) {
		t.Helper()
		g.await(t, name+" is "+want, func() bool { return g.metricOfFirstPatch(t, name) == want })
	}
	victim := g.radio.Patches[0]
	await("receiving", "1")
	await("battery_percent", "97")
	victim.Set(patch.Detached)
	await("off_skin", "1")
	victim.Set(patch.Normal)
	await("off_skin", "0")
	victim.Set(patch.Silent)
	await("receiving", "0")
	victim.Set(patch.Normal)
	await("receiving", "1")
	if out, err := exec.Command(binary, "patch", "remove", "p-0001", "--config", g.node.File).CombinedOutput(); err != nil {
		t.Fatalf("patch remove: %v\n%s", err, out)
	}
	await("up", "absent")
}

func (g *gateway) metricOfFirstPatch(t *testing.T, name string) string {
	t.Helper()
	response, err := http.Get("http://" + g.metrics + "/metrics")
	must.OK(t, err)
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	must.OK(t, err)
	if m := regexp.MustCompile(`statnet_patch_` + name + `\{node="gateway/gw-1",patch="patch-1"\} (\d+)`).FindSubmatch(page); m != nil {
		return string(m[1])
	}
	return "absent"
}
