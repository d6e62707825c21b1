# golangci-lint v2. The set is small on purpose: every finding is worth a change.
# Not in it: contextcheck, because what outlives its caller has a context of its own;
# unconvert, because 32 bit needs conversions that 64 bit does not; nilerr, because
# "absent", "refused" and "end" come as errors and are answers.
version: "2"

run:
  timeout: 30m # CI runs it at the lowest priority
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
        cobra: # commands are thin: flags become a call
          list-mode: lax
          files: ["!**/commands/root.go", "!**/commands/usage.go", "!**/command*.go", "!**/deploy/man/*.go", "!$test"]
          deny:
            - pkg: github.com/spf13/cobra
              desc: only commands/root.go and command*.go know cobra
        viper: # its traps are handled in one place
          list-mode: lax
          files: ["!**/internal/node/nodeconfig/*.go", "!$test"]
          deny:
            - pkg: github.com/spf13/viper
              desc: only internal/node/nodeconfig knows viper
        random: # keys and nonces
          list-mode: lax
          files: ["!$test"]
          deny:
            - pkg: math/rand$
              desc: crypto/rand, or an io.Reader argument
    errcheck:
      exclude-functions: # a hash takes everything
        - (*crypto/sha3.SHAKE).Write
        - io.WriteString(*crypto/sha3.SHAKE)
    errorlint:
      errorf: false # %v where a cause's exit code must not become ours
      asserts: false # on errors that were just made
    forbidigo:
      forbid:
        - pattern: ^os\.Exit$
          msg: only main exits
        - pattern: ^(print|println|fmt\.Print.*)$
          msg: results go through internal/cli, everything else through slog
    gosec:
      excludes:
        - G104 # errcheck reports it
        - G115 # conversions are checked by hand and by GOARCH=386; the linter cannot see bounds
        - G103 # unsafe is for system calls
        - G122 # the directories are our own
        - G204 # starting the program that the user named is the point
        - G301 # what people export others may read; keys are written by internal/disk
        - G302
        - G304 # opening a file that the user named is the point
        - G306
        - G702
        - G703
    misspell:
      locale: UK
      mode: restricted # comments: names are also those of libraries
      ignore-rules: [color, dialing]
    staticcheck:
      checks: [all, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, "-QF*"] # QF: another way to say the same
  exclusions:
    generated: strict
    presets: [std-error-handling]
    rules:
      - path: main\.go
        text: os\.Exit
        linters: [forbidigo]
      - path: _test\.go
        linters: [errcheck, errorlint, forbidigo, gosec, noctx]
      - path: crypto/pki/verify\.go
        text: G402 # VerifyConnection checks names of ours, which are no host names
        linters: [gosec]
      - path: ecg/synth/|ecg/rhythm/refit/|crypto/zk/sample\.go|wire/link\.go
        text: G404 # simulations that a seed repeats, and jitter
        linters: [gosec]
      - path: commands/dashboard/
        text: G124 # the pages stay on this machine, without TLS: browsers would drop a Secure cookie
        linters: [gosec]
      - path: internal/report/
        text: G203 # every text in the drawings is escaped; the style sheet is ours
        linters: [gosec]
      - path: test/released/
        text: G305 # its archive is in the repository
        linters: [gosec]
      - path: roles/verifier/proofs\.go
        text: G602 # a name stands beside every item
        linters: [gosec]
      - text: net\.Listen|exec\.Command # a listener is closed, a child is ended, by its owner
        linters: [noctx]

formatters:
  enable: [gofmt]
