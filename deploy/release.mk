# Archives, Debian packages and installation. The Makefile includes this file, and defines GO, VERSION and LDFLAGS.

PLATFORMS     = linux-armv6 linux-armv7 linux-arm64 linux-amd64 windows-amd64 darwin-arm64 darwin-amd64
DEB_PLATFORMS = $(filter linux-armv6 linux-arm64 linux-amd64,$(PLATFORMS))
DEB_TARGET    = dist/
PREFIX       ?= /usr/local

# The go command fetches and builds this tool. It is not a dependency of statnet.
NFPM ?= github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.45.2

BINARIES = $(PLATFORMS:%=binary-%)
NOTICES  = $(PLATFORMS:%=notices-%)
ARCHIVES = $(PLATFORMS:%=archive-%)
DEBS     = $(DEB_PLATFORMS:linux-%=deb-%)

.PHONY: dist deb lintian pages install $(BINARIES) $(NOTICES) $(ARCHIVES) $(DEBS)

# In a rule for one platform, $* is its name.
os   = $(word 1,$(subst -, ,$*))
arch = $(word 2,$(subst -, ,$*))
exe  = $(if $(filter windows,$(os)),.exe)
go_platform = GOOS=$(os) $(if $(filter armv%,$(arch)),GOARCH=arm GOARM=$(arch:armv%=%),GOARCH=$(arch))

$(BINARIES): binary-%:
	$(go_platform) $(GO) build -ldflags '$(LDFLAGS)' -o dist/statnet-$*$(exe) .

$(NOTICES): notices-%:
	@mkdir -p dist
	$(GO) run ./deploy/notices $* dist/notices-$*.txt

# Manual pages and shell completions.
pages:
	$(GO) run ./deploy/man dist

dist: $(ARCHIVES)

$(ARCHIVES): archive-%: binary-% notices-%
	rm -rf dist/archive/statnet-$* && mkdir -p dist/archive/statnet-$*
	cp dist/statnet-$*$(exe) dist/archive/statnet-$*/statnet$(exe)
	cp dist/notices-$*.txt dist/archive/statnet-$*/THIRD-PARTY-NOTICES.txt
	cp LICENSE dist/archive/statnet-$*
	tar -czf dist/statnet-$*.tar.gz -C dist/archive statnet-$*
	rm -r dist/archive/statnet-$*

deb: $(DEBS)

# The version has no hyphen, which Debian reads as a revision.
$(DEBS): export DEB_VERSION = $(subst -,+,$(shell git describe --tags --match 'v[0-9]*' 2>/dev/null | sed 's/^v//; s/-\([a-z]\)/~\1/' | grep . || echo "0.0.0~$$(git show -s --format=%cd --date=format:%Y%m%d%H%M%S).$(VERSION)"))
$(DEBS): export SOURCE_DATE_EPOCH = $(shell git show -s --format=%ct 2>/dev/null || echo 0)
$(DEBS): deb-%: binary-linux-% notices-linux-% pages
	printf 'statnet (%s) unstable; urgency=medium\n\n  * Build of %s. CHANGELOG.md lists the changes.\n\n -- statnet <root@localhost>  %s\n' \
	  "$$DEB_VERSION" '$(VERSION)' "$$(git show -s --format=%cD 2>/dev/null)" | gzip -9n > dist/changelog-$*.gz
	DIST_ARCH=$* DEB_ARCH=$(*:armv6=armhf) $(GO) run $(NFPM) package --config deploy/deb/nfpm.yaml --packager deb --target $(DEB_TARGET)

lintian:
	@command -v lintian >/dev/null || { apt-get update -qq && apt-get install -y -qq --no-install-recommends lintian >/dev/null; }
	rm -rf dist/lintian && mkdir -p dist/lintian
	$(MAKE) deb DEB_TARGET=dist/lintian/
	lintian --allow-root --fail-on error,warning dist/lintian/*.deb

install: build pages ## install the program, services and manual pages below PREFIX (as root)
	install -D -m 0755 statnet $(DESTDIR)$(PREFIX)/bin/statnet
	install -d $(DESTDIR)$(PREFIX)/share/man/man1 $(DESTDIR)/etc/systemd/system/statnet-.service.d $(DESTDIR)/etc/systemd/system/bluetooth.service.d $(DESTDIR)/etc/sysusers.d
	install -m 0644 dist/man/*.gz $(DESTDIR)$(PREFIX)/share/man/man1
	install -D -m 0644 dist/completion/statnet.bash $(DESTDIR)$(PREFIX)/share/bash-completion/completions/statnet
	install -m 0644 deploy/systemd/*.service $(DESTDIR)/etc/systemd/system
	install -m 0644 deploy/systemd/statnet-.service.d/common.conf $(DESTDIR)/etc/systemd/system/statnet-.service.d
	install -m 0644 deploy/systemd/bluetooth.service.d/statnet.conf $(DESTDIR)/etc/systemd/system/bluetooth.service.d
	install -m 0644 deploy/systemd/statnet.sysusers $(DESTDIR)/etc/sysusers.d/statnet.conf
	test -n "$(DESTDIR)" || sh deploy/deb/postinst configure "" $(PREFIX)/bin/statnet
