package api

// File is the text of a service, or "" to delete it.
type File struct {
	Service string `json:"service"`
	Text    string `json:"text"`
}

// Draft is what a new text would change.
type Draft struct {
	Live    []string `json:"live"`    // at once
	Blocked []string `json:"blocked"` // not while the service is active
}
