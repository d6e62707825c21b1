package bluetooth

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"statnet/config"
	"statnet/ecg/ble"
)

// maxProfiles bounds a file of profiles, in bytes.
const maxProfiles = 256 << 10

// Profiles returns the built-in profiles and those in the files. It reports all errors in a file
// at once, by line and key, including duplicate names.
func Profiles(files []string) ([]ble.Profile, error) {
	all, err := parseProfiles("built-in", ble.Builtin, nil)
	if err != nil {
		return nil, err
	}
	var errs []error
	for _, file := range files {
		data, err := readLimited(file)
		if err != nil {
			errs = append(errs, fmt.Errorf("read profiles: %w", err))
			continue
		}
		more, err := parseProfiles(file, data, all)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		all = append(all, more...)
	}
	return all, errors.Join(errs...)
}

func readLimited(file string) ([]byte, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxProfiles+1))
	if err == nil && len(data) > maxProfiles {
		err = fmt.Errorf("%s has more than %d bytes", file, maxProfiles)
	}
	return data, err
}

func parseProfiles(file string, data []byte, known []ble.Profile) ([]ble.Profile, error) {
	var all []ble.Profile
	err := config.DecodeList(file, data, &all, func(report func(key, message, example string)) {
		for i := range all {
			all[i] = all[i].WithDefaults()
			for _, f := range all[i].Faults() {
				report(fmt.Sprintf("[%d].%s", i, f.Key), f.Message, f.Example)
			}
			if _, taken := Find(slices.Concat(known, all[:i]), all[i].ID); taken {
				report(fmt.Sprintf("[%d].id", i), fmt.Sprintf("profile %q is already defined", all[i].ID), "")
			}
		}
	})
	return all, err
}

// Find returns the profile of that name.
func Find(all []ble.Profile, id string) (ble.Profile, bool) {
	for _, p := range all {
		if p.ID == id {
			return p, true
		}
	}
	return ble.Profile{}, false
}

// Names returns the profiles' ids as a comma-separated list.
func Names(all []ble.Profile) string {
	var ids []string
	for _, p := range all {
		ids = append(ids, p.ID)
	}
	return strings.Join(ids, ", ")
}
