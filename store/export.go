package store

import (
	"statnet/ecg/strip"
	"statnet/stat"
)

// What a patient may see of her own: Beats, and what follows. f must not write to the store, and
// its first error ends the reading.

// EachSum calls f for what each stretch of epochs [from, to) has added to the patient's sums, in
// order: five minutes, or an hour of which Tidy has left only the end.
func (s *Store) EachSum(id string, f func(from, to int64, added stat.Totals) error) error {
	return s.of(id, func(p patient) error {
		thinned, err := p.number(kindThinned)
		if err != nil {
			return err
		}
		var before sums
		next := int64(0)
		return p.table(kindSums).each(nil, nil, func(key, body []byte) error {
			now, err := p.sums(key, body)
			if err != nil {
				return err
			}
			added, err := now.minus(before)
			if err != nil {
				return err
			}
			k := keyTime(key)
			from := k
			if k < thinned && next > 0 {
				from = max(next, k/hourEpochs*hourEpochs)
			}
			before, next = now, k+1
			return f(from, next, added)
		})
	})
}

// EachNote calls f for the notes of every epoch that has some.
func (s *Store) EachNote(id string, f func(k int64, n strip.Notes) error) error {
	return s.of(id, func(p patient) error {
		return p.table(kindNotes).each(nil, nil, func(key, _ []byte) error {
			o, err := p.notes(keyTime(key))
			if err != nil {
				return err
			}
			return f(keyTime(key), o.Notes)
		})
	})
}

// EachStrip calls f for every stretch of ECG that is kept.
func (s *Store) EachStrip(id string, f func(strip.Strip) error) error {
	return s.of(id, func(p patient) error {
		rows := p.table(kindStrips)
		return rows.each(nil, nil, func(key, packed []byte) error {
			ecg, err := strip.Decode(packed)
			if err != nil {
				return rows.damaged(key, "")
			}
			return f(ecg)
		})
	})
}

// Gaps lists when the patient's signal was missing, as far as beats are kept.
func (s *Store) Gaps(id string) (out []Gap, err error) {
	err = s.of(id, func(p patient) error {
		return p.table(kindGaps).each(nil, nil, func(key, cause []byte) error {
			out = append(out, Gap{keyTime(key[:8]), keyTime(key[8:]), string(cause)})
			return nil
		})
	})
	return out, err
}
