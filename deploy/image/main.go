// Command image writes statnet's container image as an OCI archive. It needs no container engine
// and no base image, and the same inputs give the same bytes.
//
//	program, licence and notices ─▶ one layer ─▶ OCI image layout ─▶ tar file
//
//	go run ./deploy/image -arch arm64 -version 1.2.0+0123abcd -time 1795000000 PROGRAM LICENCE NOTICES FILE
package main

import (
	"flag"
	"fmt"
	"os"
	"time"
)

func main() {
	arch := flag.String("arch", "", "architecture of the program: amd64 or arm64")
	version := flag.String("version", "", "version of the program, which becomes the image's tag, with _ for +")
	seconds := flag.Int64("time", 0, "time of the image and of its files, in Unix seconds")
	flag.Parse()
	if flag.NArg() != 4 {
		fmt.Fprintln(os.Stderr, "usage: image -arch ARCH -version VERSION -time SECONDS PROGRAM LICENCE NOTICES FILE")
		os.Exit(2)
	}
	r := release{program: flag.Arg(0), licence: flag.Arg(1), notices: flag.Arg(2), arch: *arch, version: *version, time: time.Unix(*seconds, 0).UTC()}
	if err := r.writeArchive(flag.Arg(3)); err != nil {
		fmt.Fprintln(os.Stderr, "write the container image:", err)
		os.Exit(1)
	}
}
