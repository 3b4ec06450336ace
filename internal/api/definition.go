package api

// Setting is a key of a service's definition, for display.
type Setting struct {
	Key   string `json:"key"` // as in the configuration file
	Label string `json:"label"`
	Value string `json:"value"`
}

// Definition is what the configuration of a node says about a service. See the fields of Service.
type Definition struct {
	Agent    string
	File     string
	OwnFile  bool
	Shared   bool
	Settings []Setting
}

// dnsUpdateKey is the setting that older versions know only as Service.DNSRecord.
const dnsUpdateKey = "dns-update"

// Define fills in the fields that come from the definition.
func (s *Service) Define(d Definition) {
	s.Agent = d.Agent
	s.File = d.File
	s.OwnFile = d.OwnFile
	s.Shared = d.Shared
	s.Settings = d.Settings
	for _, setting := range d.Settings {
		if setting.Key == dnsUpdateKey {
			s.DNSRecord = setting.Value
		}
	}
}

// ShownSettings returns the settings to display, also from the response of an older version.
func (s *Service) ShownSettings() []Setting {
	if len(s.Settings) == 0 && s.DNSRecord != "" {
		return []Setting{{Key: dnsUpdateKey, Label: "DNS record", Value: s.DNSRecord}}
	}
	return s.Settings
}
