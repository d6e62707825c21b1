//go:build e2e

package browser

import (
	"bytes"
	"image/png"
	"os"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"statnet/test/must"
	"statnet/test/testkit"
)

const (
	screenshotWidth    = 1200      // pixels
	maxScreenshotBytes = 250 << 10 // every version stays in git
)

// TestScreenshot writes the README's picture to $SCREENSHOT: the Today page of the demo, down to
// the legend of its charts. `make screenshot` runs it.
func TestScreenshot(t *testing.T) {
	file := os.Getenv("SCREENSHOT")
	if file == "" {
		t.Skip("run make screenshot")
	}
	entrance := demo(t)()
	b := launch(t, strings.Split(entrance, "/")[2])
	light := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: "light"}}}
	_, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, light)
	must.OK(t, err)
	b.do("enter", chromedp.EmulateViewport(screenshotWidth, 1000), chromedp.Navigate(entrance), chromedp.WaitVisible(".who"))
	if got := b.text("main"); !strings.Contains(got, "Review first") || !strings.Contains(got, "Synthetic patients: 9 of 9") {
		t.Fatalf("the page has no finding, or does not mark its patients as synthetic:\n%s", got)
	}
	height := get(b, "measure the page", chromedp.Evaluate[int64](
		`document.fonts.ready.then(() => Math.ceil(document.querySelector(".key").getBoundingClientRect().bottom) + 12)`, chromedp.EvalAwaitPromise))
	b.do("crop", chromedp.EmulateViewport(screenshotWidth, height))

	shot, err := png.Decode(bytes.NewReader(get(b, "capture", chromedp.CaptureScreenshot())))
	must.OK(t, err)
	var small bytes.Buffer
	must.OK(t, (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&small, shot))
	if width := shot.Bounds().Dx(); width != screenshotWidth || small.Len() > maxScreenshotBytes {
		t.Fatalf("got %d px and %d bytes, want %d px and at most %d bytes", width, small.Len(), screenshotWidth, maxScreenshotBytes)
	}
	testkit.Write(t, file, small.Bytes())
}
