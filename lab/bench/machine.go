package bench

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"

	"statnet/internal/cli"
	"statnet/internal/host"
)

// Estimates of a cluster's patient memory and disk use.
const (
	mib         = 1 << 20
	baseMemory  = 600 * mib // verifiers, servers and the querier
	ownMemory   = 55 * mib  // a gateway in a separate process
	shareMemory = 14 * mib  // a gateway in a shared process
	storeBytes  = 60        // on disk, for each heartbeat
	fixedBytes  = 4 * mib   // on disk, for each gateway
	answerBytes = 48 << 10  // on disk, for each answer or share at a verifier
	baseDisk    = 160 * mib // the ledgers, and the space that the verifiers keep free
	ownPerCore  = 16        // gateway processes per core; more only contend for it
)

// machine describes this computer's resources. A value is 0 if the system does
// not report it.
type machine struct {
	Cores  int    `json:"cores"`
	Memory uint64 `json:"memory_bytes"` // available
	Disk   uint64 `json:"disk_bytes"`   // available where the clusters are written
	System string `json:"system"`
}

func thisMachine(dir string) (machine, error) {
	m := machine{Cores: runtime.NumCPU(), System: runtime.GOOS + "/" + runtime.GOARCH, Memory: freeMemory("/proc/meminfo")}
	var err error
	if m.Disk, _, err = host.DiskFree(dir); errors.Is(err, host.ErrUnknown) {
		err = nil
	}
	return m, err
}

// freeMemory returns MemAvailable from Linux's meminfo file, or 0 if it cannot
// be read.
func freeMemory(file string) uint64 {
	text, err := os.ReadFile(file)
	if err != nil {
		return 0
	}
	_, after, _ := strings.Cut(string(text), "MemAvailable:")
	fields := strings.Fields(after)
	if len(fields) == 0 {
		return 0
	}
	kib, _ := strconv.ParseUint(fields[0], 10, 54)
	return kib << 10
}

// maxProcesses returns how many of the gateways this machine can run as
// separate processes.
func (m machine) maxProcesses(gateways int) int {
	n := min(gateways, ownPerCore*m.Cores)
	for n > 0 && m.Memory > 0 && memoryOf(gateways, n) > m.Memory {
		n--
	}
	return n
}

// memoryOf estimates the memory of a cluster with own gateways in separate
// processes.
func memoryOf(gateways, own int) uint64 {
	return baseMemory + uint64(own)*ownMemory + uint64(gateways-own)*shareMemory
}

// diskOf returns the bytes of disk that a cluster needs. Every verifier keeps every answer.
func diskOf(gateways, rows, runs, verifiers int) uint64 {
	stores := uint64(gateways) * uint64(storeBytes*rows+fixedBytes)
	ciphertexts := uint64(gateways+servers) * uint64(runs+1) * uint64(verifiers)
	return baseDisk + stores + ciphertexts*answerBytes
}

// largeTempDir is on a disk where /tmp is in memory.
const largeTempDir = "/var/tmp"

// tempDirFor returns the temporary folder for so many bytes. free returns the free space of a folder.
func tempDirFor(bytes uint64, free func(dir string) uint64) string {
	usual := os.TempDir()
	if os.Getenv("TMPDIR") == "" && free(usual) < bytes && free(largeTempDir) >= bytes {
		return largeTempDir
	}
	return usual
}

// freeSpace returns the bytes that are free in dir, or 0 if that is unknown.
func freeSpace(dir string) uint64 {
	m, _ := thisMachine(dir)
	return m.Disk
}

// checkCapacity returns a usage error if the cluster would not fit in memory or
// on disk.
func (m machine) checkCapacity(gateways, own int, disk uint64) error {
	memory := memoryOf(gateways, own)
	switch {
	case m.Memory > 0 && memory > m.Memory:
		return tooSmall(gateways, "memory", memory, m.Memory, "--providers or --processes")
	case m.Disk > 0 && disk > m.Disk:
		return tooSmall(gateways, "disk", disk, m.Disk, "--providers, --rows or --runs, or set TMPDIR to a larger disk")
	}
	return nil
}

func tooSmall(gateways int, what string, needs, has uint64, less string) error {
	return &cli.Error{Code: cli.Usage, What: fmt.Sprintf("--providers %d: this machine is too small", gateways),
		Cause: fmt.Sprintf("%.1f GiB of %s are needed, %.1f GiB are free", float64(needs)/(1<<30), what, float64(has)/(1<<30)), Next: "a smaller " + less}
}
