// Refit fits the classifiers of package rhythm to the development set in $STATNET_DATA, writes them as
// a Go file, and prints their figures, fitted and cross-validated by patient. It is not part of statnet.
//
//	go run ./test/rhythm/refit -o ecg/rhythm/model_gen.go
//
// The same data give the same file on amd64; other processors may round differently while fitting.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"runtime"
	"sync"
)

func main() {
	output := flag.String("o", "", "write the model to this Go `file`")
	folds := flag.Int("folds", 5, "`number` of folds of the cross-validation; 0 for none")
	flag.Parse()
	if err := run(os.Getenv("STATNET_DATA"), *output, *folds, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "refit:", err)
		os.Exit(1)
	}
}

func run(dataDir, output string, folds int, report io.Writer) error {
	if dataDir == "" {
		return errors.New("set STATNET_DATA to the directory that holds events/, ecg/, af/ and atrial/")
	}
	if folds == 1 || folds < 0 {
		return fmt.Errorf("-folds %d: must be 0 or at least 2, e.g. 5", folds)
	}
	all, err := loadRecordings(dataDir, augmentations)
	if err != nil {
		return err
	}
	atrial, err := loadAtrialRecords(dataDir)
	if err != nil {
		return err
	}
	models := fitFolds(all, folds)
	models.all.Atrial = fitAtrial(atrial, folds)
	printFigures(report, all, models)
	if err := printAtrialFigures(report, atrial, models); err != nil || output == "" {
		return err
	}
	source, err := generate(models.all)
	if err != nil {
		return err
	}
	return os.WriteFile(output, source, 0o644)
}

// inParallel calls do for 0 to n−1, on all processors.
func inParallel(n int, do func(i int)) {
	var wg sync.WaitGroup
	slots := make(chan struct{}, runtime.GOMAXPROCS(0))
	for i := range n {
		slots <- struct{}{}
		wg.Go(func() {
			do(i)
			<-slots
		})
	}
	wg.Wait()
}
