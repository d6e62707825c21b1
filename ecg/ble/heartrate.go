package ble

// Measurement is a decoded Heart Rate Measurement (Heart Rate Service 1.0,
// 3.1).
type Measurement struct {
	Rate      uint16 // heart rate in /min, averaged by the device
	NotWorn   bool   // the device senses skin contact, and reports none
	HasEnergy bool
	Energy    uint16 // kilojoules
	RR        []uint16
	rr        [MaxValue / 2]uint16
}

// Flags of a Heart Rate Measurement.
const (
	rate16     = 0x01
	contact    = 0x06
	contactOff = 0x04
	hasEnergy  = 0x08
	hasRR      = 0x10
)

// DecodeHeartRate decodes characteristic 2A37 without allocating. RR intervals
// are in the device's units, oldest first. It returns [ErrMalformed] for a
// truncated value, a partial interval or trailing bytes.
func DecodeHeartRate(b []byte, m *Measurement) error {
	if len(b) < 2 || len(b) > MaxValue {
		return ErrMalformed
	}
	flags := b[0]
	need := 2
	if flags&rate16 != 0 {
		need = 3
	}
	if flags&hasEnergy != 0 {
		need += 2
	}
	rest := len(b) - need
	if rest < 0 || flags&hasRR == 0 && rest != 0 || rest%2 != 0 {
		return ErrMalformed
	}
	m.Rate, b = uint16(b[1]), b[1:]
	if flags&rate16 != 0 {
		m.Rate, b = le.Uint16(b), b[1:]
	}
	b = b[1:]
	m.NotWorn, m.HasEnergy, m.Energy = flags&contact == contactOff, flags&hasEnergy != 0, 0
	if m.HasEnergy {
		m.Energy, b = le.Uint16(b), b[2:]
	}
	m.RR = m.rr[:len(b)/2]
	for i := range m.RR {
		m.RR[i] = le.Uint16(b[2*i:])
	}
	return nil
}

// DecodeBattery reads the value of characteristic 2A19, in percent.
func DecodeBattery(b []byte) (percent uint8, err error) {
	if len(b) != 1 || b[0] > 100 {
		return 0, ErrMalformed
	}
	return b[0], nil
}
