package medium

import (
	"encoding/binary"
	"errors"

	"srr/internal/base/routerid"
)

// Alarm stands for all alarms of the author that have one code. The remaining fields describe the worst of them.
type Alarm struct {
	Code     string
	Severity AlarmSeverity
	Count    int // at least 1
	Service  string
	Node     routerid.ID // the other node that it concerns; 0: none
	// OwnAdvice: the default advice of the code does not apply.
	OwnAdvice bool
	Text      string // one line; cut or omitted to fit the record
}

// AlarmSeverity is the severity of an alarm on the wire.
type AlarmSeverity uint8

// The severities. The numbers are on the wire: append only.
const (
	AlarmCritical AlarmSeverity = iota
	AlarmWarning
	AlarmNotice
)

const (
	// MaxAlarms is how many codes a node record lists, the worst first.
	MaxAlarms = 10
	// MaxAlarmText bounds each text, and maxAlarmTexts their sum, in bytes.
	MaxAlarmText  = 200
	maxAlarmTexts = 400

	// Each alarm: severity u8, bits u8, count u16, node u32, the lengths u8 of code, service and text, then those.
	alarmFixed   = 11
	bitOwnAdvice = 1 << 0
)

func (a *Alarm) sizeWithoutText() int { return alarmFixed + len(a.Code) + len(a.Service) }

// alarms writes as many alarms as fit, and gives the remaining room to their texts.
func (w *writer) alarms(all []Alarm) {
	room := w.room()
	fitting := 0
	for fitting < len(all) && all[fitting].sizeWithoutText() <= room {
		room -= all[fitting].sizeWithoutText()
		fitting++
	}
	var b []byte
	for _, a := range all[:fitting] {
		text := tidyText(a.Text, room)
		room -= len(text)
		var bits byte
		if a.OwnAdvice {
			bits |= bitOwnAdvice
		}
		b = append(b, byte(a.Severity), bits)
		b = binary.BigEndian.AppendUint16(b, uint16(min(a.Count, 0xffff)))
		b = binary.BigEndian.AppendUint32(b, uint32(a.Node))
		b = append(b, byte(len(a.Code)), byte(len(a.Service)), byte(len(text)))
		b = append(b, a.Code+a.Service+text...)
	}
	if len(b) > 0 {
		w.put(tagAlarms, b)
	}
}

var errAlarmCut = errors.New("an alarm is truncated")

func parseAlarms(v []byte) (all []Alarm, err error) {
	for len(v) > 0 {
		if len(v) < alarmFixed {
			return nil, errAlarmCut
		}
		serviceAt := alarmFixed + int(v[8])
		textAt := serviceAt + int(v[9])
		end := textAt + int(v[10])
		if len(v) < end {
			return nil, errAlarmCut
		}
		all = append(all, Alarm{
			Severity:  AlarmSeverity(v[0]),
			OwnAdvice: v[1]&bitOwnAdvice != 0,
			Count:     int(binary.BigEndian.Uint16(v[2:])),
			Node:      routerid.ID(binary.BigEndian.Uint32(v[4:])),
			Code:      string(v[alarmFixed:serviceAt]),
			Service:   string(v[serviceAt:textAt]),
			Text:      string(v[textAt:end]),
		})
		v = v[end:]
	}
	return tidyAlarms(all), nil
}

// tidyAlarms applies the limits, and makes the texts printable. Readers do so, too, so that no alarm can make a node
// record invalid.
func tidyAlarms(in []Alarm) (out []Alarm) {
	room := maxAlarmTexts
	for _, a := range in[:min(len(in), MaxAlarms)] {
		a.Code = tidyText(a.Code, maxName)
		a.Text = tidyText(a.Text, min(room, MaxAlarmText))
		room -= len(a.Text)
		if a.Service != "" && checkName("service", a.Service) != nil { // It would become a part of an advised command.
			a.Service = ""
			a.OwnAdvice = true
		}
		out = append(out, a)
	}
	return out
}
