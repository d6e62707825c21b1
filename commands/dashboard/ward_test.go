package dashboard

import (
	"net/http"
	"net/url"
	"testing"

	"statnet/test/must"
)

func TestOnlyTheSignedInPageSigns(t *testing.T) {
	_, b := entered(t, "op-1")
	const sign = "/ward/changes/0123/sign"
	form := url.Values{"officer": {"dpo-1"}}

	stranger := &browser{T: t, site: b.site, transport: b.transport}
	code, page := stranger.post(sign, form)
	must.Equal(t, code, http.StatusForbidden)
	must.Contains(t, page, "This browser is not signed in")

	for header, value := range map[string]string{"Origin": "http://127.0.0.1:7081", "Sec-Fetch-Site": "same-site"} {
		foreign := b.request(http.MethodPost, sign, form)
		foreign.Header.Set(header, value)
		code, page = b.send(foreign)
		must.Equal(t, code, http.StatusForbidden)
		must.Contains(t, page, "has changed nothing", "another site")
	}

	must.Contains(t, b.page(sign+"?officer=dpo-1"), "There is no such page")
	code, page = b.post(sign, form)
	must.Equal(t, code, http.StatusNotFound)
	must.Contains(t, page, "This change is no longer open")
}

func TestADoctorsDashboardAdmitsNobody(t *testing.T) {
	_, b := entered(t, "dr-a")
	for _, path := range []string{"/ward/preview", "/ward/changes/0123/sign"} {
		code, page := b.post(path, url.Values{"action": {"admit"}})
		must.Equal(t, code, http.StatusForbidden)
		must.Contains(t, page, "This dashboard cannot change the ward")
	}
	must.Lacks(t, b.page("/ward"), `"/ward/`)
}
