# Configuration for golangci-lint v2. The set of linters is small so that every
# finding is worth a change.
#
# contextcheck is off because work that outlives its caller has its own
# context, unconvert because 32-bit builds need conversions that 64-bit ones do
# not, and nilerr because "absent", "refused" and "end" are errors that callers
# treat as results.
version: "2"

run:
  timeout: 30m
  build-tags: [e2e]

linters:
  default: none
  enable:
    - bodyclose
    - copyloopvar
    - depguard
    - errcheck
    - errorlint
    - forbidigo
    - gosec
    - govet
    - ineffassign
    - misspell
    - noctx
    - staticcheck
    - unused
  settings:
    depguard:
      rules:
        cobra: # commands only turn flags into a call
          list-mode: lax
          files: ["!**/commands/root.go", "!**/commands/usage.go", "!**/command*.go", "!**/deploy/man/*.go", "!$test"]
          deny:
            - pkg: github.com/spf13/cobra
              desc: only commands/root.go and command*.go know cobra
        viper: # its pitfalls are handled in one place
          list-mode: lax
          files: ["!**/roles/node/nodeconfig/*.go", "!$test"]
          deny:
            - pkg: github.com/spf13/viper
              desc: only roles/node/nodeconfig knows viper
        random: # keys and nonces
          list-mode: lax
          files: ["!$test"]
          deny:
            - pkg: math/rand$
              desc: crypto/rand, or an io.Reader argument
    errcheck:
      exclude-functions: # writes to a hash never fail
        - (*crypto/sha3.SHAKE).Write
        - io.WriteString(*crypto/sha3.SHAKE)
    errorlint:
      errorf: false # %v keeps a cause's exit code from propagating
      asserts: false # used on errors that were just constructed
    forbidigo:
      forbid:
        - pattern: ^os\.Exit$
          msg: only main exits
        - pattern: ^(print|println|fmt\.Print.*)$
          msg: results go through internal/cli, everything else through slog
        - pattern: ^rapid\.(Make)?Check$
          msg: property.Check fixes the seed
    gosec:
      excludes:
        - G104 # errcheck reports it
        - G115 # conversions are checked by hand and by GOARCH=386; the linter cannot see bounds
        - G103 # unsafe is for system calls
        - G122 # the directories are our own
        - G204 # starting the program that the user named is the point
        - G301 # exports may be world-readable; keys are written by internal/disk
        - G302
        - G304 # opening a file that the user named is the point
        - G306
        - G702
        - G703
    misspell:
      locale: UK
      mode: restricted # comments only: identifiers may come from libraries
      ignore-rules: [color, dialing]
    staticcheck:
      checks: [all, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, "-QF*"] # QF checks only suggest equivalent code
  exclusions:
    generated: strict
    presets: [std-error-handling]
    rules:
      - path: test/property/
        text: rapid\.Check
        linters: [forbidigo]
      - path: main\.go
        text: os\.Exit
        linters: [forbidigo]
      - path: _test\.go
        linters: [errcheck, errorlint, forbidigo, gosec, noctx]
      - path: crypto/pki/verify\.go
        text: G402 # VerifyConnection checks node paths, which are not host names
        linters: [gosec]
      - path: ecg/synth/|test/rhythm/refit/|test/harness/input\.go|test/rrlists/|crypto/zk/sample\.go|wire/link\.go
        text: G404 # seeded simulations, and jitter
        linters: [gosec]
      - path: commands/dashboard/
        text: G124 # the pages stay on this machine, without TLS: browsers would drop a Secure cookie
        linters: [gosec]
      - path: roles/querier/report/
        text: G203 # every text in the drawings is escaped; the style sheet is ours
        linters: [gosec]
      - path: test/released/
        text: G305 # its archive is in the repository
        linters: [gosec]
      - path: roles/verifier/proofs\.go
        text: G602 # the two slices have the same length
        linters: [gosec]
      - text: net\.Listen|exec\.Command # a listener is closed, a child is ended, by its owner
        linters: [noctx]

formatters:
  enable: [gofmt]
