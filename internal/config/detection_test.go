package config

import "testing"

func TestDetectionNeedsBothMedia(t *testing.T) {
	for text, want := range map[string]string{
		"node: {name: n1, router-id: 10.0.0.1}\n":                   "heartbeats need peer links",
		"node: {name: n1}\npeers: {n1: 192.0.2.1, n2: 192.0.2.2}\n": "without OSPF, remove the section medium",
	} {
		freshDir(t)
		write(t, "srr.yaml", "cluster: c\nmedium: {detection: heartbeats}\n"+text)
		_, err := Load(t.Context(), "srr.yaml", Source{})
		wantError(t, err, want)
	}
}
