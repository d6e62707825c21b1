package intake

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"statnet/config"
	"statnet/ecg/file"
	"statnet/roles/node/filesource"
	"statnet/store"
)

// storeOnce stores a recording unless another patient has it too. It takes it from a patient who has no patch any more, or
// one with another file, because the recording was then entered under the wrong pseudonym.
func (s studySource) storeOnce(ctx context.Context, next sourceState, recording []store.PatientBatch) error {
	s.collector.storing.Lock()
	defer s.collector.storing.Unlock()
	patients, err := s.study.Patients()
	if err != nil {
		return err
	}
	first := next.From / microsPerEpoch
	for _, other := range patients {
		src, hasPatch := s.collector.sourceOf(other)
		if other == s.patient || !s.isStoredFor(other, src, next.Content) {
			continue
		}
		if hers, err := filesource.Identify(src); hasPatch && (err != nil || hers.MayEqual(next.Content)) {
			return fmt.Errorf("the file is also the recording of %s, and a result would count it twice; "+
				"give each patient her own file, or remove the patch that has the wrong one, and start again", other)
		}
		if _, err = s.study.Admit(ctx, other); err == nil {
			err = s.study.Replace(other, first, nil)
		}
		if errors.Is(err, ErrCounted) {
			return fmt.Errorf("an audited result has counted the file as the recording of %s; give this patient another file, and start again", other)
		} else if err != nil {
			return err
		}
		s.log.Warn("the file was another patient's recording, which is now deleted", "file", s.cfg.File)
	}
	return s.study.Replace(s.patient, first, recording)
}

// isStoredFor reports whether the file, which has the given content, is the stored recording of another patient, whose source is hers.
func (s studySource) isStoredFor(other string, hers config.Source, content filesource.Identity) bool {
	state, _ := s.collector.cfg.Store.State(other) // no result has a patient whose rows are damaged
	stored, err := readState(kindOf(state), state)
	if err != nil || !isFileKind(stored.Kind) || stored.From != 0 {
		return stored.Content.MayEqual(content)
	}
	if named, err := filesource.Identify(hers); err == nil && named.Checksum == content.Checksum {
		return named.MayEqual(content) // an earlier release has stored no column, and has hashed an ECG with the name of its file
	}
	r, err := file.Open(s.cfg.File, filesource.Options(s.cfg))
	return err == nil && isImportWithAnyStart(stored, s.cfg, r)
}

func (c *Collector) sourceOf(patient string) (_ config.Source, hasPatch bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.IndexFunc(c.patches, func(p patch) bool { return p.Patient == patient }); i >= 0 {
		return c.patches[i].Source, true
	}
	return config.Source{}, false
}
