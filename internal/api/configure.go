package api

// File is a service definition; an empty text deletes the service.
type File struct {
	Service string `json:"service"`
	Text    string `json:"text"`
}

// Draft lists the changes that a new service definition would make.
type Draft struct {
	Live    []string `json:"live"`    // applied immediately
	Blocked []string `json:"blocked"` // impossible while the service is active
}
