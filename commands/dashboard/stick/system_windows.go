package stick

import "io/fs"

// withoutWaiting is no flag, because a folder of Windows holds no FIFO.
const withoutWaiting = 0

// isOurs accepts every file, as pki.LoadKey does on Windows.
func isOurs(fs.FileInfo) bool { return true }

// onDifferentDevices finds no volume, because Windows mounts sticks as drives.
func onDifferentDevices(_, _ fs.FileInfo) bool { return false }
